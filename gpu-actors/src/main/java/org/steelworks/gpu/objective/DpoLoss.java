package org.steelworks.gpu.objective;

import org.steelworks.core.spec.ObjectiveSpec;

/**
 * The sigmoid DPO loss, summed over pairs. Rows alternate between the chosen and the rejected answer.
 *
 * @param reference the reference model's summed target log-probabilities for each row
 * @param rounded whether to round the policy's sums to fp32, to match stored reference sums
 */
public record DpoLoss(ObjectiveSpec.Dpo settings, double[] reference, boolean rounded) implements TokenObjective {

    public DpoLoss(ObjectiveSpec.Dpo settings, double[] reference) {
        this(settings, reference, false);
    }
    /** The indices into {@link Weighed#figures}. Each value is a sum over pairs. */
    public enum Figure {
        PAIRS,
        REWARD_CHOSEN,
        REWARD_REJECTED,
        ORDERED,
        LOGP_CHOSEN,
        LOGP_REJECTED
    }

    @Override
    public Weighed weigh(Seen seen) {
        float[] tokens = new float[seen.logProbs().length];
        double[] figures = new double[Figure.values().length];
        double loss = 0;
        for (int chosen = 0; chosen < seen.rows(); chosen += 2) {
            int rejected = chosen + 1;
            double better = ratio(seen, chosen);
            double worse = ratio(seen, rejected);
            double margin = settings.beta() * (better - worse);
            double wrong = settings.labelSmoothing();
            loss += (1 - wrong) * softplus(-margin) + wrong * softplus(margin);
            // the derivative of the loss with respect to the difference of the log-ratios
            double slope = settings.beta() * (wrong * sigmoid(margin) - (1 - wrong) * sigmoid(-margin));
            double own = settings.sftWeight() / Math.max(1, seen.learnt(chosen));
            loss -= own * seen.sum(chosen);
            spread(seen, chosen, slope / divisor(seen, chosen) - own, tokens);
            spread(seen, rejected, -slope / divisor(seen, rejected), tokens);
            figures[Figure.PAIRS.ordinal()]++;
            figures[Figure.REWARD_CHOSEN.ordinal()] += settings.beta() * better;
            figures[Figure.REWARD_REJECTED.ordinal()] += settings.beta() * worse;
            figures[Figure.ORDERED.ordinal()] += better > worse ? 1 : 0;
            figures[Figure.LOGP_CHOSEN.ordinal()] += seen.sum(chosen);
            figures[Figure.LOGP_REJECTED.ordinal()] += seen.sum(rejected);
        }
        return new Weighed(loss, seen.rows() / 2, tokens, new float[tokens.length], figures);
    }

    /** The log-ratio of an answer's probability under the policy and the reference. */
    private double ratio(Seen seen, int row) {
        double sum = rounded ? (float) seen.sum(row) : seen.sum(row);
        return (sum - reference[row]) / divisor(seen, row);
    }

    private double divisor(Seen seen, int row) {
        return settings.lengthNormalized() ? Math.max(1, seen.learnt(row)) : 1;
    }

    private static void spread(Seen seen, int row, double weight, float[] into) {
        for (int i = row * seen.length(); i < (row + 1) * seen.length(); i++) {
            into[i] = seen.learnt()[i] ? (float) weight : 0;
        }
    }

    private static double sigmoid(double x) {
        return 1 / (1 + StrictMath.exp(-x));
    }

    /** Computes log(1 + e^x) without overflow. */
    private static double softplus(double x) {
        return Math.max(x, 0) + StrictMath.log1p(StrictMath.exp(-Math.abs(x)));
    }
}
