package org.steelworks.ops.run.play;

import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import org.steelworks.core.spec.EnvironmentSpec;
import org.steelworks.core.spec.FeedbackSpec;
import org.steelworks.core.spec.ObjectiveSpec;

/**
 * How episodes are played and scored outside training.
 *
 * @param feedback has an environment
 * @param command the reward program, or empty if the environment alone gives rewards
 * @param promptTokens the maximum length of a prompt with the first observation and the tools
 * @param newTokens the maximum length of the rest, with the replies
 */
public record EpisodeSettings(FeedbackSpec feedback, List<String> command, int promptTokens, int newTokens) {
    /** Shares a model's context. The part after the prompt gets at most three quarters, and the prompt the rest. */
    public EpisodeSettings within(int contextLength) {
        int after = Math.max(1, Math.min(newTokens, contextLength / 4 * 3));
        return new EpisodeSettings(feedback, command, Math.min(promptTokens, contextLength - after), after);
    }

    public EnvironmentSpec environment() {
        return feedback.environment();
    }

    public List<String> rewardNames() {
        return feedback.weights().stream().map(FeedbackSpec.Weight::name).toList();
    }

    /** The settings that affect an episode, by their names in files. The URL and the program are not among them. */
    public Map<String, String> options() {
        Map<String, String> options = new LinkedHashMap<>();
        options.put("turns", Integer.toString(environment().turns()));
        options.put("observation", environment().observation());
        options.put("environment_reward", environment().reward().key());
        options.put(
                "reward_weights",
                feedback.weights().stream()
                        .map(weight -> weight.name() + "=" + weight.factor())
                        .collect(Collectors.joining(",")));
        options.values().removeIf(String::isEmpty);
        return options;
    }

    /** Returns these settings in the form of a run's. The values that only training uses are arbitrary. */
    public ObjectiveSpec.Grpo grpo() {
        return new ObjectiveSpec.Grpo(
                        1,
                        promptTokens,
                        newTokens,
                        1,
                        1,
                        0,
                        0,
                        0,
                        false,
                        ObjectiveSpec.Mean.TOKEN,
                        "",
                        command,
                        false,
                        false)
                .withFeedback(feedback);
    }
}
