package org.steelworks.core.spec;

import java.util.List;

/**
 * The starting point of a forked run. It is not part of the recipe's digest.
 *
 * @param run the parent's folder, read once before the first step
 * @param step the last step inherited from the parent
 * @param weights the mixture weights after that step, or empty to keep the parent's
 */
public record ForkSpec(String run, long step, List<Double> weights) {

    public ForkSpec {
        weights = List.copyOf(weights);
    }
}
