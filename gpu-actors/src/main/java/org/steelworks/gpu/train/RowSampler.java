package org.steelworks.gpu.train;

import java.nio.ByteBuffer;
import java.nio.FloatBuffer;
import java.util.List;
import java.util.function.IntUnaryOperator;
import java.util.function.ObjIntConsumer;
import org.steelworks.core.tensor.AlignedBuffers;
import org.steelworks.gpu.tensor.PartThreads;
import org.steelworks.gpu.tensor.PinnedMemory;
import org.steelworks.gpu.tensor.Placement;

/**
 * Receives the logits of a run's rollout batches, and hands their rows to several threads. The buffer is reused, and
 * pinned for a GPU. Device thread only.
 */
final class RowSampler implements AutoCloseable {
    private final int vocabSize;
    private final PinnedMemory pinned;
    private final PartThreads threads;
    private final ThreadLocal<float[]> rowCopy;
    private ByteBuffer logits = AlignedBuffers.allocate(0);

    RowSampler(Placement placement, int vocabSize, int threads) {
        this.vocabSize = vocabSize;
        this.pinned = PinnedMemory.of(placement);
        this.threads = new PartThreads("steel-sampler", threads);
        this.rowCopy = ThreadLocal.withInitial(() -> new float[vocabSize]);
    }

    /** Returns room for the logits of so many rows. Earlier contents may be lost. */
    ByteBuffer logits(int rows) {
        int bytes = Math.multiplyExact(rows, vocabSize * Float.BYTES);
        if (logits.capacity() < bytes) {
            pinned.close();
            logits = AlignedBuffers.allocate(bytes);
            pinned.pin(logits);
        }
        return logits.slice(0, bytes).order(logits.order());
    }

    /**
     * Calls {@code sample} for each of some sequences, on any thread, with a row of logits and the sequence's index.
     *
     * @param rowOf gives the row of a sequence
     */
    void sample(int sequences, IntUnaryOperator rowOf, ObjIntConsumer<float[]> sample) {
        FloatBuffer rows = logits.asFloatBuffer();
        threads.run(
                sequences,
                sequence -> {
                    float[] row = rowCopy.get();
                    rows.get(rowOf.applyAsInt(sequence) * vocabSize, row);
                    sample.accept(row, sequence);
                },
                sequence -> {});
    }

    /** Calls {@code sample} for each of some rows of logits, on any thread. */
    void sample(List<float[]> rows, ObjIntConsumer<float[]> sample) {
        threads.run(rows.size(), row -> sample.accept(rows.get(row), row), row -> {});
    }

    @Override
    public void close() {
        threads.close();
        pinned.close();
        rowCopy.remove();
    }
}
