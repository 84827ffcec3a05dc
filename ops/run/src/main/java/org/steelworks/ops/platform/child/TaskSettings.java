package org.steelworks.ops.platform.child;

import com.typesafe.config.Config;
import com.typesafe.config.ConfigException;
import com.typesafe.config.ConfigFactory;
import java.util.Locale;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.steelworks.ops.platform.machine.WorkerJvm;

/**
 * The limits of one kind of task.
 *
 * @param section the configuration path of these limits, for error messages
 * @param memoryMb heap and native memory of one child process
 * @param parallel the maximum number of concurrent tasks
 */
public record TaskSettings(String section, long memoryMb, int parallel) {
    /** Whether tasks run in child processes. */
    public static final String ISOLATED = "steel.tasks.isolated";

    private static final int MIN_MEMORY_MB = 256;

    /** The limits of each kind; empty if tasks run in the node's own process. */
    public static Map<ChildTask.Kind, TaskSettings> from(Config node) {
        return node.getBoolean(ISOLATED)
                ? Stream.of(ChildTask.Kind.values()).collect(Collectors.toMap(kind -> kind, kind -> from(node, kind)))
                : Map.of();
    }

    /** The limits in a process without a node. */
    static Map<ChildTask.Kind, TaskSettings> ofCommand() {
        return from(ConfigFactory.load());
    }

    private static TaskSettings from(Config node, ChildTask.Kind kind) {
        String section = "steel.tasks." + kind.name().toLowerCase(Locale.ROOT);
        long bytes = node.getBytes(section + ".memory");
        int parallel = node.getInt(section + ".parallel");
        if (bytes != 0 && bytes >> 20 < MIN_MEMORY_MB) {
            throw new ConfigException.BadValue(section + ".memory", "give at least " + MIN_MEMORY_MB + " MiB, or 0");
        }
        if (parallel < 1) {
            throw new ConfigException.BadValue(section + ".parallel", "give at least 1");
        }
        return new TaskSettings(
                section, bytes == 0 ? Math.max(MIN_MEMORY_MB, WorkerJvm.machineMb() * 3 / 4) : bytes >> 20, parallel);
    }
}
