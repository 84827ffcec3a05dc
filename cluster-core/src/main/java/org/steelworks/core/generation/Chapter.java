package org.steelworks.core.generation;

/**
 * A segment of a run whose steps were all computed with one fingerprint, and are therefore bit-exact. A new chapter
 * begins when the run resumes with a different fingerprint.
 *
 * @param number the chapter number, from 1
 * @param step the last step before the chapter; 0 at the start of the run
 * @param fingerprint the workers' fingerprint, or null if not yet known
 * @param differs a description of the changes since the previous chapter; empty for the first
 */
public record Chapter(long number, long step, Fingerprint fingerprint, String differs) {
    public Chapter {
        if (number < 1 || step < 0 || (number == 1 && step != 0)) {
            throw new IllegalArgumentException("chapter " + number + " cannot begin after step " + step);
        }
    }

    /** The chapter that every run begins with. */
    public static Chapter first(Fingerprint fingerprint) {
        return new Chapter(1, 0, fingerprint, "");
    }

    /** Returns the next chapter, which starts after step {@code baseStep} with a different fingerprint. */
    public Chapter next(long baseStep, Fingerprint newFingerprint) {
        String differences = fingerprint == null
                ? "the fingerprint before it is not known"
                : String.join("; ", fingerprint.describeDifferences(newFingerprint));
        return new Chapter(number + 1, baseStep, newFingerprint, differences);
    }
}
