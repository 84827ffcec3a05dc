package org.steelworks.ops.workflow.quickstart;

import com.fasterxml.jackson.databind.node.ObjectNode;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.function.DoubleSupplier;
import org.steelworks.checkpoint.catalog.CheckpointCatalog;
import org.steelworks.checkpoint.huggingface.ModelCard;
import org.steelworks.core.model.ParameterTable;
import org.steelworks.core.recipe.Recipe;
import org.steelworks.core.spec.ModelSpec;
import org.steelworks.core.spec.RunSpec;
import org.steelworks.core.spec.TrainSpec;
import org.steelworks.data.clean.flow.DropCounts;
import org.steelworks.data.clean.flow.EmptyResultDiagnosis;
import org.steelworks.data.clean.flow.PrepareReport;
import org.steelworks.data.clean.flow.PrepareSpec;
import org.steelworks.data.read.format.RawFormat;
import org.steelworks.data.read.record.ReadingRules;
import org.steelworks.data.read.record.TextField;
import org.steelworks.data.shard.ShardIndex;
import org.steelworks.data.tokenizer.TokenizerTraining;
import org.steelworks.gpu.generate.Sampling;
import org.steelworks.ops.jobs.prepare.CleaningRecipe;
import org.steelworks.ops.jobs.prepare.InputNames;
import org.steelworks.ops.node.wiring.LocalNode;
import org.steelworks.ops.run.finetune.Workload;
import org.steelworks.ops.run.plan.ThroughputProbe;
import org.steelworks.ops.run.plan.WorkerLayout;
import org.steelworks.ops.run.report.RunRecord;
import org.steelworks.ops.workflow.text.FittedLine;
import org.steelworks.ops.workflow.train.RecipeSteps;
import org.steelworks.ops.workflow.train.TimeRule;
import org.steelworks.ops.workflow.train.TimedTraining;

/**
 * Trains a model on the user's text within a time budget. Leaves a folder with an ordinary recipe, its tokenizer and
 * its shards. Stages that are already complete in the folder are skipped.
 */
public final class OwnTextRun {
    private static final String CLEANING_RECIPE = "steel-text-corrected";
    /** The minimum training time, even if the earlier stages have used up the budget. */
    private static final double MIN_TRAINING_SECONDS = 15;
    /** Corrects the probe's speed, which omits the time that workers wait for each other. */
    private static final double PROBE_CORRECTION = 1.35;
    /** Fewer tokens do not give a model that writes coherent text. */
    private static final long MIN_USEFUL_TOKENS = 10_000_000;

    private static final double TEMPERATURE = 0.8;
    private static final int TOP_K = 40;

    private static final double BYTES_PER_MEGABYTE = 1e6;

    private final OwnTextSpec spec;
    private final QuickstartConsole console;
    private final Path dir;
    private final Stages stages;
    private final QuickstartPipeline run;
    private QuickstartDevice device = QuickstartDevice.CPU;
    private List<String> skippedOperators = List.of();
    private DoubleSupplier trainingClock;

    public OwnTextRun(OwnTextSpec spec, QuickstartConsole console) {
        this.spec = spec;
        this.console = console;
        this.dir = spec.dir().toAbsolutePath().normalize();
        this.stages = new Stages(dir, console);
        this.run = new QuickstartPipeline(dir, spec.workers(), console, stages);
        this.trainingClock = stages::elapsedSeconds;
    }

    /** Leaves these operators out of the cleaning recipe. */
    public OwnTextRun withSkippedOperators(List<String> operators) {
        skippedOperators = List.copyOf(operators);
        return this;
    }

    /** Sets the device of a new recipe. */
    public OwnTextRun withDevice(QuickstartDevice chosen) {
        device = chosen;
        return this;
    }

    /** Replaces the clock that corrects the step count. It supplies the seconds since the command started. */
    OwnTextRun withTrainingClock(DoubleSupplier clock) {
        trainingClock = clock;
        return this;
    }

    /** Runs all stages; returns the file with the summary. */
    public Path run() throws Exception {
        run.createFolder(spec.resume(), "node");
        long seed = run.seed(spec.seed());
        return run.runOnNode(spec.port(), node -> runStages(node, seed));
    }

    private Path runStages(LocalNode node, long seed) throws Exception {
        // Use the node's start-up time as an estimate of the time needed outside the measured stages. It exceeds JVM
        // start-up plus post-training work, even on a busy machine.
        double finishSeconds = stages.elapsedSeconds();
        PrepareReport prepareReport = stages.run(Stage.PREPARE, () -> clean(node));
        printReport(prepareReport);
        List<Path> documents = prepareReport.outputs().stream()
                .map(PrepareReport.Output::file)
                .filter(file -> prepareReport.sets().stream().anyMatch(set -> file.equals(set.name() + ".jsonl")))
                .map(file -> dir.resolve("clean").resolve(file))
                .toList();
        ShardIndex index = tokenize(documents);
        console.println(String.format(Locale.ROOT, "  %,d tokens", index.tokens()));
        boolean corpusTooSmall = index.tokens() < MIN_USEFUL_TOKENS;
        if (corpusTooSmall) {
            OwnTextRecipe.writePretrained(dir, index.tokens());
            console.println(
                    "  This text is too small to train a useful model from scratch. Start from a pretrained model"
                            + " instead: the commands are shown at the end.");
        }
        Recipe initialRecipe = stages.run(Stage.CHOOSE, () -> recipe(index, finishSeconds, seed));
        DemoPrompts demoPrompts = DemoPrompts.of(Files.exists(heldOut()) ? List.of(heldOut()) : List.of(), documents);
        Sampling sampling = new Sampling(
                TEMPERATURE, TOP_K, 1, 1, initialRecipe.training().train().seed());
        ModelCard card = new ModelCard(dir.getFileName().toString(), List.of("text of its maker"), List.of());
        String prompt = demoPrompts.prompts().get(0);
        QuickstartPipeline.Trained trained =
                run.trainAndExport(initialRecipe, prompt, sampling, card, () -> train(node, index, finishSeconds));
        List<String> samples = run.samples(trained, demoPrompts.prompts(), sampling);

        ObjectNode summary = run.summary(
                prepareReport, index, QuickstartPipeline.readRecipe(dir.resolve("recipe.yaml")), trained.sha256());
        List<String> details = new ArrayList<>();
        details.add("         Each sample continues a few words of your text, at temperature " + TEMPERATURE + ".");
        Optional<HeldOutLoss> heldOut = heldOutLoss();
        heldOut.ifPresent(loss -> summary.putObject("held_out")
                .put("loss_before", loss.initialLoss())
                .put("loss", loss.loss())
                .put("step", loss.step()));
        details.add(heldOut.map(HeldOutLoss::describe).orElse("No text was held out, so there is no held-out loss"));
        Path file = run.finish(
                summary.put("text_too_small", corpusTooSmall), trained, samples, " on the training text", details);
        NextSteps next = NextSteps.of(dir, spec.workers());
        next.afterOwnText(prompt, demoPrompts.question()).forEach(console::println);
        if (corpusTooSmall) {
            next.fromPretrained(index.tokens(), MIN_USEFUL_TOKENS).forEach(console::println);
        }
        return file;
    }

    /** Trains, and returns the step to export. */
    private long train(LocalNode node, ShardIndex index, double finishSeconds) throws Exception {
        RecipeSteps files = OwnTextRecipe.steps(dir);
        files.completeChange();
        Recipe recipe = QuickstartPipeline.readRecipe(files.recipe());
        TrainSpec train = recipe.training().train();
        RunRecord history = RunRecord.read(dir.resolve("run"));
        if (history.steps() < train.steps() && files.canChange(train)) {
            long tokensPerStep =
                    (long) train.globalBatch() * recipe.training().data().sequenceLength();
            // a resumed run counts the time of its earlier steps
            DoubleSupplier clock = () -> history.seconds() + trainingClock.getAsDouble();
            TimeRule rule =
                    timeRule(clock.getAsDouble(), finishSeconds, ModelChoice.maxSteps(index.tokens(), tokensPerStep));
            if (rule.budgetSeconds() > spec.time().toSeconds()) {
                console.println(
                        "  The time given by --minutes is nearly used up, so this run will take a little longer.");
            }
            run.trainTimed(
                    node,
                    recipe,
                    new TimedTraining(files, () -> QuickstartPipeline.readRecipe(files.recipe()), rule, clock));
        } else {
            run.train(node, recipe, 0);
        }
        long lastStep = RunRecord.read(dir.resolve("run")).steps();
        return heldOutLoss().map(HeldOutLoss::step).orElse(lastStep);
    }

    private TimeRule timeRule(double now, double finishSeconds, long maxSteps) {
        TimeRule requested = TimeRule.within((double) spec.time().toSeconds(), finishSeconds, maxSteps);
        double extraSeconds = Math.max(0, now + MIN_TRAINING_SECONDS - requested.target());
        return TimeRule.within(requested.budgetSeconds() + extraSeconds, finishSeconds, maxSteps);
    }

    private Optional<HeldOutLoss> heldOutLoss() throws IOException {
        return HeldOutLoss.lowest(
                RunRecord.read(dir.resolve("run")).validationLosses(),
                run.checkpoints().list().stream()
                        .filter(CheckpointCatalog.Listing::complete)
                        .map(CheckpointCatalog.Listing::step)
                        .toList());
    }

    private double cpuSeconds() {
        return device.equals(QuickstartDevice.CPU)
                ? (double) spec.time().toSeconds() * spec.workers()
                : Double.POSITIVE_INFINITY;
    }

    private Path heldOut() {
        return dir.resolve("held-out.jsonl");
    }

    /** Holds out some text, trains the tokenizer on the rest, and packs both. Returns the index of the training text. */
    private ShardIndex tokenize(List<Path> documents) throws Exception {
        Path shards = dir.resolve("shards");
        if (Files.exists(shards.resolve(ShardIndex.FILE))) {
            return ShardIndex.read(shards);
        }
        Path training = dir.resolve("node/training.jsonl");
        stages.run(Stage.TOKENIZER, () -> {
            HeldOutText.split(documents, training, heldOut());
            return tokenizer(List.of(training));
        });
        Path heldOutShards = dir.resolve(OwnTextRecipe.HELD_OUT);
        // A token holds about four bytes. A resumed command keeps the earlier length, even with other --minutes.
        int blockLength = Files.exists(heldOutShards.resolve(ShardIndex.FILE))
                ? ShardIndex.read(heldOutShards).blockLength()
                : OwnTextRecipe.sequenceLength(Files.size(training) / 4, cpuSeconds()) + 1;
        ShardIndex index = stages.run(Stage.PACK, () -> {
            if (Files.size(heldOut()) > 0) {
                stages.pack(List.of(heldOut()), OwnTextRecipe.HELD_OUT, blockLength);
            }
            return stages.pack(List.of(training), "shards", blockLength);
        });
        Files.delete(training);
        return index;
    }

    private PrepareReport clean(LocalNode node) throws IOException {
        CleaningRecipe cleaning = CleaningRecipe.of(CLEANING_RECIPE, skippedOperators, List.of(), false);
        PrepareSpec prepare = PrepareSpec.of(
                        InputNames.sets(spec.in(), RawFormat.AUTO, TextField.TEXT, spec.texts(), cleaning),
                        dir.resolve("clean"),
                        Runtime.getRuntime().availableProcessors())
                .withRules(ReadingRules.CORRECTED);
        return stages.clean(node, prepare);
    }

    private void printReport(PrepareReport prepareReport) throws IOException {
        prepareReport.notes().forEach(note -> console.println("  " + note));
        Optional<String> emptyResultMessage = EmptyResultDiagnosis.explain(prepareReport);
        if (emptyResultMessage.isPresent()) {
            throw new IOException(emptyResultMessage.get());
        }
        console.println(String.format(
                Locale.ROOT,
                "  kept %,d of %,d documents, %,d bad record%s in quarantine; see %s",
                prepareReport.total().kept(),
                prepareReport.total().documents(),
                prepareReport.total().quarantined(),
                prepareReport.total().quarantined() == 1 ? "" : "s",
                dir.resolve("clean/report.html")));
        if (prepareReport.dropped() > 0) {
            console.println("  dropped most: " + DropCounts.formatLargest(prepareReport));
        }
        prepareReport
                .text()
                .warning(option -> "start again in a new --dir with " + option)
                .forEach(line -> console.println("  " + line));
    }

    private Path tokenizer(List<Path> documents) throws IOException {
        Path tokenizer = dir.resolve("tokenizer");
        if (Files.exists(tokenizer.resolve("tokenizer.json"))) {
            return tokenizer;
        }
        long bytes = 0;
        for (Path file : documents) {
            bytes += Files.size(file);
        }
        int vocabularySize = OwnTextRecipe.vocabSize(bytes, cpuSeconds());
        TokenizerTraining.Outcome outcome = TokenizerTraining.run(
                new TokenizerTraining.Spec(
                        documents,
                        tokenizer,
                        vocabularySize,
                        2,
                        Runtime.getRuntime().availableProcessors()),
                new TokenizerTraining.Progress() {
                    @Override
                    public void reading(long done, long total) {
                        console.progress(Stage.TOKENIZER.title(), 0.5 * done / Math.max(1, total), new FittedLine());
                    }

                    @Override
                    public void merging(int tokens, int total) {
                        console.progress(
                                Stage.TOKENIZER.title(),
                                0.5 + 0.5 * tokens / total,
                                new FittedLine().add(tokens + " tokens"));
                    }
                });
        console.println(String.format(
                Locale.ROOT,
                "  Tokenizer: %,d tokens, trained on %.2f MB of text",
                outcome.tokens(),
                bytes / BYTES_PER_MEGABYTE));
        return tokenizer;
    }

    /**
     * Reads the folder's recipe. If there is none, first creates one sized for the corpus, this machine's speed and the
     * remaining time.
     */
    private Recipe recipe(ShardIndex index, double finishSeconds, long seed) throws IOException {
        Path file = dir.resolve("recipe.yaml");
        if (!Files.exists(file)) {
            int sequence = index.blockLength() - 1;
            double now = stages.elapsedSeconds();
            double secondsLeft = timeRule(now, finishSeconds, Long.MAX_VALUE).target() - now;
            ModelChoice choice =
                    ModelChoice.of(index.tokens(), secondsLeft, sequence, size -> tokensPerSecond(index, size));
            ModelSpec model = OwnTextRecipe.model(choice.size(), index.vocabularySize(), sequence);
            OwnTextRecipe.write(dir, model, choice, spec.workers(), seed, device);
            choice.explanation(ParameterTable.of(model).elements()).forEach(reason -> console.println("  " + reason));
        }
        return QuickstartPipeline.readRecipe(file);
    }

    private RunSpec.Training probeSpec(Path folder, ShardIndex index, ModelChoice.Size size, int microBatch)
            throws IOException {
        int sequence = index.blockLength() - 1;
        ModelSpec model = OwnTextRecipe.model(size, index.vocabularySize(), sequence);
        ModelChoice choice = new ModelChoice(size, sequence, microBatch, 1, index.tokens());
        return QuickstartPipeline.readRecipe(
                        OwnTextRecipe.write(folder, model, choice, spec.workers(), QuickstartSpec.DEFAULT_SEED, device))
                .training();
    }

    /** Tokens per second; 0 for a size that does not fit the GPU. */
    private double tokensPerSecond(ShardIndex index, ModelChoice.Size size) {
        try {
            // use a separate folder, so that a resume after an interruption here does not pick up the one-step probe
            // recipe
            Path probeDir = Files.createDirectories(dir.resolve("node/pace"));
            if (!size.equals(ModelChoice.SIZES.get(0))
                    && !device.fits(probeSpec(probeDir, index, size, ModelChoice.MAX_MICRO_BATCH))) {
                return 0;
            }
            RunSpec.Training probe = probeSpec(probeDir, index, size, 1);
            return ThroughputProbe.beforeWorkers(probe, Workload.full(probe))
                            .plan(WorkerLayout.local(spec.workers()), null)
                            .tokensPerSecond()
                    / PROBE_CORRECTION;
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }
}
