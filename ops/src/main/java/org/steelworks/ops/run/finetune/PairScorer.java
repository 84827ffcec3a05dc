package org.steelworks.ops.run.finetune;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.util.Arrays;
import org.steelworks.core.example.RowScorer;

/** Scores a DPO run's preference pairs one at a time, assigning each a sequential index. */
abstract class PairScorer implements RowScorer {
    private long pairs;

    /** Returns the scores of the chosen and the rejected answer. */
    abstract double[] scorePair(long number, int[] tokens) throws IOException;

    @Override
    public final double[] score(int[] rows, int count) {
        int width = rows.length / count;
        double[] scores = new double[count];
        try {
            for (int row = 0; row < count; row += 2) {
                int[] pair = Arrays.copyOfRange(rows, row * width, (row + 2) * width);
                System.arraycopy(scorePair(pairs++, pair), 0, scores, row, 2);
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
    final long pairs() {
        return pairs;
    }

    static ByteBuffer bytes(int[] tokens) {
        ByteBuffer bytes = ByteBuffer.allocate(tokens.length * Integer.BYTES);
        bytes.asIntBuffer().put(tokens);
        return bytes;
    }
}
