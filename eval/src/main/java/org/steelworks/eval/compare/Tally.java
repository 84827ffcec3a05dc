package org.steelworks.eval.compare;

/**
 * The outcome counts over the questions shared by two evaluations.
 *
 * @param bothCorrect questions that both models answered correctly
 * @param onlyFirstCorrect questions that only the first model answered correctly
 * @param onlySecondCorrect questions that only the second model answered correctly
 * @param neitherCorrect questions that neither model answered correctly
 */
public record Tally(long bothCorrect, long onlyFirstCorrect, long onlySecondCorrect, long neitherCorrect) {
    static final Tally NONE = new Tally(0, 0, 0, 0);

    Tally plus(Outcome outcome) {
        return new Tally(
                bothCorrect + (outcome == Outcome.BOTH ? 1 : 0),
                onlyFirstCorrect + (outcome == Outcome.FIRST ? 1 : 0),
                onlySecondCorrect + (outcome == Outcome.SECOND ? 1 : 0),
                neitherCorrect + (outcome == Outcome.NEITHER ? 1 : 0));
    }

    Tally plus(Tally other) {
        return new Tally(
                bothCorrect + other.bothCorrect,
                onlyFirstCorrect + other.onlyFirstCorrect,
                onlySecondCorrect + other.onlySecondCorrect,
                neitherCorrect + other.neitherCorrect);
    }

    /** The number of shared questions. */
    public long questions() {
        return bothCorrect + onlyFirstCorrect + onlySecondCorrect + neitherCorrect;
    }

    /** The p-value of the exact two-sided sign test. */
    public double pValue() {
        return SignTest.pValue(onlyFirstCorrect, onlySecondCorrect);
    }
}
