package org.steelworks.gpu.model;

import java.util.Arrays;
import java.util.stream.IntStream;
import org.steelworks.gpu.objective.TokenObjective;

/**
 * The tokens of a micro-batch that have a target, gathered into one row for the head. An objective still receives them
 * at their original positions. Pure.
 *
 * @param rows the micro-batch
 * @param computed the index of each token in the last layer's output
 * @param origins the index of each token in the micro-batch
 */
record LearntTokens(MicroBatch rows, int[] computed, int[] origins) {

    /** @param all for each token that the layers compute, its index in the micro-batch */
    static LearntTokens of(MicroBatch rows, int[] all) {
        int[] computed = IntStream.range(0, all.length)
                .filter(i -> rows.target(all[i]) != MicroBatch.NOT_LEARNT)
                .toArray();
        return new LearntTokens(
                rows, computed, Arrays.stream(computed).map(i -> all[i]).toArray());
    }

    /** Returns the gathered row with its targets. Its ids field holds the indices {@link #computed}. */
    MicroBatch row() {
        return MicroBatch.of(
                Arrays.stream(computed).asLongStream().toArray(),
                Arrays.stream(origins).mapToLong(rows::target).toArray(),
                1);
    }

    /** Scatters the row's values back to their positions in the micro-batch. */
    TokenObjective.Seen spread(TokenObjective.Seen row) {
        boolean[] learnt = new boolean[rows.positions()];
        float[] logProbs = new float[learnt.length];
        float[] entropies = new float[learnt.length];
        for (int i = 0; i < origins.length; i++) {
            learnt[origins[i]] = true;
            logProbs[origins[i]] = row.logProbs()[i];
            entropies[origins[i]] = row.entropies()[i];
        }
        return new TokenObjective.Seen(rows.batch(), rows.length(), learnt, logProbs, entropies);
    }

    /** Adapts an objective on the micro-batch to the gathered row. */
    TokenObjective onRow(TokenObjective objective) {
        return new TokenObjective() {
            @Override
            public Weighed weigh(Seen row) {
                Weighed all = objective.weigh(spread(row));
                return new Weighed(
                        all.loss(), all.counted(), gather(all.tokens()), gather(all.entropies()), all.figures());
            }

            @Override
            public boolean wantsEntropy() {
                return objective.wantsEntropy();
            }
        };
    }

    private float[] gather(float[] all) {
        float[] row = new float[origins.length];
        for (int i = 0; i < row.length; i++) {
            row[i] = all[origins[i]];
        }
        return row;
    }
}
