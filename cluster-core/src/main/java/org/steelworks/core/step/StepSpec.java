package org.steelworks.core.step;

import java.util.Optional;
import java.util.function.Function;
import java.util.function.LongPredicate;
import java.util.function.LongToDoubleFunction;
import org.steelworks.core.bucket.UpdateUnits;
import org.steelworks.core.digest.Digest128;
import org.steelworks.core.generation.Decision;

/**
 * The step settings from a run's recipe, identical on every member.
 *
 * @param leaves the number of leaves per step
 * @param units the buckets that are updated together
 * @param perToken whether leaf losses are sums and the step's loss is the mean over all target tokens
 * @param gradClip the maximum gradient norm; 0 or less disables clipping
 * @param learningRate maps a step, counted from 1, to its learning rate
 * @param weightsDigestEvery steps between weight digests in the ledger
 * @param snapshotDue whether to save the state after a step
 * @param validationDue whether to validate the weights after a step; step 0 means the initial weights
 * @param validationBatches micro-batches per validation
 * @param digestFold combines bucket digests in bucket order
 * @param refusal returns why a step must not be applied, which fails the run
 */
public record StepSpec(
        int leaves,
        UpdateUnits units,
        boolean perToken,
        double gradClip,
        LongToDoubleFunction learningRate,
        int weightsDigestEvery,
        LongPredicate snapshotDue,
        LongPredicate validationDue,
        int validationBatches,
        Function<Digest128[], Digest128> digestFold,
        Function<Decision, Optional<String>> refusal) {
    /** The number of buckets. */
    public int buckets() {
        return units.bucketCount();
    }
}
