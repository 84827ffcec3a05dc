package org.steelworks.core.spec;

import java.util.List;

/**
 * How a GRPO run gets its replies and rewards from other programs.
 *
 * @param recorded whether they are recorded, so that they need not be deterministic. Always true with an environment
 * @param copies the number of concurrent copies of the reward program in each worker
 * @param weights the named rewards that the program prints, or an empty list if it prints one number
 * @param environment null if each prompt gets a single answer
 */
public record FeedbackSpec(boolean recorded, int copies, List<Weight> weights, EnvironmentSpec environment) {
    /** One answer for each prompt, and one deterministic reward. */
    public static final FeedbackSpec PLAIN = new FeedbackSpec(false, 1, List.of(), null);

    /** The factor of a named reward in the total. */
    public record Weight(String name, double factor) {}

    public FeedbackSpec {
        recorded = recorded || environment != null;
        weights = List.copyOf(weights);
    }

    public boolean hasEnvironment() {
        return environment != null;
    }
}
