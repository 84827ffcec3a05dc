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
        long end = System.nanoTime() + timeout.toNanos();
        for (long left = timeout.toNanos(); open > 0 && left > 0; left = end - System.nanoTime()) {
            TimeUnit.NANOSECONDS.timedWait(this, left);
        }
    }
}
