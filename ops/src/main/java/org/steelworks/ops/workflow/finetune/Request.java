package org.steelworks.ops.workflow.finetune;

import java.nio.file.Path;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.steelworks.core.recipe.FixedRecipeKeys;
import org.steelworks.core.spec.FieldRole;
import org.steelworks.data.read.input.CorpusOptions;
import org.steelworks.data.read.record.TextField;

/**
 * The user's options for {@code steel finetune}.
 *
 * @param model a hub name or an absolute path
 * @param data absolute paths or hub URLs
 * @param validation the same for the user's held-out data; empty to hold out part of {@code data}
 * @param columns the columns that the user named
 * @param reward the name of a built-in function, or a program with its arguments; empty without GRPO
 * @param settings recipe overrides, each {@code key=value}
 * @param reading how documents are read
 * @param teacher a hub name or an absolute path; empty without distillation
 */
public record Request(
        String model,
        List<Path> data,
        List<Path> validation,
        Map<FieldRole, String> columns,
        List<String> reward,
        FinetuneRule.Method method,
        double minutes,
        List<String> settings,
        CorpusOptions reading,
        String teacher) {
    public static final String THINKING_OVERRIDE_PREFIX = "data.thinking=";

    /** Reads documents with the default options, and has no teacher. */
    public Request(
            String model,
            List<Path> data,
            List<Path> validation,
            Map<FieldRole, String> columns,
            List<String> reward,
            FinetuneRule.Method method,
            double minutes,
            List<String> settings) {
        this(model, data, validation, columns, reward, method, minutes, settings, CorpusOptions.DEFAULT, "");
    }

    boolean hasEnvironment() {
        return namesEnvironment(settings);
    }

    /** Whether recipe overrides give the URL of an environment. */
    public static boolean namesEnvironment(List<String> settings) {
        return settings.stream().anyMatch(setting -> setting.startsWith(FixedRecipeKeys.ENVIRONMENT_URL + "="));
    }

    boolean hasTeacher() {
        return !teacher.isEmpty();
    }

    double seconds() {
        return 60 * minutes;
    }

    /** Whether {@code --set} or an environment variable gives this recipe key, a key below it, or its whole section. */
    boolean sets(String key) {
        return overlaps(settings.stream().map(setting -> setting.split("=", 2)[0]), key) || variableSets(key);
    }

    /** The same for environment variables alone. */
    static boolean variableSets(String key) {
        Stream<String> variables = System.getenv().keySet().stream()
                .filter(name -> name.startsWith("STEEL_") && name.contains("__"))
                .map(name -> name.substring("STEEL_".length())
                        .toLowerCase(Locale.ROOT)
                        .replace("__", "."));
        return overlaps(variables, key);
    }

    private static boolean overlaps(Stream<String> keys, String key) {
        return keys.anyMatch(given -> (given + ".").startsWith(key + ".") || key.startsWith(given + "."));
    }

    boolean setsLength() {
        return sets("train.steps") || sets("train.epochs");
    }

    Stream<Path> inputs() {
        return Stream.concat(data.stream(), validation.stream());
    }

    /** Returns a canonical string that is equal for requests that produce the same run. */
    String identity() {
        return List.of(model, data, new TreeMap<>(columns), reward, method, minutes, settings)
                + (validation.isEmpty() ? "" : " validation " + validation)
                + (hasTeacher() ? " teacher " + teacher : "")
                // The columns have the text field already.
                + String.join(" ", reading.withField(TextField.TEXT).arguments());
    }
}
