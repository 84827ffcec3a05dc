package org.steelworks.gpu.objective;

import org.steelworks.core.spec.TrainSpec;

/**
 * The next-token cross-entropy loss. With micro-batch normalization, a micro-batch without targets has loss NaN and
 * gradient 0, as in Steel-LLM.
 *
 * @param ignoreIndex the target id that is excluded from loss and gradient
 * @param normalize {@code MICRO_BATCH} takes the mean over the micro-batch's targets. {@code TOKEN} takes the sum,
 *     which the caller divides by the number of targets in the whole step.
 * @param zLoss the weight of the squared log-sum-exp of the logits
 * @param labelSmoothing the probability mass spread uniformly over the vocabulary
 * @param logitScale the factor applied to the logits
 */
public record CausalLmLoss(
        int ignoreIndex, TrainSpec.Loss.Normalize normalize, double zLoss, double labelSmoothing, double logitScale) {
    public CausalLmLoss {
        if (!(zLoss >= 0) || !(labelSmoothing >= 0) || labelSmoothing >= 1 || !(logitScale > 0)) {
            throw new IllegalArgumentException("train.loss needs z_loss >= 0, label_smoothing in [0, 1) and logit_scale"
                    + " > 0, not z_loss " + zLoss + ", label_smoothing " + labelSmoothing + ", logit_scale "
                    + logitScale);
        }
    }

    public static CausalLmLoss of(TrainSpec train) {
        TrainSpec.Loss loss = train.loss();
        return new CausalLmLoss(
                train.ignoreIndex(), loss.normalize(), loss.zLoss(), loss.labelSmoothing(), loss.logitScale());
    }

    /** Creates the validation loss: the micro-batch mean, with the training logit scale. */
    public static CausalLmLoss validation(TrainSpec train, int ignoreIndex) {
        return new CausalLmLoss(
                ignoreIndex,
                TrainSpec.Loss.Normalize.MICRO_BATCH,
                0,
                0,
                train.loss().logitScale());
    }

    /** Creates the mean cross-entropy over a micro-batch, without z-loss, label smoothing or logit scaling. */
    public static CausalLmLoss plain(int ignoreIndex) {
        return new CausalLmLoss(ignoreIndex, TrainSpec.Loss.Normalize.MICRO_BATCH, 0, 0, 1);
    }

    /** Returns the scale of each token's gradient, given the number of targets and the caller's loss scale. */
    public double tokenGradientScale(long targetCount, double lossScale) {
        if (targetCount == 0) {
            return 0;
        }
        return normalize == TrainSpec.Loss.Normalize.TOKEN ? lossScale : lossScale / targetCount;
    }

    /** Returns the scale of each micro-batch's gradient when a leaf accumulates {@code microBatches} of them. */
    public double microBatchScale(int microBatches) {
        return normalize == TrainSpec.Loss.Normalize.TOKEN ? 1 : 1.0 / microBatches;
    }

    /** Returns a leaf's loss, given the sum of its micro-batch losses. */
    public double leafLoss(double sum, int microBatches) {
        return normalize == TrainSpec.Loss.Normalize.TOKEN ? sum : sum / microBatches;
    }

    /** The micro-batch's loss, given the sum over its targets. */
    public double value(double sum, long targetCount) {
        return normalize == TrainSpec.Loss.Normalize.TOKEN ? sum : sum / targetCount;
    }
}
