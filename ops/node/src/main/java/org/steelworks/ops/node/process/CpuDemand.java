package org.steelworks.ops.node.process;

import java.io.IOException;
import java.nio.file.DirectoryIteratorException;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;

/**
 * How long the live threads of a process have run, and have waited for a CPU. This tells a process that starts slowly on
 * an overloaded machine from one that is stuck.
 */
record CpuDemand(long runNs, long waitNs) {
    static final CpuDemand NONE = new CpuDemand(0, 0);

    /** A start takes a few seconds of CPU time, and some minutes under emulation. A process beyond this is spinning. */
    private static final long MAX_START_RUN_NS = 600_000_000_000L;
    /** A JVM that only polls wants a CPU for a few percent of the time. */
    private static final double WORKING_FRACTION = 0.25;

    /** Returns {@link #NONE} if the process has ended, or if the kernel keeps no scheduler statistics. */
    static CpuDemand of(long pid) {
        long runNs = 0;
        long waitNs = 0;
        try (DirectoryStream<Path> threads = Files.newDirectoryStream(Path.of("/proc/" + pid + "/task"))) {
            for (Path thread : threads) {
                CpuDemand demand = ofThread(thread);
                runNs += demand.runNs;
                waitNs += demand.waitNs;
            }
        } catch (IOException | DirectoryIteratorException ended) {
            return NONE;
        }
        return new CpuDemand(runNs, waitNs);
    }

    private static CpuDemand ofThread(Path thread) {
        try {
            String[] fields = Files.readString(thread.resolve("schedstat")).split(" ");
            return new CpuDemand(Long.parseLong(fields[0]), Long.parseLong(fields[1]));
        } catch (IOException ended) {
            return NONE;
        }
    }

    /** Whether a starting process has been working during the {@code intervalNs} since {@code earlier}. */
    boolean isStillStarting(CpuDemand earlier, long intervalNs) {
        long demandNs = runNs + waitNs - earlier.runNs - earlier.waitNs;
        return demandNs >= WORKING_FRACTION * intervalNs && runNs < MAX_START_RUN_NS;
    }
}
