package org.steelworks.data.tokenizer;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import org.steelworks.core.io.Daemons;
import org.steelworks.text.merges.WordCounts;

/**
 * Counts the words of documents in parallel, with a bounded number of documents in memory. Use it from one thread only.
 */
final class ParallelWordCounter implements AutoCloseable {
    private static final int BATCH_CHARS = 1 << 18;
    private static final int BATCH_TEXTS = 4096;

    /** Documents of one sampling level that have not been submitted yet. */
    private static final class PendingBatch {
        private final List<String> texts = new ArrayList<>();
        private long chars;
    }

    private final WordCounts words;
    private final ExecutorService threads;
    private final int maxInFlight;
    private final Map<Integer, PendingBatch> pending = new HashMap<>();
    private final List<Future<?>> running = new ArrayList<>();
    private long documents;

    ParallelWordCounter(WordCounts words, int parallelism) {
        this.words = words;
        this.maxInFlight = 2 * parallelism;
        this.threads = Executors.newFixedThreadPool(parallelism, Daemons.named("count"));
    }

    /** Adds a document. Blocks if too many batches are in flight. */
    void add(String text) {
        int level = WordCounts.level(documents++);
        PendingBatch batch = pending.computeIfAbsent(level, first -> new PendingBatch());
        batch.texts.add(text);
        batch.chars += text.length();
        if (batch.chars >= BATCH_CHARS || batch.texts.size() >= BATCH_TEXTS) {
            pending.remove(level);
            submit(level, batch.texts);
        }
    }

    private void submit(int level, List<String> texts) {
        WordCounts.Batch batch = new WordCounts.Batch(level, texts);
        running.add(threads.submit(() -> words.add(batch)));
        if (running.size() > maxInFlight) {
            await(running.remove(0));
        }
    }

    private static void await(Future<?> future) {
        try {
            future.get();
        } catch (ExecutionException e) {
            throw new IllegalStateException("the words of a text could not be counted: " + e.getCause(), e.getCause());
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new IllegalStateException("interrupted while words were being counted", e);
        }
    }

    /** Waits until every document is counted. */
    void finish() {
        pending.forEach((level, batch) -> submit(level, batch.texts));
        pending.clear();
        running.forEach(ParallelWordCounter::await);
        running.clear();
    }

    @Override
    public void close() {
        threads.shutdownNow();
    }
}
