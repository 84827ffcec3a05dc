package org.steelworks.core.ledger;

import org.steelworks.core.digest.Digest128;
import org.steelworks.core.spec.Keyed;

/**
 * One line of the step ledger: what a stable step computed. A function of recipe, data and step alone: no time, worker
 * or generation.
 *
 * @param step from 1
 * @param outcome whether the optimizer changed the weights
 * @param gradient digest of the reduced gradient over all buckets in order
 * @param weights digest of the weights after the step, or null where this step has none (it is taken every n steps)
 * @param firstSample first sample index of the step
 * @param endSample first sample index behind the step
 * @param answers digest of the answers that the model wrote, in its first half, and of their rewards; null where it writes none
 */
public record StepRecord(
        long step,
        Outcome outcome,
        Digest128 gradient,
        Digest128 weights,
        long firstSample,
        long endSample,
        Digest128 answers) {

    /** What became of a step. */
    public enum Outcome implements Keyed {
        APPLIED,
        SKIPPED
    }

    public StepRecord {
        if (step < 1) {
            throw new IllegalArgumentException("step is " + step + ", ledger steps count from 1");
        }
        if (firstSample < 0 || endSample < firstSample) {
            throw new IllegalArgumentException(
                    "step " + step + " has samples [" + firstSample + ", " + endSample + "), not a range");
        }
    }
}
