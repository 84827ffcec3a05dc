package org.steelworks.data.growth;

import java.util.List;
import org.steelworks.core.generation.DataPlace;
import org.steelworks.core.ledger.Mixture;

/**
 * A change of a run's data mixture weights.
 *
 * @param weights the sampling weights of all datasets in order, as the user gave them. A dataset with weight 0 is not
 *     sampled.
 * @param place when the change takes effect, or null while it is pending
 */
public record MixtureChange(List<Double> weights, DataPlace place) implements DataChange {
    /** @throws IllegalArgumentException if the weights are not valid proportions. See {@link Mixture#integerWeights}. */
    public MixtureChange {
        weights = List.copyOf(weights);
        Mixture.integerWeights(weights);
    }

    @Override
    public MixtureChange at(DataPlace position) {
        return new MixtureChange(weights, position);
    }

    /** Returns the weights as integers, as stored in the data ledger. */
    public List<Long> integerWeights() {
        return Mixture.integerWeights(weights);
    }
}
