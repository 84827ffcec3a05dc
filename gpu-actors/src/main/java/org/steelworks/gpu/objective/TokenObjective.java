package org.steelworks.gpu.objective;

/**
 * A loss that is a function of the target tokens' log-probabilities and entropies. It returns its gradient with respect
 * to them, so the network is independent of the loss. Implementations are pure.
 */
public interface TokenObjective {
    /**
     * The model's scores at each position of a micro-batch, in row-major order.
     *
     * @param rows the number of sequences
     * @param length the sequence length
     * @param unmasked the loss mask. The other values are meaningless at positions where it is false.
     * @param logProbs the log-probability of each target
     * @param entropies the entropy of each distribution, or zeros unless {@link #needsEntropy}
     */
    record TokenScores(int rows, int length, boolean[] unmasked, float[] logProbs, float[] entropies) {
        /** Sums one row's unmasked log-probabilities in fp64. */
        public double sum(int row) {
            double sum = 0;
            for (int i = row * length; i < (row + 1) * length; i++) {
                sum += unmasked[i] ? logProbs[i] : 0;
            }
            return sum;
        }

        /** Counts one row's unmasked targets. */
        public int unmasked(int row) {
            int count = 0;
            for (int i = row * length; i < (row + 1) * length; i++) {
                count += unmasked[i] ? 1 : 0;
            }
            return count;
        }
    }

    /**
     * A loss and its gradients.
     *
     * @param loss the summed loss
     * @param count the number of items in the sum, over which the step's loss is averaged
     * @param logProbGradients the gradient with respect to each log-probability
     * @param entropies the gradient with respect to each entropy
     * @param metrics metric sums for reporting, in an order defined by the objective
     */
    record LossGradients(double loss, long count, float[] logProbGradients, float[] entropies, double[] metrics) {}

    LossGradients evaluate(TokenScores scores);

    /** Whether the loss uses entropies, which take extra time to compute. */
    default boolean needsEntropy() {
        return false;
    }

    /** The number by which the logits are divided before the log-probabilities and entropies are taken. */
    default double temperature() {
        return 1;
    }
}
