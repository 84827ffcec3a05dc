package org.steelworks.ops.run.finetune;

import static org.steelworks.core.json.Mappers.JSON;

import com.fasterxml.jackson.annotation.JsonInclude;
import com.fasterxml.jackson.core.JsonProcessingException;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Stream;
import org.steelworks.checkpoint.store.AtomicPublish;
import org.steelworks.checkpoint.store.DirectoryStore;
import org.steelworks.core.generation.Arithmetic;
import org.steelworks.core.hub.HubName;
import org.steelworks.core.hub.StepName;
import org.steelworks.core.io.Disk;
import org.steelworks.core.recipe.RunInputCopies;
import org.steelworks.core.spec.DataSpec;
import org.steelworks.core.spec.DataSpec.ShardSource;
import org.steelworks.core.spec.ExamplesSpec;
import org.steelworks.core.spec.ObjectiveSpec;
import org.steelworks.core.spec.RunSpec;
import org.steelworks.core.spec.TrainSpec;
import org.steelworks.data.finetune.example.ExampleCounts;
import org.steelworks.data.finetune.example.ExampleRows;
import org.steelworks.data.finetune.example.RowsProgress;
import org.steelworks.data.finetune.example.RowsReport;
import org.steelworks.data.finetune.example.RowsRequest;
import org.steelworks.data.finetune.row.ReportLine;
import org.steelworks.eval.inference.ModelConventions;
import org.steelworks.ops.run.data.SourceEpochs;
import org.steelworks.ops.run.identity.InputRecord;
import org.steelworks.ops.run.identity.StoredTeacher;
import org.steelworks.ops.run.recipe.FirstArithmetic;
import org.steelworks.ops.run.recipe.SettingsRule;
import org.steelworks.ops.run.recipe.StartingModel;
import org.steelworks.ops.run.start.RunTokenizer;
import org.steelworks.text.tokens.Tokenizer;

/**
 * Prepares a run before its first step. Fine-tuning examples are tokenized once into shards in the run folder, so that
 * they are read like pretraining data. A pretraining run only gets a copy of its initial weights. Blocks on disk I/O.
 */
public final class TuningRun {
    /** The run's subfolder for the tokenized rows. */
    public static final String FOLDER = "examples";

    /** The run's subfolder that holds the state of {@code dpo.reference: RUN@STEP} until the rows are written. */
    public static final String REFERENCE_STEP = "reference.step";

    private static final String FILE = "rows.json";

    /**
     * The contents of {@code rows.json}, with the paths as they were during preparation.
     *
     * @param arithmetic the arithmetic version of the stored reference scores and the first chapter; null in folders of
     *     earlier releases
     * @param listedEnds additional tokens that end a GRPO completion; a run stored without them resumes without them
     * @param stopIds the tokens that end an answer which the student of a teacher samples
     * @param answerEnds the result of {@link StudentEnds#of}; a run stored without them learns its teacher's end tokens
     * @param sendsIds whether a reward program gets ids and conversations; a run stored without it resumes without them
     */
    private record Preparation(
            String start,
            String tokenizer,
            RowsReport rows,
            Arithmetic arithmetic,
            @JsonInclude(JsonInclude.Include.NON_EMPTY) List<Integer> listedEnds,
            @JsonInclude(JsonInclude.Include.NON_EMPTY) List<Integer> stopIds,
            @JsonInclude(JsonInclude.Include.NON_EMPTY) List<Integer> answerEnds,
            @JsonInclude(JsonInclude.Include.NON_DEFAULT) boolean sendsIds) {
        Preparation {
            answerEnds = answerEnds == null ? List.of() : answerEnds;
            stopIds = stopIds == null ? List.of() : stopIds;
            listedEnds = listedEnds == null ? List.of() : listedEnds;
        }
    }

    private TuningRun() {}

    /**
     * Tokenizes the examples if necessary, and returns the spec that trains on the resulting shards.
     *
     * @param dir the run folder
     * @throws IOException if an example, file or model is unusable; the message names it and a remedy
     */
    public static RunSpec.Training prepare(RunSpec.Training spec, Path dir) throws IOException {
        return prepare(spec, dir, Arithmetic.NEWEST, RowsProgress.NONE, null);
    }

    /**
     * Prepares the run and reports the encoding progress.
     *
     * @param newest the newest version of the release that accepted the run
     * @param referenceScores the scores requested by an earlier {@link ReferencePass.ScoresMissing}, or null
     */
    public static RunSpec.Training prepare(
            RunSpec.Training spec,
            Path dir,
            Arithmetic newest,
            RowsProgress progress,
            ReferencePass.Scored referenceScores)
            throws IOException {

        if (!spec.kind().isFineTuning()) {
            InitialWeights.copyWeights(spec.model(), dir);
            FirstArithmetic.record(spec, dir, newest);
        } else if (!isPrepared(dir)) {
            ReencodingGuard.guard(
                    spec, dir, () -> encodeRows(spec, dir, dir.resolve(FOLDER), newest, progress, referenceScores));
        }
        InitialWeights.addMissingCopy(read(spec, dir), dir);
        return read(spec, dir);
    }

    /** Returns the spec of a run that is already prepared. */
    public static RunSpec.Training read(RunSpec.Training spec, Path dir) throws IOException {
        return StoredTeacher.applyTo(
                spec.kind().isFineTuning()
                        ? withRows(spec, dir.resolve(FOLDER), preparation(dir))
                        : InitialWeights.asPrepared(spec, dir),
                dir);
    }

    /**
     * The arithmetic version of a prepared run's first chapter. The fingerprint includes it too, but is stored only
     * with a checkpoint.
     */
    public static Arithmetic firstArithmetic(RunSpec.Training spec, Path dir) throws IOException {
        return spec.kind().isFineTuning()
                ? Objects.requireNonNullElse(preparation(dir).arithmetic(), Arithmetic.V1)
                : FirstArithmetic.read(dir);
    }

    private static Preparation preparation(Path dir) throws IOException {
        Path file = dir.resolve(FOLDER).resolve(FILE);
        try {
            return JSON.readValue(Files.readAllBytes(file), Preparation.class);
        } catch (JsonProcessingException e) {
            throw new IOException(
                    file + " cannot be read (" + e.getOriginalMessage()
                            + "): the run's examples are gone; copy the file"
                            + " back, or start the run in another folder",
                    e);
        }
    }

    /** Updates rows copied from another run to refer to this run's initial weights and tokenizer. */
    public static void rebindCopiedRows(Path dir) throws IOException {
        Preparation preparation = preparation(dir);
        write(
                dir,
                new Preparation(
                        RunInputCopies.initialWeights(dir).map(Path::toString).orElse(preparation.start()),
                        dir.resolve(RunTokenizer.FOLDER).toString(),
                        preparation.rows(),
                        preparation.arithmetic(),
                        preparation.listedEnds(),
                        preparation.stopIds(),
                        preparation.answerEnds(),
                        preparation.sendsIds()));
    }

    private static void write(Path dir, Preparation preparation) throws IOException {
        new AtomicPublish(new DirectoryStore(dir))
                .file(FOLDER, FILE, JSON.writerWithDefaultPrettyPrinter().writeValueAsBytes(preparation));
    }

    /** Whether the run's examples have been tokenized. */
    public static boolean isPrepared(Path dir) {
        return Files.isRegularFile(dir.resolve(FOLDER).resolve(FILE));
    }

    /** Returns the sample count of each training set of a prepared run. */
    public static List<Long> sampleCounts(Path dir) throws IOException {
        return preparation(dir).rows().train().stream()
                .map(RowsReport.RowSet::samples)
                .toList();
    }

    /** Returns the number of a prepared fine-tuning run's examples that have no answer. */
    public static long barePrompts(Path dir) throws IOException {
        return preparation(dir).rows().examples().barePrompts();
    }

    /** Returns the number of epochs that a prepared run trains on each source file. */
    public static SourceEpochs passes(RunSpec.Training spec, Path dir) throws IOException {
        return TuningPasses.of(spec, sampleCounts(dir));
    }

    /**
     * Summarizes a prepared run's examples: a line of counts, then lines about files and fields. Empty unless the run
     * is fine-tuning.
     */
    public static List<ReportLine> examples(RunSpec.Training spec, Path dir) throws IOException {
        if (!spec.kind().isFineTuning()) {
            return List.of();
        }
        ExampleCounts counts = preparation(dir).rows().examples();
        SourceEpochs passes = passes(spec, dir);
        List<ReportLine> report = new ArrayList<>(List.of(ReportLine.note(String.join("; ", counts.lines()))));
        counts.invalidRowsWarning().ifPresent(report::add);
        Stream.concat(warmupWarning(spec).stream(), UntrainedEos.warning(spec, dir).stream())
                .forEach(warning -> report.add(ReportLine.warning(warning.text())));
        report.addAll(counts.input().report());
        passes.lines().forEach(line -> report.add(ReportLine.note(line)));
        report.addAll(passes.warnings());
        return report;
    }

    /**
     * Warns if packing or dropped examples made the run shorter than its warm-up, which the raw row count did not show.
     */
    private static Optional<SettingsRule.Warning> warmupWarning(RunSpec.Training spec) throws IOException {
        Optional<SettingsRule.Warning> warning =
                SettingsRule.warmup(spec.train(), spec.train().steps());
        if (warning.isEmpty()
                || ExampleCount.stepsBelow(spec, spec.train().schedule().warmupSteps())
                        .isPresent()) {
            return Optional.empty();
        }
        return warning;
    }

    private static void encodeRows(
            RunSpec.Training spec,
            Path dir,
            Path folder,
            Arithmetic newest,
            RowsProgress progress,
            ReferencePass.Scored referenceScores)
            throws IOException {
        DirectoryStore store = new DirectoryStore(dir);
        store.delete(FOLDER);
        store.makeFolder(FOLDER);
        InputRecord.of(spec, referenceModel(spec, dir)).write(dir);
        StartingModel model = StartingModel.of(spec.model());
        Path tokenizer = model.tokenizer();
        RunTokenizer.ensureCopied(tokenizer, dir);
        RowsRequest request = TuningExamples.request(spec, model);
        ExampleRows.checkTemplate(request);
        List<String> classes = TuningExamples.classes(spec);
        ModelConventions conventions;
        Set<Integer> ends;
        try (Tokenizer opened = Tokenizer.open(tokenizer)) {
            conventions = model.conventions()
                    .recordFineTuning(request.template(), classes, spec.traits().hasEnvironment(), opened, dir);
            ends = RolloutEnds.of(conventions, opened);
        }
        // A fork may begin to sample, so every student records its end tokens.
        List<Integer> stopIds = spec.traits().hasTeacher() ? List.copyOf(new TreeSet<>(ends)) : List.of();
        Path initialWeights = InitialWeights.weights(model, dir, spec.kind().hasRewards() ? conventions : null);
        RowsReport rows;
        if (spec.traits().precomputesReference()) {
            rows = new ReferencePass(
                            dir,
                            (out, scorer) ->
                                    ExampleRows.write(request, spec.data().order(), out, scorer, progress))
                    .write(
                            ReferenceScorer.Settings.of(spec, dir, newest),
                            referenceModel(spec, dir).orElse(initialWeights),
                            referenceScores,
                            folder);
        } else {
            // Store zeros as reference scores. A run that needs a reference model evaluates it in each step.
            rows = ExampleRows.write(
                    request, spec.data().order(), folder, (tokens, count) -> new double[count], progress);
        }
        if (rows.examples().input().hasTools()) {
            try (Tokenizer opened = Tokenizer.open(tokenizer)) {
                model.conventions().recordFineTuning(request.template(), classes, true, opened, dir);
            }
        }
        List<Integer> extraEosIds = spec.kind().hasRewards() ? RolloutEnds.toList(ends, initialWeights) : List.of();
        write(
                dir,
                new Preparation(
                        initialWeights.toString(),
                        tokenizer.toString(),
                        rows,
                        newest.forNewRun(spec),
                        extraEosIds,
                        stopIds,
                        spec.traits().hasTeacher()
                                ? StudentEnds.of(spec.withInit(initialWeights.toString()), conventions)
                                : List.of(),
                        spec.kind().hasRewards()));
        Disk.delete(dir.resolve(REFERENCE_STEP));
        Disk.delete(dir.resolve(ReferencePass.FOLDER));
    }

    /** The folder of {@code dpo.reference}, if the recipe names one. */
    private static Optional<Path> referenceModel(RunSpec.Training spec, Path dir) {
        return Optional.of(
                        spec.traits().precomputesReference() ? spec.objective().namedReference() : "")
                .filter(reference -> !reference.isEmpty())
                .map(Path::of)
                .map(reference -> StepName.of(reference).isPresent() ? dir.resolve(REFERENCE_STEP) : reference);
    }

    /** Makes the next attempt encode the examples and copy the initial weights and the teacher again. */
    public static void discard(RunSpec.Training spec, Path dir) throws IOException {
        if (isPrepared(dir)) {
            Disk.deleteDurably(dir.resolve(FOLDER).resolve(FILE));
        }
        String init = spec.model().init();
        if (init == null || !Path.of(init).startsWith(dir.resolve(RunInputCopies.INITIAL_MODEL_FOLDER))) {
            InitialWeights.deleteCopy(dir);
        }
        Path teacher = RunInputCopies.teacherFolder(dir, 1);
        if (spec.teacherPath().filter(path -> Path.of(path).startsWith(teacher)).isEmpty()) {
            Disk.delete(teacher);
        }
    }

    private static RunSpec.Training withProgramInput(RunSpec.Training spec, Preparation preparation) {
        if (preparation.sendsIds() || !spec.traits().runsRewardProgram()) {
            return spec;
        }
        ObjectiveSpec.Grpo grpo = spec.objective().grpo();
        return spec.withTraining(
                spec.train(),
                new ObjectiveSpec(
                        spec.objective().sampleLength(),
                        grpo.withFeedback(grpo.feedback().ofEarlierRun())));
    }

    private static RunSpec.Training withRows(RunSpec.Training spec, Path folder, Preparation preparation) {
        DataSpec data = new DataSpec(
                sources(folder, preparation.rows().train()),
                sources(folder, preparation.rows().validation()),
                spec.data().sequenceLength(),
                spec.data().order());
        long steps = steps(spec.train(), spec.examples(), preparation.rows().samples());
        return withProgramInput(spec, preparation)
                .withExtraEosTokenIds(preparation.listedEnds())
                .mapDistill(
                        distill -> distill.withStopIds(preparation.stopIds()).withAnswerEnds(preparation.answerEnds()))
                .withEncodedData(
                        RunInputCopies.initialWeights(folder.getParent())
                                .map(Path::toString)
                                .orElseGet(() -> relocate(preparation.start(), spec)),
                        RunInputCopies.tokenizer(folder.getParent())
                                .map(Path::toString)
                                .orElseGet(() -> relocate(preparation.tokenizer(), spec)),
                        data,
                        preparation.rows().sampleLength(),
                        steps);
    }

    /**
     * Resolves a recorded hub snapshot in the current cache, whose path may differ, for example on another control
     * node.
     */
    private static String relocate(String recorded, RunSpec.Training spec) {
        Optional<HubName> name = HubName.ofSnapshot(Path.of(recorded));
        return Stream.of(spec.model().init(), spec.model().tokenizer())
                .filter(current ->
                        current != null && name.isPresent() && name.equals(HubName.ofSnapshot(Path.of(current))))
                .findFirst()
                .orElse(recorded);
    }

    private static List<ShardSource> sources(Path folder, List<RowsReport.RowSet> sets) {
        return sets.stream()
                .map(set -> new ShardSource(folder.resolve(set.folder()).toString(), set.weight()))
                .toList();
    }

    /** The recipe's step count, or the count for its epochs, rounded up. */
    static long steps(TrainSpec train, ExamplesSpec examples, long sampleCount) {
        return examples.epochs() == 0
                ? train.steps()
                : Math.max(1, (long) Math.ceil(examples.epochs() * sampleCount / train.globalBatch()));
    }
}
