package org.steelworks.core.run.machine;

import java.util.HashMap;
import java.util.Map;
import java.util.regex.Pattern;

/** Notices a run that forms generation after generation for the same cause and decides no new step. */
final class RepeatedGenerations {
    static final int REPORTED_AT = 5;

    /** Causes can quote a worker's error message. Further kinds are not counted. */
    private static final int MAX_CAUSES = 64;

    private static final Pattern NUMBERS = Pattern.compile("[0-9]+");

    private final Map<String, Integer> counts = new HashMap<>();
    private long furthestStep;

    /**
     * A generation was formed.
     *
     * @param reason its cause, optionally followed by a semicolon and details
     * @return the report for people at every fifth generation with this cause, otherwise an empty string
     */
    String formed(String reason) {
        String cause = reason.split(";", 2)[0];
        String kind = NUMBERS.matcher(cause).replaceAll("0");
        if (counts.size() >= MAX_CAUSES && !counts.containsKey(kind)) {
            return "";
        }
        int count = counts.merge(kind, 1, Integer::sum);
        return count % REPORTED_AT == 0
                ? count + " generations were formed without a new step, each for the same cause: " + cause
                : "";
    }

    /** A step was decided. Steps that are replayed after a return to a checkpoint are not new. */
    void decided(long step) {
        if (step > furthestStep) {
            furthestStep = step;
            counts.clear();
        }
    }
}
