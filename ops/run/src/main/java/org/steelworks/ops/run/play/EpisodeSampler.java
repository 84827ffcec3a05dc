package org.steelworks.ops.run.play;

import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.function.Consumer;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.steelworks.checkpoint.ledger.JsonLinesFile;
import org.steelworks.checkpoint.store.DirectoryStore;
import org.steelworks.core.reward.Episode;
import org.steelworks.eval.episode.EpisodeJson;
import org.steelworks.eval.episode.EpisodeStart;
import org.steelworks.eval.inference.GenerationQueue;
import org.steelworks.eval.inference.LanguageModel;
import org.steelworks.gpu.generate.Sampling;
import org.steelworks.ops.run.finetune.RejectionSampler;
import org.steelworks.ops.run.finetune.SamplePrompts;
import org.steelworks.ops.run.finetune.SampledAnswers;

/**
 * Rejection sampling against an environment: plays several episodes from each row's start. A row's line is written once
 * all its episodes are scored. A resumed run continues after the last line.
 *
 * @param sampling the seeds of the environment and of each episode derive from its seed
 * @param messages receives warnings, and the reasons for waiting
 */
public record EpisodeSampler(
        LanguageModel model, EpisodeSettings settings, int completions, Sampling sampling, Consumer<String> messages) {
    /** Plays the rows that are not in {@link SampledAnswers#ALL} yet. */
    public void write(List<SamplePrompts.Row> rows, Path out, RejectionSampler.Listener listener) throws IOException {
        try (JsonLinesFile file = JsonLinesFile.open(new DirectoryStore(out), "", SampledAnswers.ALL);
                LiveEpisodes runner = LiveEpisodes.of(settings, model, messages);
                GenerationQueue queue = model.newQueue(completions, Thread.currentThread()::isInterrupted)) {
            for (int first = Math.toIntExact(file.lines()); first < rows.size(); ) {
                int end = Math.min(rows.size(), first + Math.max(1, runner.batchSize(queue) / completions));
                List<EpisodeStart> starts = IntStream.range(first, end)
                        .boxed()
                        .flatMap(row -> starts(row, rows.get(row)))
                        .toList();
                List<Episode> episodes = runner.play(starts, queue);
                for (int from = 0; first < end; first++, from += completions) {
                    ObjectNode line = line(first, starts.get(from).seed(), episodes.subList(from, from + completions));
                    file.append(line);
                    listener.onPromptDone(first + 1L, line);
                }
            }
            file.sync();
            runner.finish();
        }
    }

    private Stream<EpisodeStart> starts(int index, SamplePrompts.Row row) {
        long seed = EpisodeStart.seed("sample " + sampling.seed() + " " + index);
        return IntStream.range(0, completions)
                .mapToObj(episode -> new EpisodeStart(
                        row.rewardInputs(), seed, RejectionSampler.samplingOf(sampling, index, episode)));
    }

    private ObjectNode line(int row, long seed, List<Episode> episodes) {
        List<ObjectNode> answers = episodes.stream()
                .map(episode -> EpisodeJson.of(episode, settings.rewardNames()))
                .toList();
        ObjectNode line = JsonNodeFactory.instance
                .objectNode()
                .put("row", row)
                .put("seed", seed)
                .put("prompt", EpisodeJson.prompt(answers.get(0)));
        line.putArray("answers").addAll(answers);
        return line;
    }
}
