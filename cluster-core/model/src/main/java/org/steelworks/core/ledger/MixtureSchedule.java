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
    private final long[][] before;

    /**
     * @param weights the initial weights
     * @param changes sorted by first sample, each with one weight per set
     */
    MixtureSchedule(List<Long> weights, List<WeightChange> changes) {
        int parts = 1 + changes.size();
        firstSample = new long[parts];
        mixtures = new Mixture[parts];
        before = new long[parts][weights.size()];
        mixtures[0] = new Mixture(weights);
        for (int part = 1; part < parts; part++) {
            WeightChange change = changes.get(part - 1);
            if (change.weights().size() != weights.size() || change.firstSample() < firstSample[part - 1]) {
                throw new IllegalArgumentException(change + " does not match a mixture of " + weights.size()
                        + " sets whose newest weights apply from sample " + firstSample[part - 1]);
            }
            firstSample[part] = change.firstSample();
            mixtures[part] = new Mixture(change.weights());
            for (int set = 0; set < weights.size(); set++) {
                before[part][set] = count(part - 1, set, firstSample[part]);
            }
        }
    }

    /** Returns the source of the run's sample with this 0-based index. */
    public Mixture.Draw at(long sample) {
        int part = partOf(sample);
        Mixture.Draw draw = mixtures[part].at(sample - firstSample[part]);
        return new Mixture.Draw(draw.set(), before[part][draw.set()] + draw.sample());
    }

    /** How many of the first {@code samples} samples of the run come from set {@code set}. */
    public long count(int set, long samples) {
        return count(partOf(samples), set, samples);
    }

    private long count(int part, int set, long samples) {
        return before[part][set] + mixtures[part].count(set, samples - firstSample[part]);
    }

    private int partOf(long sample) {
        int part = firstSample.length - 1;
        while (part > 0 && firstSample[part] > sample) {
            part--;
        }
        return part;
    }
}
