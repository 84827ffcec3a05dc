package org.steelworks.data.plan;

/**
 * Consecutive samples of a run.
 *
 * @param first the 0-based index of the first sample
 * @param count the number of samples, at least 1
 */
public record SampleRange(long first, int count) {

    public SampleRange {
        if (first < 0 || count < 1) {
            throw new IllegalArgumentException("samples " + first + " and " + count + " more are no range");
        }
    }

    /** First sample index after the range. */
    public long end() {
        return first + count;
    }
}
