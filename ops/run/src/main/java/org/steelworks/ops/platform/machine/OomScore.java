package org.steelworks.ops.platform.machine;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Makes the kernel's OOM killer choose a child process before its node, whose {@code oom_score_adj} the child inherits. */
public final class OomScore {
    private static final Logger LOG = LoggerFactory.getLogger(OomScore.class);

    /**
     * The score increment. The kernel weighs it like half of the machine's memory, which exceeds a node's largest heap.
     */
    private static final int SCORE_INCREMENT = 500;

    private static final int MAX = 1000;

    private OomScore() {}

    public static final String GROUP_KILL_ADVICE =
            "leave room below the memory limit (steel plan), or set singleProcessOOMKill: true in the kubelet's configuration";

    /**
     * Describes the cgroup setting with which the kernel kills the node together with the child that it chose.
     *
     * @param root has {@code proc} and {@code sys}
     */
    public static Optional<String> groupKill(Path root) {
        Path mount = root.resolve("sys/fs/cgroup");
        return lines(root.resolve("proc/self/cgroup")).stream()
                .filter(line -> line.startsWith("0::"))
                .flatMap(line -> Stream.iterate(
                        Path.of(mount + line.substring(3)), dir -> dir.startsWith(mount), Path::getParent))
                .map(dir -> dir.resolve("memory.oom.group"))
                .filter(file -> lines(file).contains("1"))
                .findFirst()
                .map(file -> "a lack of memory kills the node and all its workers together, because " + file + " is 1");
    }

    private static List<String> lines(Path file) {
        try {
            return Files.readAllLines(file);
        } catch (IOException e) {
            return List.of();
        }
    }

    /** Raises the adjustment of a child process. That needs no privilege, and a failure is only logged. */
    public static void raise(long pid) {
        Path file = Path.of("/proc", Long.toString(pid), "oom_score_adj");
        try {
            int inherited = Integer.parseInt(Files.readString(file).strip());
            Files.writeString(file, Integer.toString(Math.min(MAX, inherited + SCORE_INCREMENT)));
        } catch (IOException | NumberFormatException e) {
            LOG.info("process {} keeps the OOM score adjustment of its node: {}", pid, e.toString());
        }
    }
}
