package org.steelworks.gpu.worker;

import java.util.ArrayDeque;
import java.util.Deque;
import java.util.concurrent.Executor;
import org.steelworks.gpu.kernel.DeviceProgress;

/**
 * Overlaps gradient sums with a backward pass by running them on another thread. The window opens when the pass
 * produces its first subtree-root gradient. All accepted sums finish before the pass's device task does, which
 * preserves their order relative to other device tasks.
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

    /** Stops accepting sums, runs the remaining ones and waits for them to finish. Device thread only. */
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
