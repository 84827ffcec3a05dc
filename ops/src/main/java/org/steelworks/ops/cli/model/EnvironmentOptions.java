package org.steelworks.ops.cli.model;

import java.util.Optional;
import org.steelworks.core.reward.EnvironmentUrl;
import org.steelworks.core.spec.EnvironmentSpec;
import picocli.CommandLine.Option;

/** The options that name an environment. */
public final class EnvironmentOptions {
    @Option(
            names = "--environment",
            paramLabel = "URL",
            description =
                    "OpenEnv server, such as http://127.0.0.1:8100. Each row then starts an episode of several turns against it, and needs no prompt.")
    private String url;

    @Option(
            names = "--turns",
            paramLabel = "N",
            description = "With --environment: maximum number of the model's turns in an episode (default: "
                    + EnvironmentSpec.DEFAULT_TURNS + ").")
    private Integer turns;

    /** @throws IllegalArgumentException if an option is invalid */
    public Optional<String> url() {
        if (turns != null && (url == null || turns < 1)) {
            throw new IllegalArgumentException(
                    url == null
                            ? "--turns limits episodes: add --environment, or omit it"
                            : "--turns is " + turns + ": give at least 1");
        }
        try {
            return Optional.ofNullable(url).map(EnvironmentUrl::parse);
        } catch (IllegalArgumentException e) {
            throw new IllegalArgumentException("--environment " + e.getMessage(), e);
        }
    }

    public Optional<Integer> turns() {
        return Optional.ofNullable(turns);
    }
}
