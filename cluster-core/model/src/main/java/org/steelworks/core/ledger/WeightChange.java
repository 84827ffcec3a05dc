package org.steelworks.core.ledger;

import java.util.List;

/**
 * New mixture weights that apply from a given sample on. The mixing pattern restarts there, and each set continues from
 * its current position.
 *
 * @param firstSample the 0-based index of the run's first sample with these weights
 * @param weights one integer per set, as for {@link Mixture}. A weight of 0 pauses a set
 */
public record WeightChange(long firstSample, List<Long> weights) {
    public WeightChange {
        weights = List.copyOf(weights);
        new Mixture(weights);
        if (firstSample < 0) {
            throw new IllegalArgumentException(
                    "weights apply from sample " + firstSample + ", but samples are numbered from 0");
        }
    }
}
