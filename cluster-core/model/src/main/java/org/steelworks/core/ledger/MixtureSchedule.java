package org.steelworks.core.ledger;

import java.util.List;

/**
 * Assigns each sample of a run to a shard set, across all weight changes. The result depends only on the weights and
 * the sample index. Random access takes constant memory, and time linear in the number of sets and changes. Immutable
 * and thread-safe.
 *
 * <p>After a change at sample a, the run's sample n is sample n - a of a fresh {@link Mixture} with the new weights.
 * Its index within the set is offset by the number of samples that the set supplied before a. No sample of a set is
 * skipped or repeated, and the share guarantees of {@code Mixture} hold from each change on.
 */
public final class MixtureSchedule {
    private final long[] firstSample;
    private final Mixture[] mixtures;
    /** The samples drawn from each set before each period of constant weights, indexed by period and set. */
    private final long[][] drawnBefore;

    /**
     * @param weights the initial weights
     * @param changes sorted by first sample, each with one weight per set
     */
    MixtureSchedule(List<Long> weights, List<WeightChange> changes) {
        int periods = 1 + changes.size();
        firstSample = new long[periods];
        mixtures = new Mixture[periods];
        drawnBefore = new long[periods][weights.size()];
        mixtures[0] = new Mixture(weights);
        for (int period = 1; period < periods; period++) {
            WeightChange change = changes.get(period - 1);
            if (change.weights().size() != weights.size() || change.firstSample() < firstSample[period - 1]) {
                throw new IllegalArgumentException(change + " does not match a mixture of " + weights.size()
                        + " sets whose newest weights apply from sample " + firstSample[period - 1]);
            }
            firstSample[period] = change.firstSample();
            mixtures[period] = new Mixture(change.weights());
            for (int set = 0; set < weights.size(); set++) {
                drawnBefore[period][set] = count(period - 1, set, firstSample[period]);
            }
        }
    }

    /** Returns the source of the run's sample with this 0-based index. */
    public Mixture.Draw at(long sample) {
        int period = periodOf(sample);
        Mixture.Draw draw = mixtures[period].at(sample - firstSample[period]);
        return new Mixture.Draw(draw.set(), drawnBefore[period][draw.set()] + draw.sample());
    }

    /** How many of the first {@code samples} samples of the run come from set {@code set}. */
    public long count(int set, long samples) {
        return count(periodOf(samples), set, samples);
    }

    private long count(int period, int set, long samples) {
        return drawnBefore[period][set] + mixtures[period].count(set, samples - firstSample[period]);
    }

    private int periodOf(long sample) {
        int period = firstSample.length - 1;
        while (period > 0 && firstSample[period] > sample) {
            period--;
        }
        return period;
    }
}
