package org.steelworks.eval.run;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.time.Clock;
import java.time.ZoneId;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.steelworks.core.digest.CanonicalJson;
import org.steelworks.eval.result.ResultFiles;
import org.steelworks.eval.result.ResultsJson;
import org.steelworks.eval.result.ResultsWriter;
import org.steelworks.eval.sandbox.PythonSandbox;
import org.steelworks.eval.score.ScoreReport;
import org.steelworks.eval.score.TaskScore;
import org.steelworks.eval.source.InvalidTaskData;
import org.steelworks.eval.task.ChoiceBenchmark;
import org.steelworks.eval.task.EvalTask;
import org.steelworks.eval.task.Style;
import org.steelworks.eval.task.answer.ChoiceItem;

/**
 * Rescores the saved answers of an evaluation with the current grading rules, without loading a model. Writes new files
 * next to the old ones and keeps both.
 */
public final class RescoreRun {
    private static final String CHAIN_OF_THOUGHT_SUFFIX = "_reasoned";

    private final ResultFiles files;
    private final Path resultsFile;
    private final JsonNode previousResults;

    private RescoreRun(ResultFiles files) throws IOException {
        this.files = files;
        this.resultsFile = files.results();
        this.previousResults = files.read();
    }

    /**
     * Rescores the newest evaluation in a folder.
     *
     * @param folder a model's results folder, or the parent of exactly one such folder
     * @throws IOException if there are no results, or none with generated answers
     */
    public static ScoreReport run(Path folder) throws IOException {
        return run(folder, Clock.system(ZoneId.systemDefault()));
    }

    static ScoreReport run(Path folder, Clock clock) throws IOException {
        return new RescoreRun(ResultFiles.newest(folder)).score(clock);
    }

    private ScoreReport score(Clock clock) throws IOException {
        long startMillis = clock.millis();
        Map<String, List<ObjectNode>> samples = new LinkedHashMap<>();
        Map<String, ObjectNode> settings = new LinkedHashMap<>();
        List<TaskScore> scores = new ArrayList<>();
        Map<TaskScore, BenchmarkSubject> subjectByScore = new LinkedHashMap<>();
        List<String> notes = new ArrayList<>();
        for (Map.Entry<String, JsonNode> task : previousResults.path("configs").properties()) {
            String name = task.getKey();
            Optional<BenchmarkSubject> benchmarkSubject =
                    benchmarkSubject(name, task.getValue().path("split").asText());
            if (benchmarkSubject.isEmpty() && !name.equals(Gsm8kRun.NAME) && !name.equals(HumanEvalRun.NAME)) {
                notes.add(name + " is skipped: "
                        + (name.equals(EvalTask.EXAMPLES.key())
                                ? "its reward needs the rows of the data, so evaluate it again"
                                : "it has no generated answers to rescore"));
                continue;
            }
            List<ObjectNode> sampleRecords = sampleRecords(name);
            grade(name, benchmarkSubject, sampleRecords);
            TaskScore score = ChatAnswers.score(
                    name,
                    benchmarkSubject.map(subject -> "- " + subject.subject()).orElse(name),
                    sampleRecords,
                    previousResults
                            .path("n-samples")
                            .path(name)
                            .path("original")
                            .asLong(),
                    previousResults.path("n-shot").path(name).asInt());
            samples.put(name, sampleRecords);
            settings.put(name, task.getValue().deepCopy());
            scores.add(score);
            benchmarkSubject.ifPresent(subject -> subjectByScore.put(score, subject));
        }
        if (scores.isEmpty()) {
            throw new InvalidTaskData(resultsFile
                    + ": holds no task with generated answers, so there is nothing to rescore; steel eval generates"
                    + " answers with --tasks ceval,mmlu,gsm8k,humaneval or --chat");
        }
        return publish(clock, startMillis, samples, settings, scores, BenchmarkGroups.of(subjectByScore), notes);
    }

    private ScoreReport publish(
            Clock clock,
            long startMillis,
            Map<String, List<ObjectNode>> samples,
            Map<String, ObjectNode> settings,
            List<TaskScore> scores,
            List<TaskScore.Group> groups,
            List<String> notes)
            throws IOException {
        ResultsWriter writer = ResultsWriter.forExistingFolder(resultsFile.getParent(), clock);
        List<Path> sampleFiles = new ArrayList<>();
        for (Map.Entry<String, List<ObjectNode>> task : samples.entrySet()) {
            sampleFiles.add(writer.writeSamples(task.getKey(), task.getValue()));
        }
        double seconds = (clock.millis() - startMillis) / 1000.0;
        String model = previousResults.path("model_name").asText();
        ObjectNode json = new ResultsJson(model, Map.of(), startMillis, seconds).toJson(scores, groups, settings);
        json.set("config", previousResults.path("config"));
        if (previousResults.has("trust")) {
            json.set("trust", previousResults.get("trust"));
        }
        json.put("rescored_from", resultsFile.getFileName().toString());
        return new ScoreReport(model, scores, groups, writer.writeResults(json), sampleFiles, 0, notes, seconds);
    }

    /** Parses the benchmark and subject from a task name. */
    private static Optional<BenchmarkSubject> benchmarkSubject(String task, String split) {
        for (ChoiceBenchmark benchmark : ChoiceBenchmark.values()) {
            String chat = benchmark.key() + "_chat";
            String suffix = split.equals(benchmark.split()) ? "" : "_" + split;
            for (String group : List.of(
                    chat + CHAIN_OF_THOUGHT_SUFFIX + suffix, chat + CHAIN_OF_THOUGHT_SUFFIX, chat + suffix, chat)) {
                if (task.startsWith(group + "_")) {
                    return Optional.of(new BenchmarkSubject(
                            benchmark, Style.ORIGINAL, group, split, task.substring(group.length() + 1)));
                }
            }
        }
        return Optional.empty();
    }

    private List<ObjectNode> sampleRecords(String task) throws IOException {
        Path file = files.samples(task);
        if (!Files.isRegularFile(file)) {
            throw new NoSuchFileException(
                    file + ": is missing, and " + resultsFile.getFileName() + " names its task; both files are needed");
        }
        List<ObjectNode> sampleRecords = new ArrayList<>();
        for (String line : Files.readAllLines(file)) {
            String where = file + ", line " + (sampleRecords.size() + 1);
            if (!(CanonicalJson.read(line, where) instanceof ObjectNode sample)
                    || !sample.path("resps").path(0).path(0).isTextual()) {
                throw new InvalidTaskData(where + ": holds no answer; this file was not written by steel eval");
            }
            sampleRecords.add(sample);
        }
        return sampleRecords;
    }

    private static void grade(String task, Optional<BenchmarkSubject> benchmarkSubject, List<ObjectNode> sampleRecords)
            throws IOException {
        if (task.equals(HumanEvalRun.NAME)) {
            HumanEvalRun.grade(sampleRecords, PythonSandbox.open());
            return;
        }
        for (ObjectNode line : sampleRecords) {
            if (benchmarkSubject.isPresent()) {
                BenchmarkSubject subject = benchmarkSubject.get();
                JsonNode doc = line.path("doc");
                List<String> options = ChoiceItem.LETTERS.stream()
                        .map(letter -> doc.path(letter).asText())
                        .toList();
                int correctIndex = ChoiceItem.LETTERS.indexOf(doc.path("Answer").asText());
                ChoiceItem item = new ChoiceItem(task, doc.path("Question").asText(), options, correctIndex);
                ChatChoiceRun.grade(
                        line, item, subject.benchmark(), subject.group().contains(CHAIN_OF_THOUGHT_SUFFIX));
            } else {
                Gsm8kRun.grade(line);
            }
        }
    }
}
