package org.steelworks.core.spec;

import java.util.List;

/**
 * How a GRPO run gets its replies and rewards from other programs.
 *
 * @param recorded whether they are recorded, so that they need not be deterministic. Always true with an environment
 * @param copies the number of concurrent copies of the reward program in each worker
 * @param weights the named rewards that the program prints, or an empty list if it prints one number
 * @param environment null if each prompt gets a single answer
 * @param hasEarlierInput whether the program gets the lines of an earlier release, without an id and the conversation.
 *     It is no part of the recipe or its digest
 */
public record FeedbackSpec(
        boolean recorded, int copies, List<Weight> weights, EnvironmentSpec environment, boolean hasEarlierInput) {
    /** One answer for each prompt, and one deterministic reward. */
    public static final FeedbackSpec PLAIN = new FeedbackSpec(false, 1, List.of(), null);

    /** The factor of a named reward in the total. */
    public record Weight(String name, double factor) {}

    public FeedbackSpec {
        recorded = recorded || environment != null;
        weights = List.copyOf(weights);
    }

    public FeedbackSpec(boolean recorded, int copies, List<Weight> weights, EnvironmentSpec environment) {
        this(recorded, copies, weights, environment, false);
    }

    /**
     * Returns the settings for examples that an earlier release prepared. A reward may depend on the whole line, so the
     * lines stay the same, unless a fork has added settings that no such release had.
     */
    public FeedbackSpec ofEarlierRun() {
        return new FeedbackSpec(recorded, copies, weights, environment, !recorded && weights.isEmpty());
    }

    public boolean hasEnvironment() {
        return environment != null;
    }
}
