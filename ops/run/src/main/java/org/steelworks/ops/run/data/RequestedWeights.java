package org.steelworks.ops.run.data;

import java.util.HashMap;
import java.util.Map;
import org.steelworks.core.spec.DataSpec;
import org.steelworks.core.spec.RunSpec;
import org.steelworks.data.growth.InvalidMixture;

/** Validates requested mixture weights against a run's recipe. */
public final class RequestedWeights {
    private RequestedWeights() {}

    /**
     * Returns the weights by shard set index.
     *
     * @param requested the weights, keyed by a set's index or path
     * @throws InvalidMixture if a set does not exist, or the run's mixture cannot be changed
     */
    public static Map<Integer, Double> of(RunSpec.Training spec, Map<String, Double> requested) throws InvalidMixture {
        SetNames names = new SetNames(spec.data().train());
        if (names.sets().size() == 1) {
            throw new InvalidMixture("the run has one shard set, " + names.describe()
                    + ": there is nothing to mix it with. Only the sets of the recipe can be mixed; steel"
                    + " data add adds shards to this one");
        }
        if (spec.data().order() == DataSpec.Order.ORIGINAL) {
            throw new InvalidMixture(
                    "data.order is original: this order draws the set of every sample at random with the initial"
                            + " weights, so the weights cannot be changed; that needs order: permuted");
        }
        Map<Integer, Double> weights = new HashMap<>();
        for (Map.Entry<String, Double> entry : requested.entrySet()) {
            int set = names.find(entry.getKey());
            if (set < 0) {
                throw new InvalidMixture(
                        "the run has no shard set '" + entry.getKey() + "', its sets are " + names.describe());
            }
            if (weights.putIfAbsent(set, entry.getValue()) != null) {
                throw new InvalidMixture(
                        "set " + set + ", " + names.sets().get(set).path() + ", was given two weights: give it one");
            }
        }
        if (weights.isEmpty()) {
            throw new InvalidMixture("no weight was given: name at least one of the sets " + names.describe());
        }
        return weights;
    }
}
