package org.steelworks.core.aeron;

import java.util.concurrent.locks.LockSupport;
import org.agrona.concurrent.IdleStrategy;

/**
 * An idle strategy that sleeps for a small fraction of the time since the last work. A busy thread reacts within
 * microseconds. During a long computation, the thread reacts within milliseconds and uses almost no CPU. Not
 * thread-safe.
 */
final class ProportionalIdleStrategy implements IdleStrategy {
    /** Each sleep, and so the added latency, is the idle time divided by this number. */
    private static final int IDLE_DIVISOR = 16;

    private static final long MIN_SLEEP_NS = 1_000;

    /** See {@link #setOtherMachines}. */
    private static final long MIN_SLEEP_NS_PER_MACHINE = 250_000;

    private static final long LARGEST_MIN_SLEEP_NS = 4_000_000;

    private final long maxSleepNs;
    private volatile long minSleepNs;
    private long sleptNs;

    ProportionalIdleStrategy(long maxSleepNs) {
        this.maxSleepNs = maxSleepNs;
    }

    @Override
    public void idle(int workCount) {
        if (workCount > 0) {
            reset();
        } else {
            idle();
        }
    }

    @Override
    public void idle() {
        // Measure the actual sleep: the kernel extends even the shortest to 50 microseconds or more.
        long startNs = System.nanoTime();
        LockSupport.parkNanos(Math.max(minSleepNs, sleepNs(sleptNs, maxSleepNs)));
        sleptNs += System.nanoTime() - startNs;
    }

    /**
     * Lengthens the shortest sleep for a thread that talks to several machines. Their keep-alive frames count as work,
     * and arrive so often that the thread would otherwise poll all the time. Thread-safe.
     */
    void setOtherMachines(int count) {
        minSleepNs = minSleepNs(count, maxSleepNs);
    }

    static long minSleepNs(int otherMachines, long maxSleepNs) {
        return Math.min(
                Math.min(LARGEST_MIN_SLEEP_NS, maxSleepNs), Math.max(0, otherMachines - 1) * MIN_SLEEP_NS_PER_MACHINE);
    }

    /** Returns the next sleep duration, given the total time slept since the last work. */
    static long sleepNs(long sleptNs, long maxSleepNs) {
        return Math.min(maxSleepNs, Math.max(MIN_SLEEP_NS, sleptNs / IDLE_DIVISOR));
    }

    @Override
    public void reset() {
        sleptNs = 0;
    }

    @Override
    public String alias() {
        return "patient";
    }
}
