package org.steelworks.core.io;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.function.Consumer;

/**
 * Runs a bounded number of tasks in parallel, and delivers their results in submission order on the calling thread. Use
 * it from one thread only.
 *
 * @param <R> the result type
 */
public final class OrderedTasks<R> implements AutoCloseable {
    private final ExecutorService threads;
    private final int maxInFlight;
    private final Deque<Future<R>> running = new ArrayDeque<>();

    /** @param name the name of the worker threads */
    public OrderedTasks(String name, int parallelism) {
        this.maxInFlight = 2 * parallelism + 1;
        this.threads = Executors.newFixedThreadPool(parallelism, Daemons.named(name));
    }

    /** Submits a task. If too many are in flight, waits for earlier results and passes them to {@code onResult}. */
    public void add(Callable<R> task, Consumer<R> onResult) {
        submit(task);
        while (isFull()) {
            deliverNext(onResult);
        }
    }

    /** Waits for all submitted tasks and delivers their results. */
    public void flush(Consumer<R> onResult) {
        while (!running.isEmpty()) {
            deliverNext(onResult);
        }
    }

    /** Starts a task, for a caller that checks {@link #isFull} and calls {@link #take} itself. */
    public void submit(Callable<R> task) {
        running.add(threads.submit(task));
    }

    public boolean isFull() {
        return running.size() >= maxInFlight;
    }

    public boolean isEmpty() {
        return running.isEmpty();
    }

    /** Whether {@link #take} would return without waiting. */
    public boolean hasResult() {
        return !running.isEmpty() && running.peek().isDone();
    }

    private void deliverNext(Consumer<R> onResult) {
        try {
            onResult.accept(take());
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** Waits for the result of the oldest task. */
    public R take() throws IOException {
        try {
            return running.remove().get();
        } catch (ExecutionException e) {
            if (e.getCause() instanceof IOException failure) {
                throw failure;
            }
            throw new IllegalStateException(
                    "the data could not be encoded: " + e.getCause().getMessage(), e.getCause());
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new IllegalStateException("interrupted while data was being encoded", e);
        }
    }

    @Override
    public void close() {
        threads.shutdownNow();
    }
}
