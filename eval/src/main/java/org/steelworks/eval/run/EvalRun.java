package org.steelworks.eval.run;

import com.fasterxml.jackson.databind.node.ObjectNode;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.time.Clock;
import java.time.ZoneId;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collection;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.function.BooleanSupplier;
import org.steelworks.core.digest.Sha256;
import org.steelworks.core.recipe.ModelConfigReader;
import org.steelworks.core.spec.Thinking;
import org.steelworks.core.spec.TrainSpec;
import org.steelworks.data.read.input.SkippedFiles;
import org.steelworks.eval.episode.EpisodeEnvironment;
import org.steelworks.eval.inference.GenerationQueue;
import org.steelworks.eval.inference.LanguageModel;
import org.steelworks.eval.inference.ModelChoice;
import org.steelworks.eval.inference.ModelDevice;
import org.steelworks.eval.inference.ModelFolder;
import org.steelworks.eval.journal.SampleJournal;
import org.steelworks.eval.result.ResultsJson;
import org.steelworks.eval.result.ResultsWriter;
import org.steelworks.eval.score.ScoreReport;
import org.steelworks.eval.score.TaskScore;
import org.steelworks.eval.source.ChoiceDataset;
import org.steelworks.eval.source.ClozeFiles;
import org.steelworks.eval.source.CustomExamples;
import org.steelworks.eval.source.InvalidTaskData;
import org.steelworks.eval.source.PromptsFile;
import org.steelworks.eval.source.TextDocuments;
import org.steelworks.eval.task.ChoiceBenchmark;
import org.steelworks.eval.task.ClozeBenchmark;
import org.steelworks.eval.task.EvalTask;
import org.steelworks.eval.task.LetterTask;
import org.steelworks.eval.task.reward.ExampleReward;

/**
 * Runs an evaluation. All data is read and validated before the first sample. Every sample is journaled, so a stopped
 * evaluation resumes where it stopped and produces the same scores. Run only one evaluation at a time per results
 * folder.
 */
public final class EvalRun {
    /**
     * The generation batch size for libtorch on a CPU. A larger batch would change floating-point rounding, so answers
     * would differ from stored evaluations.
     */
    private static final int TORCH_CPU_BATCH_SIZE = 1;

    /** Adds what the caller knows about a model to its results, before they are written. */
    @FunctionalInterface
    public interface Annotator {
        void annotate(Path model, ObjectNode results, List<String> notes) throws IOException;
    }

    private static final Annotator NO_ANNOTATIONS = (model, results, notes) -> {};

    private final EvalSpec spec;
    private final EvalListener listener;
    private final BooleanSupplier cancelled;
    private final Clock clock;
    private final SkippedFiles skipped = new SkippedFiles();
    private final Map<Path, EvalTask> clozeFiles = new HashMap<>();

    private EvalRun(EvalSpec spec, EvalListener listener, BooleanSupplier cancelled, Clock clock) {
        this.spec = spec;
        this.listener = listener;
        this.cancelled = cancelled;
        this.clock = clock;
    }

    /** Runs an evaluation to completion on the calling thread. */
    public static ScoreReport run(EvalSpec spec, EvalListener listener) throws IOException {
        return run(spec, listener, () -> false);
    }

    /** Runs an evaluation to completion, with additions to its results. */
    public static ScoreReport runAnnotated(EvalSpec spec, EvalListener listener, Annotator annotator)
            throws IOException {
        Clock clock = Clock.system(ZoneId.systemDefault());
        return of(spec, listener, () -> false, clock).evaluate(spec.device(), clock.millis(), annotator);
    }

    /**
     * Runs a cancellable evaluation on the calling thread.
     *
     * @param cancelled polled between samples and tokens
     * @throws EvalStopped if it was cancelled
     * @throws IOException if the model or data is unusable. The message gives the cause.
     */
    public static ScoreReport run(EvalSpec spec, EvalListener listener, BooleanSupplier cancelled) throws IOException {
        return run(spec, listener, cancelled, Clock.system(ZoneId.systemDefault()));
    }

    /**
     * Loads the model and data, and lets {@code work} compute and journal individual samples. Call {@link #finish}
     * afterwards with the same settings and folder to write the results.
     */
    public static void open(EvalSpec spec, OpenEvaluation.Work work) throws IOException {
        EvalRun run = of(spec, (task, done, total) -> {}, () -> false, Clock.system(ZoneId.systemDefault()));
        run.withModel(spec.device(), (model, tasks) -> {
            try (GenerationQueue queue = model.newQueue(TORCH_CPU_BATCH_SIZE, () -> false)) {
                work.run(new OpenEvaluation(run.cacheKey(model), model, tasks, queue));
            }
            return null;
        });
    }

    /**
     * Writes the results from an evaluation's journal and computes any missing samples. Runs on the CPU, because the
     * control node that calls it may have no GPU.
     *
     * @param startMillis the evaluation's start time in epoch milliseconds
     */
    public static ScoreReport finish(EvalSpec spec, long startMillis, Annotator annotator) throws IOException {
        return of(spec, (task, done, total) -> {}, () -> false, Clock.system(ZoneId.systemDefault()))
                .evaluate(spec.device().onHost(), startMillis, annotator);
    }

    static ScoreReport run(EvalSpec spec, EvalListener listener, BooleanSupplier cancelled, Clock clock)
            throws IOException {
        return of(spec, listener, cancelled, clock).evaluate(spec.device(), clock.millis(), NO_ANNOTATIONS);
    }

    private static EvalRun of(EvalSpec spec, EvalListener listener, BooleanSupplier cancelled, Clock clock)
            throws IOException {
        boolean isCustomFile =
                Files.isRegularFile(spec.data()) && spec.tasks().stream().allMatch(EvalTask::readsCustomFiles);
        if (!Files.isDirectory(spec.data()) && !isCustomFile) {
            throw new NoSuchFileException(
                    spec.data() + ": there is no such folder; specify the folder of the evaluation's data with --data");
        }
        EvalSpec resolved = spec.promptMappers() == null ? spec.withPromptMappers(mappersOfData(spec)) : spec;
        return new EvalRun(resolved, listener, cancelled, clock);
    }

    private static List<String> mappersOfData(EvalSpec spec) throws IOException {
        return spec.tasks().contains(EvalTask.CMMLU) ? PromptsFile.mappers(spec.data(EvalTask.CMMLU)) : List.of();
    }

    private ScoreReport evaluate(ModelDevice device, long startMillis, Annotator annotator) throws IOException {
        return withModel(device, (model, runs) -> {
            try (SampleJournal journal = SampleJournal.open(spec.out(), cacheKey(model));
                    GenerationQueue queue = model.newQueue(TORCH_CPU_BATCH_SIZE, cancelled)) {
                Map<TaskRun, List<ObjectNode>> samples =
                        new SampleCollector(runs, journal, listener, cancelled).collect(queue);
                spec.promptOptions().reward().finish();
                ScoreReport report = writeResults(model, samples, journal.initialSize(), startMillis, annotator);
                journal.remove();
                return report;
            }
        });
    }

    /** An action that runs while the model and data are loaded. */
    private interface Work<T> {
        T run(LanguageModel model, List<TaskRun> runs) throws IOException;
    }

    private <T> T withModel(ModelDevice device, Work<T> work) throws IOException {
        PromptMappers mappers = PromptMappers.of(spec.promptMappers());
        List<TaskRunFactory> factories = new ArrayList<>();
        for (EvalTask task : spec.tasks()) {
            factories.add(read(task, mappers));
        }
        List<TaskRun> runs = new ArrayList<>();
        ModelChoice choice = new ModelChoice(
                spec.model(),
                spec.tokenizer(),
                spec.base(),
                spec.promptOptions().thinking());
        try (LanguageModel model = LanguageModel.load(choice, device)) {
            for (TaskRunFactory factory : factories) {
                runs.addAll(factory.open(model));
            }
            return work.run(model, runs);
        } finally {
            runs.forEach(TaskRun::close);
        }
    }

    /** Creates a task's runs once the model is loaded. */
    private interface TaskRunFactory {
        List<TaskRun> open(LanguageModel model) throws IOException;
    }

    /** Reads the data that needs no model, so that data errors are reported before the model is loaded. */
    private TaskRunFactory read(EvalTask task, PromptMappers mappers) throws IOException {
        Path data = spec.data(task);
        return switch (task) {
            case CMMLU, CEVAL, MMLU -> {
                ChoiceBenchmark benchmark = ChoiceBenchmark.of(task).orElseThrow();
                ChoiceDataset dataset = ChoiceDataset.read(
                        data, benchmark, spec.promptOptions().requirements(benchmark, spec.fewShot()), skipped);
                yield model -> openSubjects(dataset, model, mappers);
            }
            case GSM8K -> model -> List.of(Gsm8kRun.open(data, model, spec, mappers, skipped));
            case HUMANEVAL -> model -> List.of(HumanEvalRun.open(data, model, spec, mappers, skipped));
            case PERPLEXITY -> model -> List.of(PerplexityRun.open(data, model, spec));
            case HELLASWAG, ARC_EASY, ARC_CHALLENGE, PIQA, WINOGRANDE, OPENBOOKQA -> {
                ClozeBenchmark benchmark = ClozeBenchmark.of(task).orElseThrow();
                ClozeFiles files =
                        ClozeFiles.read(benchmark, data, spec.promptOptions().split(), spec.fewShot(), skipped);
                EvalTask other = clozeFiles.put(files.file(), task);
                if (other != null) {
                    throw new InvalidTaskData(files.file() + ": would be read for both " + other.key() + " and "
                            + task.key() + "; put each data set into a folder named after its task");
                }
                yield model -> List.of(new ClozeRun(benchmark, files, model, spec, mappers));
            }
            case BITS_PER_BYTE -> {
                TextDocuments documents = TextDocuments.read(customDataPath(task), spec.limit(), skipped);
                yield model -> List.of(new BitsPerByteRun(documents, model));
            }
            case EXAMPLES -> {
                ExampleReward reward = spec.promptOptions().reward();
                ExampleOptions options = spec.promptOptions().examples();
                if (options.environment() != null) {
                    EpisodeEnvironment.Rows rows =
                            EpisodesRun.read(options.environment(), customDataPath(task), options.columns(), skipped);
                    yield model -> List.of(new EpisodesRun(options.environment(), rows, spec.limit(), model));
                }
                CustomExamples examples =
                        CustomExamples.read(customDataPath(task), options.columns(), reward, spec.limit(), skipped);
                yield model -> List.of(new ExamplesRun(examples, model, reward, options, mappers));
            }
        };
    }

    /**
     * Returns the data path of a task that accepts arbitrary files. If benchmarks are evaluated too, the task needs its
     * own subfolder, or it would also read their files.
     */
    private Path customDataPath(EvalTask task) throws NoSuchFileException {
        Path data = spec.data(task);
        if (data.equals(spec.data()) && !spec.tasks().stream().allMatch(EvalTask::readsCustomFiles)) {
            throw new NoSuchFileException(data.resolve(task.key()) + ": there is no such folder; put the files of "
                    + task.key() + " there, or evaluate that task separately");
        }
        return data;
    }

    private List<TaskRun> openSubjects(ChoiceDataset dataset, LanguageModel model, PromptMappers mappers)
            throws IOException {
        Optional<LetterTask> letterTask = spec.promptOptions().letterTask(dataset.benchmark());
        List<TaskRun> runs = new ArrayList<>();
        for (String subject : dataset.subjects().keySet()) {
            runs.add(
                    letterTask.isPresent()
                            ? LetterChoiceRun.open(letterTask.get(), dataset, subject, model, spec.limit(), mappers)
                            : ChatChoiceRun.open(dataset, subject, model, spec, mappers));
        }
        return runs;
    }

    /** Hashes everything that a sample's result depends on, except its prompt. */
    private String cacheKey(LanguageModel model) throws IOException {
        String key = String.join(
                "\n",
                model.digest().hex(),
                ModelConfigReader.write(model.spec()).toString(),
                // The journals of earlier releases have this digest in their names.
                model.hasTokenizer() ? model.tokenizer().earlierDigest() : "",
                spec.device().identity(model.spec()));
        if (model.hasTokenizer() && model.tokenizer().promptPrefix().length > 0) {
            // the tokenizer's digest does not cover these tokens
            key += Arrays.toString(model.tokenizer().promptPrefix());
        }
        if (spec.promptOptions().thinking() != Thinking.AUTO) {
            key += "\nthinking " + spec.promptOptions().thinking().key();
        }
        if (model.hasTokenizer()) {
            // Earlier releases kept an end token that is not special in the answers of their journals.
            int[] stops = model.conventions().chatStops(model.tokenizer()).stream()
                    .mapToInt(Integer::intValue)
                    .toArray();
            String text = model.tokenizer().decode(stops, true);
            key += text.isEmpty() ? "" : "\nends " + text;
        }
        return Sha256.of(key).substring(0, 16);
    }

    private ScoreReport writeResults(
            LanguageModel model,
            Map<TaskRun, List<ObjectNode>> samples,
            long resumedSamples,
            long startMillis,
            Annotator annotator)
            throws IOException {
        List<TaskScore> scores = new ArrayList<>();
        Map<String, ObjectNode> settings = new LinkedHashMap<>();
        Map<TaskScore, BenchmarkSubject> benchmarkSubjects = new LinkedHashMap<>();
        TruncationCounts truncation = TruncationCounts.NONE;
        for (Map.Entry<TaskRun, List<ObjectNode>> task : samples.entrySet()) {
            TaskScore score = task.getKey().score(task.getValue());
            scores.add(score);
            ObjectNode taskSettings = task.getKey().settings();
            TruncationCounts taskTruncation = TruncationCounts.of(task.getValue());
            taskTruncation.addTo(taskSettings);
            truncation = truncation.plus(taskTruncation);
            settings.put(score.name(), taskSettings);
            task.getKey()
                    .benchmarkSubject()
                    .ifPresent(benchmarkSubject -> benchmarkSubjects.put(score, benchmarkSubject));
        }
        List<TaskScore.Group> groups = BenchmarkGroups.of(benchmarkSubjects);
        String name = ModelFolder.nameOf(spec.model(), spec.model().toString());
        ResultsWriter writer = ResultsWriter.of(spec.out(), name, clock);
        List<Path> files = new ArrayList<>();
        for (Map.Entry<TaskRun, List<ObjectNode>> task : samples.entrySet()) {
            files.add(writer.writeSamples(task.getKey().name(), task.getValue()));
        }
        List<String> notes = notes(model, benchmarkSubjects.values());
        notes.addAll(skipped.summarize());
        truncation.note().ifPresent(notes::add);
        samples.forEach((run, lines) -> run.note(lines).ifPresent(notes::add));
        for (Map.Entry<String, ObjectNode> answers : Submission.of(samples).entrySet()) {
            notes.add("the correct answers of " + answers.getKey() + " are not public, so it has no score here; submit "
                    + writer.writeSubmission(answers.getKey(), answers.getValue()));
        }
        double seconds = (clock.millis() - startMillis) / 1000.0;
        ObjectNode json =
                new ResultsJson(name, arguments(model), startMillis, seconds).toJson(scores, groups, settings);
        annotator.annotate(Path.of(model.name()), json, notes);
        Path results = writer.writeResults(json);
        return new ScoreReport(model.name(), scores, groups, results, files, resumedSamples, notes, seconds);
    }

    private List<String> notes(LanguageModel model, Collection<BenchmarkSubject> benchmarkSubjects) {
        List<String> notes = new ArrayList<>(model.notes());
        if (!spec.promptMappers().isEmpty()) {
            notes.add("prompts are processed by the cleaning operators " + String.join(", ", spec.promptMappers()));
        }
        for (BenchmarkSubject benchmarkSubject : benchmarkSubjects) {
            if (benchmarkSubject
                    .benchmark()
                    .categoriesOf(benchmarkSubject.subject())
                    .isEmpty()) {
                notes.add(benchmarkSubject.subject() + " is not a subject of "
                        + benchmarkSubject.benchmark().key().toUpperCase(Locale.ROOT)
                        + (spec.promptOptions()
                                        .letterTask(benchmarkSubject.benchmark())
                                        .isPresent()
                                ? ": prompts call it '"
                                        + benchmarkSubject.benchmark().nameOf(benchmarkSubject.subject()) + "', and its"
                                : ": its")
                        + " score counts for " + benchmarkSubject.group() + ", but not for any category");
            }
        }
        return notes;
    }

    private Map<String, String> arguments(LanguageModel model) throws IOException {
        Map<String, String> arguments = new LinkedHashMap<>();
        arguments.put("pretrained", model.name());
        arguments.put("weights_digest", model.digest().hex());
        arguments.put(
                "tokenizer_digest", model.hasTokenizer() ? model.tokenizer().digest() : "");
        arguments.put("dtype", spec.device().precision() == TrainSpec.Precision.FP32 ? "float32" : "bfloat16");
        arguments.put("device", spec.device().placement().device());
        arguments.put("threads", Integer.toString(spec.device().threads()));
        arguments.put("limit", spec.limit() == EvalSpec.ALL ? "" : Long.toString(spec.limit()));
        arguments.put("prompt_mappers", String.join(",", spec.promptMappers()));
        if (spec.promptOptions().thinking() != Thinking.AUTO) {
            arguments.put("thinking", spec.promptOptions().thinking().key());
        }
        if (spec.promptOptions().examples().classes()) {
            arguments.put("classes", "true");
        }
        return arguments;
    }
}
