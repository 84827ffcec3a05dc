package org.steelworks.gpu.kernel;

import java.lang.management.ManagementFactory;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.BooleanSupplier;

/** The progress counter of a device thread. That thread advances it, and any thread may read it. */
public final class DeviceProgress {
    private static final ThreadLocal<DeviceProgress> CURRENT = new ThreadLocal<>();
    private static final LongAdder UNITS_OF_PROCESS = new LongAdder();

    private final AtomicLong completedUnits = new AtomicLong();
    private volatile long threadId;

    /** Called once, by the device thread. */
    void attach() {
        threadId = Thread.currentThread().getId();
        CURRENT.set(this);
    }

    /** Counts a unit of work, such as a kernel call. Does nothing unless called on a device thread. */
    public static void advance() {
        DeviceProgress progress = CURRENT.get();
        if (progress != null) {
            progress.completedUnits.incrementAndGet();
            UNITS_OF_PROCESS.increment();
        }
    }

    /** Wraps a cancel flag so that each poll also counts as a unit of work. */
    public static BooleanSupplier countingPolls(BooleanSupplier cancelled) {
        return () -> {
            advance();
            return cancelled.getAsBoolean();
        };
    }

    /** Units of work so far. */
    public long completedUnits() {
        return completedUnits.get();
    }

    /** Units of work of all device threads so far. */
    public static long unitsOfProcess() {
        return UNITS_OF_PROCESS.sum();
    }

    /** CPU time of the device thread so far. */
    public long cpuNs() {
        return ManagementFactory.getThreadMXBean().getThreadCpuTime(threadId);
    }
}
