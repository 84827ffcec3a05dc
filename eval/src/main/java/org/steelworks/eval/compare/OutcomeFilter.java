package org.steelworks.eval.compare;

import java.util.Locale;

/** Selects the questions to display by their outcome. */
public enum OutcomeFilter {
    /** Exactly one model was correct. */
    DIFFER,
    /** Only the first model was correct. */
    FIRST,
    /** Only the second model was correct. */
    SECOND,
    /** Both were wrong. */
    NEITHER,
    ALL;

    boolean matches(Outcome outcome) {
        return switch (this) {
            case DIFFER -> outcome.differ();
            case FIRST -> outcome == Outcome.FIRST;
            case SECOND -> outcome == Outcome.SECOND;
            case NEITHER -> outcome == Outcome.NEITHER;
            case ALL -> true;
        };
    }

    /** The name used in URLs. */
    public String urlName() {
        return name().toLowerCase(Locale.ROOT);
    }
}
