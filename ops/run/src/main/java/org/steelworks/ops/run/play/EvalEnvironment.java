package org.steelworks.ops.run.play;

import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import org.steelworks.core.spec.FieldRole;
import org.steelworks.eval.episode.EpisodeEnvironment;
import org.steelworks.eval.episode.EpisodeRunner;
import org.steelworks.eval.inference.LanguageModel;
import org.steelworks.eval.source.InvalidTaskData;
import org.steelworks.ops.run.finetune.SamplePrompts;

/**
 * An OpenEnv server as the environment of an evaluation.
 *
 * @param programDigest identifies the content of the reward program; empty without one
 * @param messages receives warnings, and the reasons for waiting
 */
public record EvalEnvironment(EpisodeSettings episodes, String programDigest, Consumer<String> messages)
        implements EpisodeEnvironment {
    @Override
    public Map<String, String> settings() {
        Map<String, String> settings = new LinkedHashMap<>();
        settings.put("environment", episodes.environment().url());
        settings.putAll(episodes.options());
        settings.put("max_new_tokens", Integer.toString(episodes.newTokens()));
        if (!episodes.command().isEmpty()) {
            settings.put("reward", String.join(" ", episodes.command()));
        }
        return settings;
    }

    @Override
    public String arguments() {
        return settings().entrySet().stream()
                .map(setting -> " --" + setting.getKey().replace('_', '-') + " " + setting.getValue())
                .collect(Collectors.joining());
    }

    @Override
    public String identity() {
        return settings() + programDigest;
    }

    @Override
    public List<String> rewardNames() {
        return episodes.rewardNames();
    }

    @Override
    public Rows read(List<Path> files, Map<FieldRole, String> columns) throws IOException {
        Rows all = new Rows(new ArrayList<>(), new ArrayList<>());
        for (Path file : files) {
            SamplePrompts tasks = SamplePrompts.read(file, columns, episodes.grpo());
            if (tasks.rows().isEmpty()) {
                throw new InvalidTaskData(
                        file + ": has no task; give one row for each episode, such as {\"reset\": {\"seed\": 1}}");
            }
            tasks.rows().forEach(row -> all.rows().add(row.rewardInputs()));
            all.notes().addAll(tasks.report());
        }
        LiveEpisodes.capacity(episodes.environment(), 1, messages);
        return all;
    }

    @Override
    public EpisodeRunner open(LanguageModel model) throws IOException {
        return LiveEpisodes.of(episodes, model, messages);
    }
}
