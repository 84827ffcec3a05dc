package org.steelworks.core.aeron;

import java.util.concurrent.locks.LockSupport;
import org.agrona.concurrent.IdleStrategy;

/**
 * Wakes another thread of this process after each round with work. The media driver and the router hand items to each
 * other this way, so that the router adds no sleep to an item's latency. Each instance idles one thread.
 */
final class WakingIdleStrategy implements IdleStrategy {
    private final ProportionalIdleStrategy delegate;
    private volatile Thread thread;
    private volatile WakingIdleStrategy next;

    WakingIdleStrategy(AeronSettings settings) {
        this.delegate = new ProportionalIdleStrategy(settings.idleParkNs());
    }

    /** See {@link ProportionalIdleStrategy#setOtherMachines}. */
    void setOtherMachines(int count) {
        delegate.setOtherMachines(count);
    }

    /** Makes work on this strategy's thread wake the thread of another. Thread-safe. */
    void wakes(WakingIdleStrategy other) {
        next = other;
    }

    @Override
    public void idle(int workCount) {
        if (thread == null) {
            thread = Thread.currentThread();
        }
        if (workCount > 0 && next != null) {
            LockSupport.unpark(next.thread);
        }
        delegate.idle(workCount);
    }

    @Override
    public void idle() {
        delegate.idle();
    }

    @Override
    public void reset() {
        delegate.reset();
    }
}
