package org.steelworks.gpu.model;

import java.util.Arrays;
import java.util.stream.IntStream;
import org.steelworks.gpu.objective.TokenObjective;

/**
 * The tokens of a micro-batch that have a target, gathered into one row for the head. An objective still receives them
 * at their original positions. Pure.
 *
 * @param batch the micro-batch
 * @param outputIndices the index of each token in the last layer's output
 * @param sourceIndices the index of each token in the micro-batch
 */
record TargetTokens(MicroBatch batch, int[] outputIndices, int[] sourceIndices) {

    /** @param batchIndices for each token that the layers compute, its index in the micro-batch */
    static TargetTokens of(MicroBatch batch, int[] batchIndices) {
        int[] outputIndices = IntStream.range(0, batchIndices.length)
                .filter(i -> batch.target(batchIndices[i]) != MicroBatch.IGNORE_INDEX)
                .toArray();
        return new TargetTokens(
                batch,
                outputIndices,
                Arrays.stream(outputIndices).map(i -> batchIndices[i]).toArray());
    }

    /** Returns the gathered row with its targets. Its ids field holds the indices {@link #outputIndices}. */
    MicroBatch row() {
        return MicroBatch.of(
                Arrays.stream(outputIndices).asLongStream().toArray(),
                Arrays.stream(sourceIndices).mapToLong(batch::target).toArray(),
                1);
    }

    /** Scatters the row's values back to their positions in the micro-batch. */
    TokenObjective.TokenScores scatter(TokenObjective.TokenScores row) {
        boolean[] lossMask = new boolean[batch.tokenCount()];
        float[] logProbs = new float[lossMask.length];
        float[] entropies = new float[lossMask.length];
        for (int i = 0; i < sourceIndices.length; i++) {
            lossMask[sourceIndices[i]] = true;
            logProbs[sourceIndices[i]] = row.logProbs()[i];
            entropies[sourceIndices[i]] = row.entropies()[i];
        }
        return new TokenObjective.TokenScores(batch.batch(), batch.length(), lossMask, logProbs, entropies);
    }

    /** Adapts an objective on the micro-batch to the gathered row. */
    TokenObjective adaptToGatheredRow(TokenObjective objective) {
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

            @Override
            public double temperature() {
                return objective.temperature();
            }
        };
    }

    private float[] gather(float[] values) {
        float[] row = new float[sourceIndices.length];
        for (int i = 0; i < row.length; i++) {
            row[i] = values[sourceIndices[i]];
        }
        return row;
    }
}
