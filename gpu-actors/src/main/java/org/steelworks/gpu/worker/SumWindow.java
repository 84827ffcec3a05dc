package org.steelworks.gpu.worker;

import java.util.ArrayDeque;
import java.util.Deque;
import java.util.concurrent.Executor;
import org.steelworks.gpu.kernel.DeviceProgress;

/**
 * Lets gradient sums run on another thread during one backward pass. The window opens at the pass's first root. All sums that it
 * accepts end before the pass's device task does, so they keep their order with every other device task.
 */
final class SumWindow {
    private final Executor thread;
    private final Deque<Runnable> sums = new ArrayDeque<>();
    /** Held while a sum runs. */
    private final Object runLock = new Object();

    private boolean open;

    SumWindow(Executor thread) {
        this.thread = thread;
    }

    /** Starts accepting sums. Device thread only. */
    synchronized void open() {
        open = true;
    }

    /** Returns false if the window is not open; the sum then has to be queued on the device thread. */
    synchronized boolean offer(Runnable sum) {
        if (open) {
            sums.addLast(sum);
            thread.execute(this::runNext);
        }
        return open;
    }

    /** Runs the sums that are left, and returns when none is running. Device thread. */
    void close() {
        synchronized (this) {
            open = false;
        }
        while (runNext()) {
            DeviceProgress.advance();
        }
    }

    private boolean runNext() {
        synchronized (runLock) {
            Runnable sum = next();
            if (sum != null) {
                sum.run();
            }
            return sum != null;
        }
    }

    private synchronized Runnable next() {
        return sums.pollFirst();
    }
}
