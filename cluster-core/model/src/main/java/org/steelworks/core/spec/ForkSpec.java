package org.steelworks.core.spec;

import java.util.List;

/**
 * Where a forked run starts. It is not part of the recipe's digest.
 *
 * @param run folder of the parent; it is read once, before the first step
 * @param step the last step that the fork takes from its parent
 * @param weights of the data sets after that step; empty to keep the parent's
 */
public record ForkSpec(String run, long step, List<Double> weights) {

    public ForkSpec {
        weights = List.copyOf(weights);
    }
}
