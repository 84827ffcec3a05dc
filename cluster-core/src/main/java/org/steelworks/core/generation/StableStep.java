package org.steelworks.core.generation;

import org.steelworks.core.digest.Digest128;

/**
 * A committed step, which can no longer be lost, with its timing on the reporting member.
 *
 * @param decision the outcome, identical on all members
 * @param durationNs the time until this decision, measured from the previous decision or from when the step could
 *     begin; {@link #UNKNOWN} if the member did not compute the step
 * @param blocksWaitNs the time the member spent waiting for training data, or 0
 */
public record StableStep(Decision decision, long durationNs, long blocksWaitNs) {
    /** The duration of a step that no surviving member measured. */
    public static final long UNKNOWN = -1;

    /** Creates a step without timing. */
    public static StableStep unmeasured(Decision decision) {
        return new StableStep(decision, UNKNOWN, 0);
    }

    /** Returns a copy with the same timing and an updated decision. */
    public StableStep withDecision(Decision updated) {
        return new StableStep(updated, durationNs, blocksWaitNs);
    }

    public long step() {
        return decision.step();
    }

    /** Returns a copy with the digest of the updated weights. */
    public StableStep withWeightsDigest(Digest128 digest) {
        return withDecision(decision.withWeightsDigest(digest));
    }

    /** Returns a copy with the validation loss after the step. */
    public StableStep withValidationLoss(Double mean) {
        return withDecision(decision.withValidationLoss(mean));
    }

    public double dataWaitSeconds() {
        return blocksWaitNs / 1e9;
    }

    /** Returns the duration in seconds, or NaN if unknown. */
    public double seconds() {
        return durationNs < 0 ? Double.NaN : durationNs / 1e9;
    }
}
