package org.steelworks.gpu.train;

import java.util.Arrays;
import org.steelworks.core.generation.ValidationLosses;
import org.steelworks.core.protocol.RunSetup;
import org.steelworks.core.spec.TrainSpec;
import org.steelworks.gpu.model.MicroBatchLoss;

/**
 * One micro-batch of a validation.
 *
 * @param step the step that the validation follows
 * @param index the batch's index in the validation
 * @param samples the concatenated samples
 * @param count the number of samples
 * @param weighted whether the validation takes one mean over all its batches, instead of the mean of their means
 */
record ValidationBatch(long step, int index, int[] samples, int count, boolean weighted) {
    /** The feed fills the last batch with samples that earlier batches had. A weighted validation leaves them out. */
    static ValidationBatch of(RunSetup setup, long step, int index, int[] fed) {
        int size = setup.train().microBatch();
        boolean weighted = weighsTargets(setup) && setup.validationSamples() > 0;
        int count = weighted ? (int) Math.min(size, setup.validationSamples() - (long) index * size) : size;
        return new ValidationBatch(step, index, Arrays.copyOf(fed, fed.length / size * count), count, weighted);
    }

    /** Whether the run's validation rule gives each target the same weight. */
    static boolean weighsTargets(RunSetup setup) {
        TrainSpec.ValidationRule rule = setup.train().validationRule();
        return rule == TrainSpec.ValidationRule.POOLED
                || (rule == TrainSpec.ValidationRule.SPREAD
                        && !setup.traits().kind().isFineTuning());
    }

    /** Returns the batch's result for a mean over its samples. */
    ValidationLosses.Batch perSample(double mean) {
        return new ValidationLosses.Batch(mean, weighted ? count : 1);
    }

    /** Returns the batch's result for a mean over its target tokens. */
    ValidationLosses.Batch perTarget(MicroBatchLoss loss) {
        return new ValidationLosses.Batch(loss.value(), weighted ? loss.targetCount() : 1);
    }
}
