package org.steelworks.eval.compare;

/** Which of two models answered a question correctly. */
public enum Outcome {
    BOTH(true, true),
    FIRST(true, false),
    SECOND(false, true),
    NEITHER(false, false);

    private final boolean first;
    private final boolean second;

    Outcome(boolean first, boolean second) {
        this.first = first;
        this.second = second;
    }

    static Outcome of(boolean first, boolean second) {
        return first ? second ? BOTH : FIRST : second ? SECOND : NEITHER;
    }

    /** Whether the first model was correct. */
    public boolean first() {
        return first;
    }

    /** Whether the second model was correct. */
    public boolean second() {
        return second;
    }

    /** Whether exactly one model was correct. */
    public boolean differ() {
        return first != second;
    }
}
