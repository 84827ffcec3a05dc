package org.steelworks.gpu.model;

import java.util.Arrays;
import java.util.stream.IntStream;
import org.steelworks.gpu.objective.TokenObjective;

/**
 * The tokens of a micro-batch that have a target, gathered into one row for the head. An objective still receives them
 * at their original positions. Pure.
 *
 * @param rows the micro-batch
 * @param outputIndices the index of each token in the last layer's output
 * @param origins the index of each token in the micro-batch
 */
record TargetTokens(MicroBatch rows, int[] outputIndices, int[] origins) {

    /** @param batchIndices for each token that the layers compute, its index in the micro-batch */
    static TargetTokens of(MicroBatch rows, int[] batchIndices) {
        int[] outputIndices = IntStream.range(0, batchIndices.length)
                .filter(i -> rows.target(batchIndices[i]) != MicroBatch.IGNORE_INDEX)
                .toArray();
        return new TargetTokens(
                rows,
                outputIndices,
                Arrays.stream(outputIndices).map(i -> batchIndices[i]).toArray());
    }

    /** Returns the gathered row with its targets. Its ids field holds the indices {@link #outputIndices}. */
    MicroBatch row() {
        return MicroBatch.of(
                Arrays.stream(outputIndices).asLongStream().toArray(),
                Arrays.stream(origins).mapToLong(rows::target).toArray(),
                1);
    }

    /** Scatters the row's values back to their positions in the micro-batch. */
    TokenObjective.TokenScores scatter(TokenObjective.TokenScores row) {
        boolean[] lossMask = new boolean[rows.positions()];
        float[] logProbs = new float[lossMask.length];
        float[] entropies = new float[lossMask.length];
        for (int i = 0; i < origins.length; i++) {
            lossMask[origins[i]] = true;
            logProbs[origins[i]] = row.logProbs()[i];
            entropies[origins[i]] = row.entropies()[i];
        }
        return new TokenObjective.TokenScores(rows.batch(), rows.length(), lossMask, logProbs, entropies);
    }

    /** Adapts an objective on the micro-batch to the gathered row. */
    TokenObjective onRow(TokenObjective objective) {
        return new TokenObjective() {
            @Override
            public LossGradients evaluate(TokenScores row) {
                LossGradients result = objective.evaluate(scatter(row));
                return new LossGradients(
                        result.loss(),
                        result.count(),
                        gather(result.logProbGradients()),
                        gather(result.entropies()),
                        result.metrics());
            }

            @Override
            public boolean needsEntropy() {
                return objective.needsEntropy();
            }
        };
    }

    private float[] gather(float[] values) {
        float[] row = new float[origins.length];
        for (int i = 0; i < row.length; i++) {
            row[i] = values[origins[i]];
        }
        return row;
    }
}
