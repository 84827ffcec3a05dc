package org.steelworks.ops.cli.model;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.steelworks.core.reward.RewardFailed;
import org.steelworks.core.spec.EnvironmentSpec;
import org.steelworks.core.spec.FeedbackSpec;
import org.steelworks.ops.run.play.EpisodeSettings;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** The options with which a command without a recipe plays and scores episodes. They mirror GRPO's recipe keys. */
final class EpisodeOptions {
    private static final int MAX_COPIES = 256;

    @Mixin
    private EnvironmentOptions environment;

    @Option(
            names = "--observation",
            paramLabel = "FIELD",
            description =
                    "With --environment: the fields of an observation that the model sees, such as problem,hint or metadata.question (default: all except metadata and solutions).")
    private String observation;

    @Option(
            names = "--environment-reward",
            paramLabel = "HOW",
            description = "With --environment: sum or last of the rewards of an episode's actions (default: sum).")
    private String total;

    @Option(
            names = "--reward-copies",
            paramLabel = "N",
            description = "With --environment: concurrent copies of the reward program (default: 1).")
    private Integer copies;

    @Option(
            names = "--reward-weights",
            split = ",",
            paramLabel = "NAME=X",
            description =
                    "With --environment: the factors of the named rewards that the program prints as a JSON object.")
    private Map<String, Double> weights;

    /** @throws IllegalArgumentException if an option needs an environment, and there is none */
    boolean isGiven() {
        boolean isGiven = environment.url().isPresent();
        if (!isGiven && (observation != null || total != null || copies != null || weights != null)) {
            throw new IllegalArgumentException(
                    "--observation, --environment-reward, --reward-copies and --reward-weights apply to episodes: add --environment, or omit them");
        }
        return isGiven;
    }

    /** @param command the reward program, or empty */
    EpisodeSettings settings(List<String> command, int newTokens) {
        if (command.isEmpty() && (copies != null || weights != null)) {
            throw new IllegalArgumentException(
                    "--reward-copies and --reward-weights apply to a reward program: add --reward, or omit them");
        }
        if (copies != null && (copies < 1 || copies > MAX_COPIES)) {
            throw new IllegalArgumentException("--reward-copies is " + copies + ": give 1 to " + MAX_COPIES);
        }
        if (newTokens < 1) {
            throw new IllegalArgumentException("--max-new-tokens is " + newTokens + ": give at least 1");
        }
        EnvironmentSpec spec = new EnvironmentSpec(
                environment.url().orElseThrow(),
                environment.turns().orElse(EnvironmentSpec.DEFAULT_TURNS),
                Objects.requireNonNullElse(observation, ""),
                total());
        return new EpisodeSettings(
                new FeedbackSpec(true, Objects.requireNonNullElse(copies, 1), weights(), spec),
                command,
                Integer.MAX_VALUE,
                newTokens);
    }

    private EnvironmentSpec.Total total() {
        return Stream.of(EnvironmentSpec.Total.values())
                .filter(value -> value.key().equals(total == null ? EnvironmentSpec.Total.SUM.key() : total))
                .findFirst()
                .orElseThrow(() ->
                        new IllegalArgumentException("--environment-reward is '" + total + "': give sum or last"));
    }

    private List<FeedbackSpec.Weight> weights() {
        List<FeedbackSpec.Weight> sorted = new ArrayList<>();
        new TreeMap<>(weights == null ? Map.<String, Double>of() : weights).forEach((name, factor) -> {
            if (!name.matches("\\w{1,40}") || !Double.isFinite(factor)) {
                throw new IllegalArgumentException("--reward-weights has " + name + "=" + factor
                        + ": give names of 1 to 40 ASCII letters, digits or _, and finite numbers");
            }
            sorted.add(new FeedbackSpec.Weight(name, factor));
        });
        return sorted;
    }

    /** Returns a failure that names these options in place of recipe keys. */
    static RewardFailed withOptionNames(RewardFailed failure) {
        return new RewardFailed(failure.getMessage()
                .replaceFirst(
                        "grpo\\.prompt_tokens is (\\d+): raise it",
                        "the model's context has room for $1 tokens beside the rest of the episode: lower --max-new-tokens")
                .replace("grpo.environment.observation", "--observation")
                .replace("grpo.reward.weights", "--reward-weights"));
    }
}
