package org.steelworks.data.shard;

import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.stream.IntStream;
import org.steelworks.core.io.Daemons;

/** Runs one task per file on a thread pool. */
final class ParallelFiles {
    private static final int THREADS =
            Math.max(2, Math.min(32, Runtime.getRuntime().availableProcessors()));

    /** The work for the file with this index. */
    interface FileTask<T> {
        T apply(int index) throws IOException;
    }

    private ParallelFiles() {}

    /**
     * Returns the results in order. On failure, throws the exception with the lowest index and cancels the remaining
     * work.
     */
    static <T> List<T> map(int count, FileTask<T> work) throws IOException {
        if (count == 1) {
            return List.of(work.apply(0));
        }
        ExecutorService threads = Executors.newFixedThreadPool(THREADS, Daemons.named("shard-open"));
        try {
            List<Future<T>> tasks = IntStream.range(0, count)
                    .mapToObj(index -> threads.submit(() -> work.apply(index)))
                    .toList();
            List<T> results = new ArrayList<>(count);
            for (Future<T> task : tasks) {
                results.add(task.get());
            }
            return results;
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new IOException("opening the shards was interrupted", e);
        } catch (ExecutionException e) {
            if (e.getCause() instanceof IOException failure) {
                throw failure;
            }
            throw e.getCause() instanceof RuntimeException failure ? failure : new IllegalStateException(e);
        } finally {
            threads.shutdownNow();
        }
    }
}
