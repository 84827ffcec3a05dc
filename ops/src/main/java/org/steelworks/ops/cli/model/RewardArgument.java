package org.steelworks.ops.cli.model;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.steelworks.core.spec.ObjectiveSpec;

/** Parses the value of {@code --reward}. */
public final class RewardArgument {
    private RewardArgument() {}

    /**
     * Returns a built-in reward's name, or a program with its arguments. It makes file paths absolute, so that the
     * command works from any folder.
     *
     * @param reward null for no reward
     * @param hasEnvironment whether the reward scores episodes, which a built-in one cannot
     */
    public static List<String> words(String reward, boolean hasEnvironment) {
        if (reward == null) {
            return List.of();
        }
        if (ObjectiveSpec.Grpo.REWARDS.contains(reward) && !hasEnvironment) {
            return List.of(reward);
        }
        List<String> words = new ArrayList<>();
        for (String word : Files.isRegularFile(Path.of(reward))
                ? new String[] {reward}
                : reward.strip().split("\\s+", -1)) {
            words.add(
                    Files.isRegularFile(Path.of(word))
                            ? Path.of(word).toAbsolutePath().normalize().toString()
                            : word);
        }
        if (words.size() == 1 && !Files.isRegularFile(Path.of(words.get(0)))) {
            throw new IllegalArgumentException("--reward " + reward
                    + (hasEnvironment
                            ? " is not a file, and a built-in reward cannot score episodes: give the path of a program, or omit --reward to use the environment's rewards"
                            : " is neither a file nor a built-in reward: give one of "
                                    + String.join(", ", ObjectiveSpec.Grpo.REWARDS) + ", or the path of a program"));
        }
        if (words.get(0).endsWith(".py")) {
            words.add(0, "python3");
        }
        return words;
    }
}
