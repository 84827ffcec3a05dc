package org.steelworks.core.ledger;

import org.steelworks.core.digest.Digest128;
import org.steelworks.core.spec.Keyed;

/**
 * One line of the step ledger: the result of a stable step. It depends only on the recipe, data and step, and has no
 * time, worker or generation.
 *
 * @param step the step number, from 1
 * @param outcome whether the optimizer updated the weights
 * @param gradient the digest of the reduced gradient, over all buckets in order
 * @param weights the digest of the weights after the step, or null if none was due at this step
 * @param firstSample the step's first sample index
 * @param endSample the step's end sample index, exclusive
 * @param answers a digest of the generated answers (first half) and their rewards (second half), or null if the run
 *     generates none
 */
public record StepRecord(
        long step,
        Outcome outcome,
        Digest128 gradient,
        Digest128 weights,
        long firstSample,
        long endSample,
        Digest128 answers) {

    /** Whether a step's update was applied. */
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
