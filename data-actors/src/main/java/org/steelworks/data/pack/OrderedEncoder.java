package org.steelworks.data.pack;

import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;
import org.steelworks.text.tokens.Tokenizer;

/**
 * Encodes texts on several threads and hands the ids over in the order of the texts, on the caller's thread. Holds a
 * bounded number of batches. Its caller is one thread.
 */
final class OrderedEncoder implements AutoCloseable {
    private static final int BATCH_TEXTS = 256;
    private static final int BATCH_CHARS = 1 << 17;

    private final Tokenizer tokenizer;
    private final OrderedTasks<List<int[]>> tasks;
    private List<String> batch = new ArrayList<>();
    private long batchChars;

    OrderedEncoder(Tokenizer tokenizer, int parallelism) {
        this.tokenizer = tokenizer;
        this.tasks = new OrderedTasks<>("encode", parallelism);
    }

    /** Takes a text; may hand over earlier ones and waits while too much is under way. */
    void add(String text, Consumer<int[]> ready) {
        batch.add(text);
        batchChars += text.length();
        if (batch.size() >= BATCH_TEXTS || batchChars >= BATCH_CHARS) {
            submit(ready);
        }
    }

    /** Hands over everything taken so far. */
    void flush(Consumer<int[]> ready) {
        if (!batch.isEmpty()) {
            submit(ready);
        }
        tasks.flush(ids -> ids.forEach(ready));
    }

    private void submit(Consumer<int[]> ready) {
        List<String> texts = batch;
        batch = new ArrayList<>();
        batchChars = 0;
        tasks.add(() -> tokenizer.encodeAll(texts), ids -> ids.forEach(ready));
    }

    @Override
    public void close() {
        tasks.close();
    }
}
