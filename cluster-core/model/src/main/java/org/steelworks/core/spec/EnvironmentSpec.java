package org.steelworks.core.spec;

/**
 * The OpenEnv server against which a GRPO run plays its episodes.
 *
 * @param url the server's address. It is no part of the recipe's digest, so a resume may change it
 * @param turns the maximum number of the model's turns in an episode
 * @param observation the fields of an observation that the model sees, separated by commas, or empty for the default
 * @param reward how the rewards of an episode's actions are combined
 */
public record EnvironmentSpec(String url, int turns, String observation, Total reward) {
    public static final int DEFAULT_TURNS = 8;

    /** How the rewards of an episode's actions are combined. */
    public enum Total implements Keyed {
        SUM,
        LAST
    }
}
