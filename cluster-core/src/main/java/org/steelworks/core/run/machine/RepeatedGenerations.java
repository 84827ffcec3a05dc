package org.steelworks.core.run.machine;

import java.util.HashMap;
import java.util.Map;
import java.util.regex.Pattern;
import org.steelworks.core.reason.Reason;
import org.steelworks.core.reason.ReasonCode;

/** Detects a run that keeps forming generations for the same cause without deciding a new step. */
final class RepeatedGenerations {
    static final int REPORT_INTERVAL = 5;

    /** Limits the distinct causes that are counted, since a cause can quote a worker's error message. */
    private static final int MAX_CAUSES = 64;

    private static final Pattern NUMBERS = Pattern.compile("[0-9]+");

    private final Map<String, Integer> counts = new HashMap<>();
    private long furthestStep;

    /**
     * Counts a new generation.
     *
     * @param reason its cause, whose details are ignored in the comparison
     * @return a user-facing report for every fifth generation with this cause, otherwise an empty reason
     */
    Reason onGenerationFormed(Reason reason) {
        Reason cause = reason.summary();
        String normalizedCause = NUMBERS.matcher(cause.english()).replaceAll("0");
        if (counts.size() >= MAX_CAUSES && !counts.containsKey(normalizedCause)) {
            return Reason.NONE;
        }
        int count = counts.merge(normalizedCause, 1, Integer::sum);
        return count % REPORT_INTERVAL == 0 ? ReasonCode.REPEATING.of(count, cause) : Reason.NONE;
    }

    /** Resets the counts when a new step is decided. Steps replayed after a rollback do not reset them. */
    void onStepDecided(long step) {
        if (step > furthestStep) {
            furthestStep = step;
            counts.clear();
        }
    }
}
