package org.steelworks.ops.platform.machine;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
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
