package org.steelworks.eval.run;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.BooleanSupplier;
import org.steelworks.core.digest.CanonicalJson;
import org.steelworks.core.digest.Sha256;
import org.steelworks.core.reward.Episode;
import org.steelworks.core.spec.FieldRole;
import org.steelworks.data.read.input.DatasetFolder;
import org.steelworks.data.read.input.SkippedFiles;
import org.steelworks.eval.episode.EpisodeEnvironment;
import org.steelworks.eval.episode.EpisodeJson;
import org.steelworks.eval.episode.EpisodeRunner;
import org.steelworks.eval.episode.EpisodeStart;
import org.steelworks.eval.inference.GenerationQueue;
import org.steelworks.eval.inference.LanguageModel;
import org.steelworks.eval.score.SampleMean;
import org.steelworks.eval.score.TaskScore;
import org.steelworks.eval.task.EvalTask;
import org.steelworks.text.tokens.ChatTemplateText;

/** Evaluates user-supplied tasks with one greedy episode for each row. It collects samples until they fill a batch. */
final class EpisodesRun implements TaskRun {
    private static final String ACCURACY = "acc";

    /** The prefix of the fields that reading adds to a row. */
    private static final String INTERNAL_FIELDS = "steelworks_";

    private record Pending(long sample, SampleSink sink) {}

    private final EpisodeEnvironment environment;
    private final EpisodeEnvironment.Rows data;
    private final long limit;
    private final String identity;
    private final EpisodeRunner runner;
    private final List<Pending> pending = new ArrayList<>();

    EpisodesRun(EpisodeEnvironment environment, EpisodeEnvironment.Rows data, long limit, LanguageModel model)
            throws IOException {
        this.environment = environment;
        this.data = data;
        this.limit = limit;
        this.identity = Sha256.of(environment.identity()
                + model.conventions().template().map(ChatTemplateText::text).orElse(""));
        this.runner = environment.open(model);
    }

    /** Reads the rows of a file, or those of a folder's test split. */
    static EpisodeEnvironment.Rows read(
            EpisodeEnvironment environment, Path path, Map<FieldRole, String> columns, SkippedFiles skipped)
            throws IOException {
        List<Path> files =
                Files.isDirectory(path) ? DatasetFolder.of(path, skipped).forTest() : List.of(path);
        return environment.read(files.isEmpty() ? List.of(path) : files, columns);
    }

    @Override
    public String name() {
        return EvalTask.EXAMPLES.key();
    }

    @Override
    public long samples() {
        return Math.min(limit, data.rows().size());
    }

    private EpisodeStart startOf(long sample) {
        return EpisodeStart.forEvaluation(data.rows().get((int) sample), sample);
    }

    /** The prompt is known only once the episode has begun, so the hash covers what it is made from. */
    @Override
    public String promptHash(long sample) {
        return Sha256.of(identity + startOf(sample).seed() + startOf(sample).row());
    }

    @Override
    public void start(long sample, GenerationQueue queue, BooleanSupplier cancelled, SampleSink sink)
            throws IOException {
        pending.add(new Pending(sample, sink));
        if (pending.size() >= runner.batchSize(queue)) {
            playPending(queue);
        }
    }

    @Override
    public void finish(GenerationQueue queue) throws IOException {
        playPending(queue);
        runner.finish();
    }

    private void playPending(GenerationQueue queue) throws IOException {
        List<Episode> episodes =
                runner.play(pending.stream().map(next -> startOf(next.sample())).toList(), queue);
        for (int i = 0; i < episodes.size(); i++) {
            pending.get(i).sink().accept(line(pending.get(i).sample(), episodes.get(i)));
        }
        pending.clear();
    }

    private ObjectNode line(long sample, Episode episode) throws IOException {
        EpisodeStart start = startOf(sample);
        ObjectNode row = (ObjectNode) CanonicalJson.read(start.row(), "row " + (sample + 1));
        row.properties().removeIf(field -> field.getKey().startsWith(INTERNAL_FIELDS));
        JsonNode answer = row.path("answer");
        String target = answer.isContainerNode() ? answer.toString() : answer.asText("");
        ObjectNode doc =
                JsonNodeFactory.instance.objectNode().put("seed", start.seed()).set("row", row);
        ObjectNode line = SampleLine.of(sample, doc, target, promptHash(sample));
        ObjectNode played = EpisodeJson.of(episode, environment.rewardNames());
        // It is no part of the hash that pairs the samples of two evaluations, because an environment may vary it.
        doc.put("question", EpisodeJson.prompt(played));
        line.setAll(played);
        line.putArray("resps").addArray().add(String.join("\n", EpisodeJson.transcript(played)));
        String last = episode.score().text();
        ChatAnswers.putVerdict(line, last.strip(), "", !last.isBlank(), EpisodeJson.isSuccess(played));
        return line.put(ChatAnswers.CUT_OFF, episode.isCutOff() ? 1.0 : 0.0);
    }

    @Override
    public TaskScore score(List<ObjectNode> lines) {
        Map<String, SampleMean> rewards = new LinkedHashMap<>();
        List.of(ACCURACY, EpisodeJson.REWARD).forEach(metric -> rewards.put(metric, SampleLine.mean(lines, metric)));
        for (String name : environment.rewardNames()) {
            rewards.put(
                    EpisodeJson.REWARD + "/" + name,
                    SampleMean.of(lines.stream()
                            .map(line ->
                                    line.path(EpisodeJson.REWARDS).path(name).doubleValue())
                            .toList()));
        }
        Map<String, Double> metrics = new LinkedHashMap<>();
        Map<String, Boolean> higherIsBetter = new LinkedHashMap<>();
        rewards.forEach((metric, mean) -> {
            metrics.put(metric, mean.mean());
            metrics.put(metric + "_stderr", mean.standardError());
            higherIsBetter.put(metric, true);
        });
        for (String metric :
                List.of(ChatAnswers.CUT_OFF, EpisodeJson.TURNS, EpisodeJson.TOOL_CALLS, EpisodeJson.TOOL_ERRORS)) {
            metrics.put(metric, SampleLine.mean(lines, metric).mean());
            higherIsBetter.put(metric, false);
        }
        return new TaskScore(
                name(),
                name(),
                metrics,
                higherIsBetter,
                lines.size(),
                data.rows().size(),
                0);
    }

    @Override
    public Optional<String> note(List<ObjectNode> lines) {
        return data.notes().isEmpty() ? Optional.empty() : Optional.of(String.join("\n", data.notes()));
    }

    @Override
    public ObjectNode settings() {
        ObjectNode settings = JsonNodeFactory.instance.objectNode();
        settings.put("task", name()).put("output_type", "generate_until").put("num_fewshot", 0);
        environment.settings().forEach(settings::put);
        return settings;
    }

    @Override
    public void close() {
        runner.close();
    }
}
