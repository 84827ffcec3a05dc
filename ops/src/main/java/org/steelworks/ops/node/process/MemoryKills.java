package org.steelworks.ops.node.process;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.steelworks.core.id.RunId;
import org.steelworks.core.reason.Reason;
import org.steelworks.core.reason.ReasonCode;

/**
 * Ends of a slot's processes for want of memory. A run whose worker ends so again and again is better off without it: it stops for
 * each. Owned by the slot's thread.
 */
final class MemoryKills {
    /** The first may be another program's doing. */
    private static final int TIMES = 2;
    /** A process that lived so long in its run had what it needs. */
    private static final long CALM_MS = 600_000;

    private static final Path COUNTERS = Path.of("/proc/vmstat");
    private static final String KILLS = "oom_kill ";

    private RunId run;
    private int times;

    /** Processes that the kernel has ended for want of memory since the machine's start; 0 where it does not say. */
    static long counted() {
        try {
            return Files.readAllLines(COUNTERS).stream()
                    .filter(line -> line.startsWith(KILLS))
                    .mapToLong(line ->
                            Long.parseLong(line.substring(KILLS.length()).strip()))
                    .findFirst()
                    .orElse(0);
        } catch (IOException e) {
            return 0;
        }
    }

    /**
     * After such an end.
     *
     * @param in the run that the process was in, or null
     * @return why it should not enter the run again; empty where it may try
     */
    Reason refusal(RunId in, long lifeMs) {
        if (in == null) {
            return Reason.NONE;
        }
        times = in.equals(run) && lifeMs < CALM_MS ? times + 1 : 1;
        run = in;
        return times < TIMES ? Reason.NONE : ReasonCode.MEMORY_KILLS.of(times);
    }
}
