package org.steelworks.gpu.worker;

import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Consumer;
import org.agrona.concurrent.IdleStrategy;
import org.agrona.concurrent.ManyToOneConcurrentArrayQueue;

/**
 * The event loop that runs the data plane and the step machine. It executes tasks from other threads, polls between
 * them, and idles when there is no work.
 */
final class AgentLoop implements AutoCloseable {
    /** The polling work of the loop. */
    interface Poller {
        /** Does the pending work and returns its amount, or 0 if there was none. */
        int doWork(long nowNs);

        /** Whether a task may have sent something that a peer will soon answer. */
        boolean hasPeers();

        /** Called on the loop's thread when the loop ends for any reason. Queued tasks no longer run. */
        void close();
    }

    private static final int TASKS = 1 << 14;
    /** Longer than the timeout for closing the snapshot thread. */
    private static final long CLOSE_SECONDS = 15;

    private final ManyToOneConcurrentArrayQueue<Runnable> tasks = new ManyToOneConcurrentArrayQueue<>(TASKS);
    private final CountDownLatch ended = new CountDownLatch(1);
    private final IdleStrategy idleStrategy;
    private final Consumer<Throwable> onFatalError;
    private volatile boolean running = true;
    private volatile Thread thread;

    AgentLoop(IdleStrategy idleStrategy, Consumer<Throwable> onFatalError) {
        this.idleStrategy = idleStrategy;
        this.onFatalError = onFatalError;
    }

    void start(Poller poller) {
        thread = new Thread(() -> run(poller), "steel-agent");
        thread.setDaemon(true);
        thread.start();
    }

    /** Runs a task on the loop's thread. A full queue means the thread is stuck, which ends the process. */
    void execute(Runnable task) {
        if (running && !tasks.offer(task)) {
            onFatalError.accept(
                    new IllegalStateException("the agent thread has " + TASKS + " tasks waiting: it is stuck"));
        }
        LockSupport.unpark(thread);
    }

    private void run(Poller poller) {
        try {
            while (running) {
                int taskCount = tasks.drain(Runnable::run);
                int workCount = poller.doWork(System.nanoTime());
                // Tasks wake this thread themselves. Without peers, fast polling would only interrupt the kernels.
                idleStrategy.idle(poller.hasPeers() ? taskCount + workCount : workCount);
            }
        } catch (Throwable e) {
            onFatalError.accept(e);
        } finally {
            try {
                poller.close();
            } finally {
                ended.countDown();
            }
        }
    }

    /** Ends the loop and waits for its thread. */
    @Override
    public void close() {
        running = false;
        try {
            if (!ended.await(CLOSE_SECONDS, TimeUnit.SECONDS)) {
                onFatalError.accept(
                        new IllegalStateException("the agent thread did not end in " + CLOSE_SECONDS + " s"));
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }
}
