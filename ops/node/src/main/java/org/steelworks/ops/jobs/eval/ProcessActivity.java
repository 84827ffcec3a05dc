package org.steelworks.ops.jobs.eval;

import java.lang.management.ManagementFactory;
import java.lang.management.ThreadInfo;
import java.lang.management.ThreadMXBean;
import java.util.HashMap;
import java.util.Map;
import org.steelworks.gpu.kernel.DeviceProgress;

/** Tells whether this process makes progress. One thread uses it, and that thread's own work does not count. */
final class ProcessActivity {
    /** More than the timers of an idle process use between two looks. */
    private static final long MIN_CPU_NS = 1_000_000;

    private final ThreadMXBean threads = ManagementFactory.getThreadMXBean();
    private Map<Long, Long> cpuNs = Map.of();
    private long deviceUnits;

    /**
     * Whether a kernel has finished or Java code has run since the last call. A thread in native code does not count,
     * because it may spin on a hung GPU. A child process does, because a reward program has a timeout of its own.
     */
    boolean hasProgressed() {
        Map<Long, Long> earlier = cpuNs;
        cpuNs = new HashMap<>();
        long usedNs = 0;
        for (ThreadInfo thread : threads.dumpAllThreads(false, false, 0)) {
            long id = thread.getThreadId();
            long totalNs = threads.getThreadCpuTime(id);
            cpuNs.put(id, totalNs);
            if (!thread.isInNative() && id != Thread.currentThread().threadId()) {
                usedNs += Math.max(0, totalNs - earlier.getOrDefault(id, 0L));
            }
        }
        long earlierUnits = deviceUnits;
        deviceUnits = DeviceProgress.unitsOfProcess();
        return deviceUnits != earlierUnits
                || usedNs >= MIN_CPU_NS
                || ProcessHandle.current().children().findAny().isPresent();
    }
}
