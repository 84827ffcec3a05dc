package org.steelworks.core.generation;

/**
 * A part of a run within which its bits are exact: all its steps come from workers of one fingerprint. A run has one
 * chapter until it goes on with workers that compute other bits.
 *
 * @param number from 1
 * @param step last step before it, whose state it begins with; 0 for the run's start
 * @param fingerprint of its workers, or null where that is not known yet
 * @param differs what differs from the chapter before it, a sentence; empty for the first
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

    /** The one after this, for workers of another fingerprint. */
    public Chapter next(long opening, Fingerprint other) {
        String what = fingerprint == null
                ? "the fingerprint before it is not known"
                : String.join("; ", fingerprint.changes(other));
        return new Chapter(number + 1, opening, other, what);
    }
}
