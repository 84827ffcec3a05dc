package org.steelworks.gpu.vector;

import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.locks.LockSupport;
import org.steelworks.core.io.Daemons;

/**
 * A parallel-for thread pool in which the caller also runs tasks. Decoding one token takes hundreds of short parallel
 * loops, so pool threads spin between loops and park only after {@link #SPIN_NS} of idleness. Supports one caller at a
 * time.
 */
final class ComputeThreads implements AutoCloseable {
    private static final long SPIN_NS = TimeUnit.MILLISECONDS.toNanos(2);
    private static final int SPINS_PER_YIELD = 256;

    interface Task {
        /** @param thread the thread's index from 0, which is unique among concurrently running tasks */
        void run(int index, int thread);
    }

    private static final class ParallelLoop {
        private final Task task;
        private final int count;
        private final AtomicInteger next = new AtomicInteger();
        private final AtomicInteger done = new AtomicInteger();
        private volatile Throwable failure;

        ParallelLoop(Task task, int count) {
            this.task = task;
            this.count = count;
        }

        boolean hasUnclaimedTasks() {
            return next.get() < count;
        }

        void work(int thread) {
            for (int index = next.getAndIncrement(); index < count; index = next.getAndIncrement()) {
                try {
                    task.run(index, thread);
                } catch (RuntimeException | Error e) {
                    failure = e;
                }
                done.incrementAndGet();
            }
        }
    }

    private final List<Thread> workers = new ArrayList<>();
    private final AtomicInteger sleeping = new AtomicInteger();
    private volatile ParallelLoop loop = new ParallelLoop(null, 0);
    private volatile boolean closed;

    ComputeThreads(int threads) {
        for (int i = 1; i < threads; i++) {
            int threadIndex = i;
            workers.add(Daemons.named("steel-device-vector").newThread(() -> workerLoop(threadIndex)));
        }
        workers.forEach(Thread::start);
    }

    int count() {
        return workers.size() + 1;
    }

    /** Runs {@code task} in parallel for each index below {@code count}, and waits for completion. */
    void run(int count, Task task) {
        ParallelLoop current = new ParallelLoop(task, count);
        if (count > 1) {
            loop = current;
            if (sleeping.get() > 0) {
                workers.forEach(LockSupport::unpark);
            }
        }
        current.work(0);
        for (int spins = 1; current.done.get() < count; spins++) {
            spinWait(spins);
        }
        if (current.failure instanceof RuntimeException e) {
            throw e;
        }
        if (current.failure instanceof Error e) {
            throw e;
        }
    }

    private void workerLoop(int thread) {
        long lastWorkNs = System.nanoTime();
        for (int spins = 1; !closed; spins++) {
            ParallelLoop current = loop;
            if (current.hasUnclaimedTasks()) {
                current.work(thread);
                lastWorkNs = System.nanoTime();
            } else if (System.nanoTime() - lastWorkNs < SPIN_NS) {
                spinWait(spins);
            } else {
                sleeping.incrementAndGet();
                if (!loop.hasUnclaimedTasks() && !closed) {
                    LockSupport.park();
                }
                sleeping.decrementAndGet();
                lastWorkNs = System.nanoTime();
            }
        }
    }

    /** Spins, but yields periodically. With more threads than cores, the awaited thread may need this core. */
    @SuppressWarnings("ThreadPriorityCheck")
    private static void spinWait(int spins) {
        if (spins % SPINS_PER_YIELD == 0) {
            Thread.yield();
        } else {
            Thread.onSpinWait();
        }
    }

    @Override
    public void close() {
        closed = true;
        workers.forEach(LockSupport::unpark);
    }
}
