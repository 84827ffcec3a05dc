package org.steelworks.ops.cli.finetune;

import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.steelworks.core.spec.FieldRole;

/**
 * The user's options for {@code steel finetune}.
 *
 * @param model a hub name or an absolute path
 * @param data absolute paths
 * @param columns the columns that the user named
 * @param reward the name of a built-in function, or a program with its arguments; empty without GRPO
 * @param settings recipe overrides, each {@code key=value}
 */
record Request(
        String model,
        List<Path> data,
        Map<FieldRole, String> columns,
        List<String> reward,
        FinetuneRule.Method method,
        double minutes,
        List<String> settings) {

    double seconds() {
        return 60 * minutes;
    }

    /** Returns a canonical string that is equal for requests that produce the same run. */
    String identity() {
        return List.of(model, data, new TreeMap<>(columns), reward, method, minutes, settings)
                .toString();
    }
}
