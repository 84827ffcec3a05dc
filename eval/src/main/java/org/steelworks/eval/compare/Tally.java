package org.steelworks.eval.compare;

/**
 * The outcome counts over the questions shared by two evaluations.
 *
 * @param both questions that both models answered correctly
 * @param first questions that only the first model answered correctly
 * @param second questions that only the second model answered correctly
 * @param neither questions that neither model answered correctly
 */
public record Tally(long both, long first, long second, long neither) {
    static final Tally NONE = new Tally(0, 0, 0, 0);

    Tally plus(Outcome outcome) {
        return new Tally(
                both + (outcome == Outcome.BOTH ? 1 : 0),
                first + (outcome == Outcome.FIRST ? 1 : 0),
                second + (outcome == Outcome.SECOND ? 1 : 0),
                neither + (outcome == Outcome.NEITHER ? 1 : 0));
    }

    Tally plus(Tally other) {
        return new Tally(both + other.both, first + other.first, second + other.second, neither + other.neither);
    }

    /** The number of shared questions. */
    public long questions() {
        return both + first + second + neither;
    }

    /** The p-value of the exact two-sided sign test. */
    public double pValue() {
        return SignTest.pValue(first, second);
    }
}
