package org.steelworks.data.clean.flow;

import java.io.Closeable;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;

/** A computation on a background thread. {@link #close} waits for it to finish. */
final class BackgroundTask<T> implements Closeable {
    private final CompletableFuture<T> result;

    /** Computes the result. */
    interface Work<T> {
        T call() throws IOException;
    }

    private BackgroundTask(CompletableFuture<T> result) {
        this.result = result;
    }

    /** @param threadName the name of the thread */
    static <T> BackgroundTask<T> start(String threadName, Work<T> work) {
        return new BackgroundTask<>(CompletableFuture.supplyAsync(
                () -> {
                    try {
                        return work.call();
                    } catch (IOException e) {
                        throw new UncheckedIOException(e);
                    }
                },
                task -> {
                    // Use a dedicated thread. A pool could deadlock if all its threads waited for a queued task.
                    Thread worker = new Thread(task, threadName);
                    worker.setDaemon(true);
                    worker.start();
                }));
    }

    /** Waits for the result, and rethrows any failure. */
    T get() throws IOException {
        try {
            return result.join();
        } catch (CompletionException e) {
            if (e.getCause() instanceof UncheckedIOException failure) {
                throw failure.getCause();
            }
            if (e.getCause() instanceof PrepareFailure failure) {
                throw failure;
            }
            throw e;
        }
    }

    /** Waits for completion and ignores the outcome. */
    @Override
    public void close() {
        result.handle((value, failure) -> failure).join();
    }
}
