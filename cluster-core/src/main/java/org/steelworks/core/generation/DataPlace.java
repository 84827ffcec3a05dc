package org.steelworks.core.generation;

/**
 * The point at which the latest change to a run's data takes effect. A step after {@code step} used the right samples
 * only if it was computed in {@code generation} or later.
 *
 * @param step the last step that uses only the old data; 0 if the data never changed
 * @param generation the first generation that uses the new data
 */
public record DataPlace(long step, long generation) {
    /** The value for a run whose data has never changed. */
    public static final DataPlace NONE = new DataPlace(0, 0);

    public DataPlace {
        if (step < 0 || generation < 0) {
            throw new IllegalArgumentException("changed data takes effect after step " + step + " in generation "
                    + generation + "; neither may be negative");
        }
    }

    /**
     * Whether a member's state was trained on superseded data. This happens if an earlier generation decided a step
     * after {@link #step} that was never reported.
     */
    public boolean outdates(StopReport report) {
        return report.decided() > step && report.enteredIn() < generation;
    }
}
