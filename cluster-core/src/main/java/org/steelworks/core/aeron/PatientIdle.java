package org.steelworks.core.aeron;

import java.util.concurrent.locks.LockSupport;
import org.agrona.concurrent.IdleStrategy;

/**
 * An idle strategy that sleeps for a small fraction of the time since the last work. A busy thread reacts within
 * microseconds. During a long computation, the thread reacts within milliseconds and uses almost no CPU. Not
 * thread-safe.
 */
final class PatientIdle implements IdleStrategy {
    /** Each sleep, and so the added latency, is the idle time divided by this number. */
    private static final int SHARE = 16;

    private static final long SHORTEST_NS = 1_000;

    private final long longestNs;
    private long sleptNs;

    /** @param longestNs the maximum sleep */
    PatientIdle(long longestNs) {
        this.longestNs = longestNs;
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
        long fromNs = System.nanoTime();
        LockSupport.parkNanos(sleepNs(sleptNs, longestNs));
        sleptNs += System.nanoTime() - fromNs;
    }

    /** Returns the next sleep duration, given the total time slept since the last work. */
    static long sleepNs(long sleptNs, long longestNs) {
        return Math.min(longestNs, Math.max(SHORTEST_NS, sleptNs / SHARE));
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
