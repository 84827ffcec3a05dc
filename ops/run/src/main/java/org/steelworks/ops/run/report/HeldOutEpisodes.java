package org.steelworks.ops.run.report;

import com.fasterxml.jackson.databind.JsonNode;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;
import java.util.stream.IntStream;
import org.steelworks.core.digest.CanonicalJson;
import org.steelworks.core.json.SnakeCase;
import org.steelworks.core.reward.Episode;
import org.steelworks.core.spec.ObjectiveSpec;
import org.steelworks.eval.episode.EpisodeJson;
import org.steelworks.eval.episode.EpisodeStart;
import org.steelworks.eval.inference.GenerationQueue;
import org.steelworks.eval.inference.LanguageModel;
import org.steelworks.eval.score.Accuracy;
import org.steelworks.ops.run.play.EpisodeSettings;
import org.steelworks.ops.run.play.LiveEpisodes;

/**
 * A model's greedy episodes on the first held-out rows. They are those that {@code steel eval} plays on the same file.
 * Output folders store this record as JSON.
 *
 * @param promptTokens the limit of a prompt
 * @param newTokens the limit of the rest of an episode
 * @param available the number of held-out rows
 */
@SnakeCase
public record HeldOutEpisodes(int promptTokens, int newTokens, int available, List<Played> episodes) {
    /**
     * @param json see {@link EpisodeJson}. It is text, so that it can be copied between processes
     * @param tokens the number of tokens after the prompt, with the replies
     */
    @SnakeCase
    public record Played(String json, int tokens, int sampledTokens) {
        public JsonNode episode() {
            return CanonicalJson.read(json, "a held-out episode");
        }

        public int turns() {
            return episode().path(EpisodeJson.TURNS).asInt();
        }
    }

    /**
     * Which episodes are played.
     *
     * @param rows the maximum number of rows
     * @param seconds the time after which no further batch begins
     */
    public record Limits(int promptTokens, int newTokens, int rows, double seconds) {}

    /** A report on fewer episodes would say little, so they are played even if the time is up. */
    private static final int MIN_EPISODES = 8;

    /** Returns the limits with which another model plays the same episodes. */
    public Limits repetition() {
        return new Limits(promptTokens, newTokens, episodes.size(), Double.POSITIVE_INFINITY);
    }

    /** @param rows the held-out rows, as JSON */
    public static HeldOutEpisodes play(
            LanguageModel model, ObjectiveSpec.Grpo run, List<String> rows, Limits limits, Consumer<String> messages)
            throws IOException {
        EpisodeSettings settings =
                new EpisodeSettings(run.feedback(), run.command(), limits.promptTokens(), limits.newTokens());
        List<Played> played = new ArrayList<>();
        int count = Math.min(rows.size(), limits.rows());
        long startNs = System.nanoTime();
        try (LiveEpisodes runner = new LiveEpisodes(settings, model.conventions(), model.tokenizer(), messages);
                GenerationQueue queue = model.newQueue(1, Thread.currentThread()::isInterrupted)) {
            while (played.size() < count
                    && (played.size() < MIN_EPISODES || (System.nanoTime() - startNs) / 1e9 < limits.seconds())) {
                List<EpisodeStart> starts = IntStream.range(
                                played.size(), Math.min(count, played.size() + runner.batchSize(queue)))
                        .mapToObj(row -> EpisodeStart.forEvaluation(rows.get(row), row))
                        .toList();
                for (Episode episode : runner.play(starts, queue)) {
                    played.add(new Played(
                            EpisodeJson.of(episode, settings.rewardNames()).toString(),
                            episode.completion().length,
                            episode.sampledTokens()));
                }
            }
            runner.finish();
        }
        return new HeldOutEpisodes(limits.promptTokens(), limits.newTokens(), rows.size(), played);
    }

    /** The mean of one of {@link EpisodeJson}'s fields. True counts as 1. */
    public double mean(String field) {
        return episodes.stream()
                .mapToDouble(played -> played.episode().path(field).asDouble())
                .average()
                .orElseThrow();
    }

    public Accuracy successes() {
        return Accuracy.of(episodes, played -> EpisodeJson.isSuccess(played.episode()));
    }
}
