package org.steelworks.ops.run.finetune;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.util.Arrays;
import org.steelworks.core.example.RowScorer;

/** Scores a DPO run's preference pairs one at a time, assigning each a sequential index. */
abstract class PairScorer implements RowScorer {
    private long pairCount;

    /** Returns the scores of the chosen and the rejected answer. */
    abstract double[] scorePair(long pairIndex, int[] tokens) throws IOException;

    @Override
    public final double[] score(int[] rows, int count) {
        int rowLength = rows.length / count;
        double[] scores = new double[count];
        try {
            for (int row = 0; row < count; row += 2) {
                int[] pair = Arrays.copyOfRange(rows, row * rowLength, (row + 2) * rowLength);
                System.arraycopy(scorePair(pairCount++, pair), 0, scores, row, 2);
            }
        } catch (IOException e) {
            throw new UncheckedIOException(
                    "the reference pass cannot use its files in the run's folder: " + e.getMessage()
                            + "; repair that, then resume the run",
                    e);
        }
        return scores;
    }

    /** How many pairs were scored. */
    final long pairCount() {
        return pairCount;
    }

    static ByteBuffer bytes(int[] tokens) {
        ByteBuffer bytes = ByteBuffer.allocate(tokens.length * Integer.BYTES);
        bytes.asIntBuffer().put(tokens);
        return bytes;
    }
}
