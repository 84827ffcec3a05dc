package org.steelworks.gpu.tensor;

import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicIntegerArray;
import java.util.function.IntConsumer;

/**
 * Processes parts of some work in parallel, such as those of a bucket. The calling thread takes part and also runs the sequential step. Only
 * one thread may call it at a time.
 */
public final class PartThreads implements AutoCloseable {
    /** An idle thread ends after this time, and the next call starts it again. */
    private static final int IDLE_SECONDS = 60;

    private final int workerCount;
    /** Null if only the calling thread is used. */
    private final ThreadPoolExecutor threads;

    /**
     * @param name the prefix of the threads' names
     * @param threads the number of threads, including the caller
     */
    public PartThreads(String name, int threads) {
        this.workerCount = threads - 1;
        AtomicInteger number = new AtomicInteger();
        this.threads = workerCount == 0
                ? null
                : new ThreadPoolExecutor(
                        workerCount, workerCount, IDLE_SECONDS, TimeUnit.SECONDS, new LinkedBlockingQueue<>(), body -> {
                            Thread thread = new Thread(body, name + "-" + number.incrementAndGet());
                            thread.setDaemon(true);
                            return thread;
                        });
        if (this.threads != null) {
            this.threads.allowCoreThreadTimeOut(true);
        }
    }

    /** Tracks the claimed and completed parts of one call. */
    private record Round(int parts, IntConsumer work, AtomicInteger nextPart, AtomicIntegerArray done) {
        boolean processNext() {
            int part = nextPart.getAndIncrement();
            if (part >= parts) {
                return false;
            }
            work.accept(part);
            done.set(part, 1);
            return true;
        }

        void processRemaining() {
            boolean more = true;
            while (more) {
                more = processNext();
            }
        }
    }

    /**
     * Processes all parts and returns after every thread has finished.
     *
     * @param work runs once per part, on any thread
     * @param inOrder runs for each part after its work, in order, on the calling thread
     */
    public void run(int parts, IntConsumer work, IntConsumer inOrder) {
        Round round = new Round(parts, work, new AtomicInteger(), new AtomicIntegerArray(parts));
        List<CompletableFuture<Void>> futures = new ArrayList<>();
        for (int i = 0; i < Math.min(workerCount, parts - 1); i++) {
            futures.add(CompletableFuture.runAsync(round::processRemaining, threads));
        }
        int next = 0;
        try {
            while (round.processNext()) {
                while (next < parts && round.done.get(next) == 1) {
                    inOrder.accept(next++);
                }
            }
        } finally {
            // wait even after a failure, because the memory must not be released while other threads use it
            round.nextPart.set(parts);
            futures.forEach(future -> future.exceptionally(error -> null).join());
        }
        futures.forEach(CompletableFuture::join);
        while (next < parts) {
            inOrder.accept(next++);
        }
    }

    @Override
    public void close() {
        if (threads != null) {
            threads.shutdown();
        }
    }
}
