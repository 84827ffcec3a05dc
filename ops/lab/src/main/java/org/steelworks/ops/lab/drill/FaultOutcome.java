package org.steelworks.ops.lab.drill;

/**
 * The outcome of a fault.
 *
 * @param step the last decided step when it began
 * @param recoverySeconds the time until the next decided step, in a new generation if the fault changed the membership.
 *     NaN if the fault was skipped or the campaign ended first
 * @param skipReason why the fault was skipped, or empty
 */
public record FaultOutcome(Fault fault, double startSeconds, long step, double recoverySeconds, String skipReason) {
    /**
     * Returns whether recovery met its time objective. Also true if the fault was skipped or no recovery was observed.
     */
    public boolean metRecoveryObjective() {
        return !(recoverySeconds > fault.kind().recoveryObjectiveSeconds());
    }
}
