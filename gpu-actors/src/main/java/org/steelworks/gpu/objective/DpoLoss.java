package org.steelworks.gpu.objective;

import org.steelworks.core.spec.ObjectiveSpec;

/**
 * The sigmoid DPO loss, summed over pairs. Rows alternate between the chosen and the rejected answer.
 *
 * @param referenceLogProbs the reference model's summed target log-probabilities for each row
 * @param roundToFp32 whether to round the policy's sums to fp32, to match stored reference sums
 */
public record DpoLoss(ObjectiveSpec.Dpo settings, double[] referenceLogProbs, boolean roundToFp32)
        implements TokenObjective {

    public DpoLoss(ObjectiveSpec.Dpo settings, double[] referenceLogProbs) {
        this(settings, referenceLogProbs, false);
    }
    /**
     * The indices into {@link LossGradients#metrics}. Each value is a sum over pairs. {@code ORDERED} counts the pairs
     * whose chosen reward exceeds the rejected reward.
     */
    public enum Metric {
        PAIRS,
        REWARD_CHOSEN,
        REWARD_REJECTED,
        ORDERED,
        LOGP_CHOSEN,
        LOGP_REJECTED
    }

    @Override
    public LossGradients evaluate(TokenScores scores) {
        float[] logProbGradients = new float[scores.logProbs().length];
        double[] metrics = new double[Metric.values().length];
        double loss = 0;
        for (int chosen = 0; chosen < scores.rows(); chosen += 2) {
            int rejected = chosen + 1;
            double chosenLogRatio = logRatio(scores, chosen);
            double rejectedLogRatio = logRatio(scores, rejected);
            double margin = settings.beta() * (chosenLogRatio - rejectedLogRatio);
            double smoothing = settings.labelSmoothing();
            loss += (1 - smoothing) * softplus(-margin) + smoothing * softplus(margin);
            // the derivative of the loss with respect to the difference of the log-ratios
            double derivative = settings.beta() * (smoothing * sigmoid(margin) - (1 - smoothing) * sigmoid(-margin));
            double sftWeight = settings.sftWeight() / Math.max(1, scores.unmasked(chosen));
            loss -= sftWeight * scores.sum(chosen);
            fillRow(scores, chosen, derivative / divisor(scores, chosen) - sftWeight, logProbGradients);
            fillRow(scores, rejected, -derivative / divisor(scores, rejected), logProbGradients);
            metrics[Metric.PAIRS.ordinal()]++;
            metrics[Metric.REWARD_CHOSEN.ordinal()] += settings.beta() * chosenLogRatio;
            metrics[Metric.REWARD_REJECTED.ordinal()] += settings.beta() * rejectedLogRatio;
            metrics[Metric.ORDERED.ordinal()] += chosenLogRatio > rejectedLogRatio ? 1 : 0;
            metrics[Metric.LOGP_CHOSEN.ordinal()] += scores.sum(chosen);
            metrics[Metric.LOGP_REJECTED.ordinal()] += scores.sum(rejected);
        }
        return new LossGradients(
                loss, scores.rows() / 2, logProbGradients, new float[logProbGradients.length], metrics);
    }

    /** The log-ratio of an answer's probability under the policy and the reference. */
    private double logRatio(TokenScores scores, int row) {
        double sum = roundToFp32 ? (float) scores.sum(row) : scores.sum(row);
        return (sum - referenceLogProbs[row]) / divisor(scores, row);
    }

    private double divisor(TokenScores scores, int row) {
        return settings.lengthNormalized() ? Math.max(1, scores.unmasked(row)) : 1;
    }

    private static void fillRow(TokenScores scores, int row, double weight, float[] gradients) {
        for (int i = row * scores.length(); i < (row + 1) * scores.length(); i++) {
            gradients[i] = scores.unmasked()[i] ? (float) weight : 0;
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
