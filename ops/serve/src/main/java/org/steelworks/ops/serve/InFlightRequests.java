package org.steelworks.ops.serve;

import java.time.Duration;
import java.util.concurrent.TimeUnit;

/** Counts the completion requests in progress. Thread-safe. */
final class InFlightRequests {
    private int open;

    synchronized int count() {
        return open;
    }

    synchronized void begin() {
        open++;
    }

    synchronized void end() {
        open--;
        notifyAll();
    }

    /** Waits until no request is in progress or the timeout expires. */
    synchronized void awaitNone(Duration timeout) throws InterruptedException {
        long deadlineNs = System.nanoTime() + timeout.toNanos();
        for (long remainingNs = timeout.toNanos();
                open > 0 && remainingNs > 0;
                remainingNs = deadlineNs - System.nanoTime()) {
            TimeUnit.NANOSECONDS.timedWait(this, remainingNs);
        }
    }
}
