package org.steelworks.ops.lab.drill;

/**
 * What came of a fault.
 *
 * @param step last decided step when it began
 * @param recoverySeconds until the next decided step; with another membership where the fault changes it. NaN where the campaign
 *     ended before, or another fault of the same machine was under way
 * @param note why nothing was done, or empty
 */
public record Observed(Fault fault, double beganSeconds, long step, double recoverySeconds, String note) {
    /** Whether it was in time; what was not done, or not seen to its end, breaks no promise. */
    public boolean kept() {
        return !(recoverySeconds > fault.kind().promisedSeconds());
    }
}
