package org.steelworks.ops.cli.finetune;

import static org.steelworks.core.json.Mappers.JSON;

import java.io.BufferedReader;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.io.Writer;
import java.nio.file.FileStore;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.IntSummaryStatistics;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.function.DoubleSupplier;
import java.util.stream.Stream;
import org.steelworks.core.hub.DataPart;
import org.steelworks.core.hub.HubPart;
import org.steelworks.core.model.ParameterTable;
import org.steelworks.core.recipe.Recipe;
import org.steelworks.core.recipe.TemplateDefault;
import org.steelworks.core.spec.ClusterSpec;
import org.steelworks.core.spec.ExamplesSpec;
import org.steelworks.core.spec.ModelSpec;
import org.steelworks.core.spec.ObjectiveSpec;
import org.steelworks.core.spec.RunKind;
import org.steelworks.core.spec.RunSpec;
import org.steelworks.core.spec.TrainSpec;
import org.steelworks.data.finetune.example.DataLayout;
import org.steelworks.data.finetune.example.ExampleSplit;
import org.steelworks.data.shard.ShardIndex;
import org.steelworks.eval.inference.ModelDevice;
import org.steelworks.gpu.kernel.DeviceFingerprint;
import org.steelworks.gpu.model.CudaSupportRule;
import org.steelworks.gpu.plan.OverheadPlan;
import org.steelworks.gpu.tensor.DeviceMissingException;
import org.steelworks.gpu.tensor.Placement;
import org.steelworks.ops.cli.console.DataArguments;
import org.steelworks.ops.cli.console.HubArguments;
import org.steelworks.ops.cli.console.Invocation;
import org.steelworks.ops.cli.recipe.HubRecipes;
import org.steelworks.ops.cli.recipe.RecipeOptions;
import org.steelworks.ops.cli.train.DeviceChoice;
import org.steelworks.ops.platform.machine.MachineFacts;
import org.steelworks.ops.run.files.StartingModel;
import org.steelworks.ops.run.finetune.UntrainedEos;
import org.steelworks.ops.run.finetune.Workload;
import org.steelworks.ops.run.plan.ThroughputProbe;
import org.steelworks.ops.run.plan.WorkerLayout;
import picocli.CommandLine.Model.CommandSpec;

/**
 * Plans a fine-tuning run. Splits the dataset, measures example lengths and step time, and writes a recipe with the
 * hyperparameters that {@link FinetuneRule} chooses.
 */
final class Planner implements FinetuneRule.Machine {
    private static final String SAMPLE = "sample.jsonl";
    private static final int SAMPLE_ROWS = 2_000;
    private static final int SAMPLE_CHARACTERS = 2_000_000;

    /** The minimum fraction of tokens that emptying the default system prompt must save. */
    private static final double MIN_TOKEN_SAVING = 0.1;

    private static final int MIN_EXAMPLES_FOR_EMPTY_SYSTEM = 200;

    /** The length of completions if the starting model is too large to try on this machine. */
    private static final int ASSUMED_NEW_TOKENS = 256;

    /**
     * Corrects the probe's step time, which is too low: it omits waiting for the node, and its few layers stay in the
     * CPU cache.
     */
    private static final double PROBE_CORRECTION = 1.15;

    /** The correction for GRPO, as measured with SmolLM2-135M. */
    private static final double GRPO_PROBE_CORRECTION = 1.6;

    private static final int COMPLETIONS = 8;

    /** Corrections and interruptions save checkpoints too, which must not evict the best one. */
    private static final int SPARE_CHECKPOINTS = 20;

    /** The fixed cost of restarting a job, and likewise of stopping the node. */
    private static final double JOB_SECONDS = 2;

    private final CommandSpec command;
    private final Request request;
    private final OutputFolder folder;
    private final boolean local;
    private final boolean deviceRequested;
    private final List<String> overrides;
    private final Consumer<String> log;
    private final DoubleSupplier clock;
    private final Map<FinetuneRule.StepConfig, Double> stepSecondsCache = new HashMap<>();
    private RecipeDraft draft = new RecipeDraft();
    private Hardware hardware;
    private RunKind kind;
    private int layers;
    private int cpuWorkers = 1;

    /** The time that the starting model took to answer. The exported model will take about as long. */
    private double answerSeconds;

    /** Recipe overrides that apply only while measuring. */
    private List<String> probeOverrides = List.of();

    /**
     * @param deviceRequested whether the user specified the device
     * @param workerSettings the recipe overrides derived from {@code --workers} and {@code --threads}
     * @param clock supplies the seconds since the command started
     */
    Planner(
            CommandSpec command,
            Request request,
            OutputFolder folder,
            Hardware hardware,
            boolean deviceRequested,
            List<String> workerSettings,
            DoubleSupplier clock) {
        this.clock = clock;
        this.command = command;
        this.request = request;
        this.folder = folder;
        this.hardware = hardware;
        this.local = hardware.local();
        this.deviceRequested = deviceRequested;
        this.overrides = Stream.concat(request.settings().stream(), workerSettings.stream())
                .toList();
        this.log = command.commandLine().getErr()::println;
    }

    /** Writes the data and the recipe. */
    void plan() throws IOException, InterruptedException {
        List<Path> data = DataArguments.local(command, request.data(), DataPart.Kind.TRAIN, folder.split());
        List<Path> validation =
                DataArguments.local(command, request.validation(), DataPart.Kind.VALIDATION, folder.split());
        DataLayout layout =
                DataLayout.of(data, request.columns(), !request.reward().isEmpty());
        kind = kind(layout.content());
        draft = draft.with("kind", kind.key()).withText("model.init", request.model());
        FinetuneRule rule =
                kind == RunKind.PRETRAIN ? prepareDocuments(layout, validation) : prepareExamples(layout, validation);
        double startupSeconds = OverheadPlan.seconds(
                4 * rule.model().parameters(), 4 * rule.model().parameters(), 1, 1);
        FinetuneRule.Choice choice = rule.choose(this, request.seconds(), startupSeconds + elapsedSeconds());
        Recipe initialRecipe = read(draftForShape(choice.shape()));
        requireDisk(initialRecipe.training());
        HubRecipes.download(command, initialRecipe);
        if (local) {
            // All input is validated by now.
            Invocation.of(command).note("Answering held-out questions with the starting model");
            initialAnswers(initialRecipe.training(), DeviceChoice.forInference(initialRecipe.training()));
            choice = rule.choose(this, request.seconds(), startupSeconds + elapsedSeconds() + answerSeconds);
        }
        requireDisk(read(draftForShape(choice.shape())).training());
        describeGpus(choice.shape());
        choice.reasons().forEach(log);
        if (!local) {
            log.accept("The steps fit "
                    + (hardware.hasGpus() ? "an assumed speed of the GPUs" : "workers with this machine's CPU")
                    + "; the cluster may be faster or slower.");
        }
        if (!request.settings().isEmpty()) {
            log.accept("Your settings replace these choices: " + String.join(", ", request.settings()));
        }
        if (!request.setsLength()) {
            choice.timeWarnings().forEach(log);
        }
        writeRecipe(rule, choice, startupSeconds);
    }

    private HeldOutAnswers initialAnswers(RunSpec.Training run, ModelDevice device)
            throws IOException, InterruptedException {
        double start = elapsedSeconds();
        HeldOutAnswers answers = FinetuneCommand.baselineAnswers(command, folder, run, device, request.seconds());
        answerSeconds += elapsedSeconds() - start;
        return answers;
    }

    /** Adds the schedule, validation and checkpoints. They follow the steps, rate and batch that the user may have set. */
    private void writeRecipe(FinetuneRule rule, FinetuneRule.Choice choice, double startupSeconds) throws IOException {
        RecipeDraft chosen = draftForShape(choice.shape())
                .with("train.steps", request.sets("train.epochs") ? 0 : choice.steps())
                .with("train.optimizer.lr", String.format(Locale.ROOT, "%.1e", choice.learningRate()))
                .with("train.optimizer.weight_decay", FinetuneDefaults.WEIGHT_DECAY)
                .with("train.optimizer.grad_clip", FinetuneDefaults.GRAD_CLIP);
        RunSpec.Training run = read(chosen).training();
        FinetuneRule.StepConfig shape = choice.shape().withBatchOf(run);
        long steps = run.train().steps() > 0
                ? run.train().steps()
                : rule.steps(shape, run.examples().epochs());
        OutputSize size = new OutputSize(run);
        double checkpointSeconds = OverheadPlan.writeSeconds(size.checkpointBytes());
        ValidationPlan validation =
                rule.validation(shape, stepSeconds(choice.shape()), checkpointSeconds, request.seconds());
        long interval = request.sets("train.validate_every") && run.train().validateEvery() > 0
                ? run.train().validateEvery()
                : validation.interval(steps);
        // A keep_every that the user set must be a multiple of the checkpoint interval.
        long keepEvery = run.checkpoint().keepEvery();
        boolean corrected = local && !request.setsLength() && !request.sets("train.schedule");
        long maxSteps = corrected ? Math.max(steps, rule.maxSteps(shape)) : steps;
        chosen = chosen.with("train.schedule.name", "wsd")
                .with("train.schedule.warmup_steps", (long) (FinetuneDefaults.WARMUP_FRACTION * steps))
                .with("train.schedule.decay_fraction", FinetuneDefaults.DECAY_FRACTION)
                .with("train.schedule.decay_steps", 0)
                .with(
                        "train.schedule.min_lr",
                        String.format(
                                Locale.ROOT,
                                "%.1e",
                                FinetuneDefaults.FINAL_RATE_FACTOR
                                        * run.train().optimizer().lr()))
                .with("train.seed", 3407)
                .with("train.validate_every", interval)
                .with("train.validate_batches", validation.batches())
                .with("checkpoint.every_minutes", shape.lora() ? 2 : 10)
                .with(
                        "checkpoint.keep",
                        checkpointsToKeep(size, (steps + interval - 1) / interval, maxSteps / interval))
                .with("checkpoint.every_steps", keepEvery % interval == 0 ? interval : keepEvery);
        if (corrected) {
            double modelSeconds = OverheadPlan.writeSeconds(size.exportBytes());
            double restartSeconds = JOB_SECONDS + modelSeconds + 2 * checkpointSeconds;
            double finishSeconds = validation.seconds() + JOB_SECONDS + 2 * modelSeconds + answerSeconds;
            OutputFolder.publish(
                    folder.timePlan(),
                    JSON.writeValueAsString(
                            new TimePlan(elapsedSeconds(), startupSeconds, restartSeconds, finishSeconds, maxSteps)));
        }
        // Validate the user's overrides before writing the recipe, which marks the folder as resumable.
        read(chosen);
        Files.deleteIfExists(folder.split().resolve(SAMPLE));
        OutputFolder.publish(
                folder.recipe(),
                "# Written by steel finetune. Paths are relative to this file. To train with changes:\n"
                        + "#   steel train recipe.yaml --dir another-run\n"
                        + chosen.withAll(overrides).yaml());
    }

    /** Keeps the checkpoint of every validation if the disk allows it, because any of them may be the best. */
    private long checkpointsToKeep(OutputSize size, long plannedValidations, long maxValidations) throws IOException {
        long wanted = maxValidations + SPARE_CHECKPOINTS;
        if (!local) {
            // The cluster's free space is unknown, but an adapter is small.
            return size.run().model().spec().hasLora() ? wanted : 1;
        }
        FileStore disk = Files.getFileStore(folder.dir());
        long affordable = disk.getTotalSpace() > 0 ? size.affordableCheckpoints(disk.getUsableSpace()) : wanted;
        if (affordable < plannedValidations) {
            log.accept("warning: the disk of --out has room for only the newest " + affordable + " of "
                    + plannedValidations + " checkpoints, so an earlier step cannot be exported even if it is better");
        }
        return Math.min(wanted, affordable);
    }

    private void requireDisk(RunSpec.Training run) throws IOException {
        FileStore disk = Files.getFileStore(folder.dir());
        // some network file systems report no size
        if (local && disk.getTotalSpace() > 0) {
            new OutputSize(run).requireFreeSpace(disk.getUsableSpace());
        }
    }

    private void describeGpus(FinetuneRule.StepConfig shape) {
        if (hardware.hasGpus()) {
            RunSpec.Training run = read(draftForShape(shape)).training();
            int used = workers(run);
            log.accept(DeviceChoice.describe(
                            used, hardware.gpus().get(0), run.train().precision())
                    + (used < gpus() ? "; the batch or the memory is too small for all " + gpus() : ""));
        }
    }

    private double elapsedSeconds() {
        return clock.getAsDouble();
    }

    private RunKind kind(DataLayout.Content content) {
        if (request.reward().isEmpty()) {
            return switch (content) {
                case DOCUMENTS -> RunKind.PRETRAIN;
                case PAIRS -> RunKind.DPO;
                case QUESTIONS, CONVERSATIONS -> RunKind.SFT;
            };
        }
        if (content == DataLayout.Content.DOCUMENTS) {
            throw new IllegalArgumentException(
                    "--reward needs prompts, but the data is plain text: give a table with a prompt column, or omit --reward");
        }
        return RunKind.GRPO;
    }

    private FinetuneRule prepareDocuments(DataLayout layout, List<Path> validation) throws IOException {
        if (overrides.stream().anyMatch(setting -> setting.startsWith(FinetuneCommand.THINKING_OVERRIDE_PREFIX))) {
            throw new IllegalArgumentException(
                    "--thinking needs questions or conversations, but the data is plain text: omit --thinking");
        }
        DocumentSplit split = DocumentSplit.write(layout, validation, folder.split());
        Path modelDir = HubArguments.resolveToLocal(command, Path.of(request.model()), HubPart.TOKENIZER);
        if (!Files.exists(modelDir.resolve("config.json"))) {
            throw new IllegalArgumentException("training on documents starts from a Hugging Face folder, and "
                    + modelDir + " has no config.json: if it is a run, export it with steel export first");
        }
        boolean onHub = !Path.of(request.model()).isAbsolute();
        draft = draft.withText(
                        "model.config",
                        onHub
                                ? request.model()
                                : modelDir.resolve("config.json").toString())
                .withText("model.tokenizer", request.model())
                .withPath("data.train", OutputFolder.SPLIT + "/" + DocumentSplit.TRAIN_SHARDS)
                .withPath("data.validation", OutputFolder.SPLIT + "/" + DocumentSplit.HELD_OUT_SHARDS);
        ModelSpec model =
                read(draft.with("data.sequence_length", 1)).training().model().spec();
        chooseDevice(model);
        DocumentSplit.Shards shards = split.pack(modelDir, model.maxPositions());
        ShardIndex index = shards.train();
        draft = draft.with("train.ignore_index", index.padId()).with("train.loss.normalize", "token");
        log.accept(String.format(
                Locale.ROOT,
                "Data:   plain text with %,d tokens, so continued pretraining; %s held out%s",
                index.tokens(),
                request.validation().isEmpty() ? "some passages are" : "the text of --validation is",
                split.droppedCount() == 0
                        ? ""
                        : ", and " + split.droppedCount() + " duplicate or unreadable documents are left out"));
        int length = index.blockLength() - 1;
        return rule(
                model,
                true,
                new FinetuneRule.Data(kind, index.blocks(), shards.heldOut().blocks(), List.of(length), length));
    }

    private FinetuneRule prepareExamples(DataLayout layout, List<Path> validation)
            throws IOException, InterruptedException {
        ExampleSplit split = ExampleSplit.write(layout, validation, kind, folder.split());
        split.report().forEach(log);
        log.accept(String.format(
                Locale.ROOT,
                "Data:   %s, so %s; %,d to train on and %,d held out",
                kind == RunKind.GRPO ? "prompts with a reward" : name(layout.content()),
                kind,
                split.train(),
                split.heldOut()));
        draft = draft.withPath("data.train", OutputFolder.SPLIT + "/" + ExampleSplit.TRAIN)
                .withPath("data.validation", OutputFolder.SPLIT + "/" + ExampleSplit.HELD_OUT);
        new TreeMap<>(layout.fields()).forEach((role, column) -> draft = draft.withText(role.recipeKey(), column));
        addObjective();
        writeSample();
        probeOverrides =
                List.of("data.train=[{path: " + OutputFolder.SPLIT + "/" + SAMPLE + "}]", "data.validation=[]");
        Recipe recipe = sampleRecipe();
        HubRecipes.downloadTokenizer(command, recipe);
        draft = draft.with("data.template", recipe.training().examples().template());
        ExampleLengths lengths = ExampleLengths.of(recipe.training());
        ModelSpec model = recipe.training().model().spec();
        chooseDevice(model);
        requireMemory(model);
        HubRecipes.download(command, recipe);
        Optional<UntrainedEos> untrainedEos = UntrainedEos.of(recipe.training());
        if (untrainedEos.isPresent() && untrainedEos.get().plainEosTrained() && mayUsePlain(recipe)) {
            log.accept("Format: plain, because the model was not trained on the end token "
                    + untrainedEos.get().token() + " of its chat format");
            draft = draft.with("data.template", ExamplesSpec.PLAIN);
            recipe = sampleRecipe();
            lengths = ExampleLengths.of(recipe.training());
            untrainedEos = Optional.empty();
        }
        if (kind == RunKind.SFT && split.train() >= MIN_EXAMPLES_FOR_EMPTY_SYSTEM) {
            lengths = withEmptySystem(lengths);
        }
        boolean trainedOnChatTokens = untrainedEos.isEmpty()
                && (recipe.training().examples().template().equals(ExamplesSpec.PLAIN)
                        || StartingModel.of(recipe.training().model())
                                .template()
                                .isPresent());
        FinetuneRule rule = rule(
                model,
                trainedOnChatTokens,
                new FinetuneRule.Data(
                        kind,
                        split.train(),
                        split.heldOut(),
                        lengths.sortedLengths(),
                        lengths.meanTargetTokens(),
                        lengths.sharedPrefix()));
        if (kind == RunKind.GRPO) {
            chooseSampling(rule.maxLength(), lengths);
        }
        return rule;
    }

    private Recipe sampleRecipe() {
        return read(draft.withAll(probeOverrides)
                .with(kind == RunKind.GRPO ? "grpo.prompt_tokens" : "data.sequence_length", 1)
                .withAll(kind == RunKind.GRPO ? List.of("grpo.new_tokens=1") : List.of()));
    }

    /**
     * Whether the plain template may be chosen. It never replaces the user's choice. With {@code --full}, it does not
     * replace the model's template either, because full training on given answers can learn the end token.
     */
    private boolean mayUsePlain(Recipe recipe) {
        return TemplateDefault.applies(recipe)
                && (request.method() != FinetuneRule.Method.FULL || kind == RunKind.GRPO);
    }

    private static String name(DataLayout.Content content) {
        return switch (content) {
            case PAIRS -> "preference pairs";
            case CONVERSATIONS -> "conversations";
            default -> "questions with answers";
        };
    }

    private void addObjective() {
        if (kind == RunKind.DPO) {
            // precomputing the reference would score all pairs, including those that the run has no time for
            draft = draft.with("dpo.beta", FinetuneDefaults.DPO_BETA)
                    .with("dpo.sft_weight", FinetuneDefaults.DPO_SFT_WEIGHT)
                    .with("dpo.keep_reference", false);
        } else if (kind == RunKind.GRPO) {
            boolean builtIn = ObjectiveSpec.Grpo.REWARDS.contains(String.join(" ", request.reward()));
            // A short run stays close to the initial policy without a KL penalty. If all rewards of a step were equal,
            // an entropy bonus would be the only gradient, and Adam would scale it up to a full update.
            draft = draft.with("grpo.completions", COMPLETIONS)
                    .with("grpo.entropy", 0.0)
                    .with("grpo.kl", 0.0);
            draft = builtIn
                    ? draft.with("grpo.reward.name", request.reward().get(0))
                    : draft.with("grpo.reward.command", JSON.valueToTree(request.reward()));
        }
    }

    /**
     * Copies the first training examples to a sample file. The training file is shuffled, so the sample is unbiased.
     */
    private void writeSample() throws IOException {
        try (BufferedReader in = Files.newBufferedReader(folder.split().resolve(ExampleSplit.TRAIN));
                Writer out = Files.newBufferedWriter(folder.split().resolve(SAMPLE))) {
            long characters = 0;
            String line = in.readLine();
            for (int rows = 0; line != null && rows < SAMPLE_ROWS && characters < SAMPLE_CHARACTERS; rows++) {
                out.write(line + "\n");
                characters += line.length();
                line = in.readLine();
            }
        }
    }

    /**
     * Empties the default system prompt if that saves enough tokens. It teaches nothing, and can be half of a short
     * example. The export keeps the empty prompt.
     */
    private ExampleLengths withEmptySystem(ExampleLengths original) throws IOException {
        RecipeDraft emptySystemDraft = draft.withText("data.system", "");
        ExampleLengths shorter;
        try {
            shorter = ExampleLengths.of(
                    read(emptySystemDraft.withAll(probeOverrides).with("data.sequence_length", 1))
                            .training());
        } catch (IllegalArgumentException e) {
            // the template has no system role
            return original;
        }
        double saving = 1 - shorter.mean() / original.mean();
        if (saving < MIN_TOKEN_SAVING
                || shorter.sortedLengths().size() < original.sortedLengths().size()) {
            return original;
        }
        log.accept(String.format(
                Locale.ROOT,
                "Prompt: the default system prompt is made empty, which saves %.0f %% of the tokens",
                100 * saving));
        draft = emptySystemDraft;
        return shorter;
    }

    /**
     * Chooses GRPO's temperature and completion length from the initial model's own completions. The reference answers
     * may be bare numbers, so their length is no guide.
     */
    private void chooseSampling(int promptTokens, ExampleLengths prompts) throws IOException, InterruptedException {
        RunSpec.Training run = read(draft.with("grpo.prompt_tokens", 1).with("grpo.new_tokens", 1))
                .training();
        int availableTokens = Math.max(1, run.model().spec().maxPositions() - promptTokens);
        long weightBytes =
                Float.BYTES * ParameterTable.of(run.model().spec().base()).elements();
        if (!local && weightBytes > MachineFacts.read().memoryBytes() / 2) {
            int assumed = Math.min(availableTokens, ASSUMED_NEW_TOKENS);
            log.accept("Sample: up to " + assumed + " tokens, because the model is too large to try on this machine");
            draft = draft.with("grpo.temperature", 1.0).with("grpo.new_tokens", assumed);
            return;
        }
        ModelDevice device = local
                ? DeviceChoice.forInference(run)
                : ModelDevice.cpu(Runtime.getRuntime().availableProcessors());
        HeldOutAnswers initialAnswers = initialAnswers(run, device);
        double temperature = FinetuneRule.temperature(initialAnswers.confidence());
        if (temperature > 1) {
            log.accept(String.format(
                    Locale.ROOT,
                    "Sample: at temperature %.0f, because the model hardly varies its answers and GRPO learns from differences",
                    temperature));
        }
        draft = draft.with("grpo.temperature", temperature);
        IntSummaryStatistics tokens = initialAnswers.answers().stream()
                .mapToInt(HeldOutAnswers.Answer::tokens)
                .summaryStatistics();
        draft = draft.with("grpo.new_tokens", Math.min(availableTokens, Math.max(0, tokens.getMax()) * 5 / 4 + 8));
        probeOverrides = Stream.concat(
                        probeOverrides.stream(),
                        Stream.of(
                                "grpo.prompt_tokens=" + Math.min(promptTokens, Math.round(prompts.mean())),
                                "grpo.new_tokens=" + Math.min(availableTokens, 1 + Math.round(tokens.getAverage()))))
                .toList();
    }

    /** Falls back to the CPU if no GPU kernel supports the model, unless the user asked for a GPU. */
    private void chooseDevice(ModelSpec model) {
        if (!hardware.hasGpus()) {
            return;
        }
        Optional<String> refusal = gpuRefusal(model, TrainSpec.Precision.FP32);
        if (refusal.isPresent() && !deviceRequested) {
            log.accept("Device: the CPU, because attention on a GPU does not support this model's head size of "
                    + model.attention().headSize());
            hardware = hardware.withoutGpus();
        }
    }

    private Optional<String> gpuRefusal(ModelSpec model, TrainSpec.Precision precision) {
        return CudaSupportRule.unsupportedReason(
                model.attention().headSize(), precision, hardware.gpus().get(0).capability());
    }

    /** Refuses a model that cannot fit the GPU, before its weights are downloaded. */
    private void requireMemory(ModelSpec model) {
        if (!hardware.hasGpus()) {
            return;
        }
        RecipeDraft savedDraft = draft;
        draft = kind == RunKind.GRPO ? draft.with("grpo.new_tokens", 1) : draft;
        rule(model, true, new FinetuneRule.Data(kind, 1, 1, List.of(1), 1)).requireMemory(this);
        draft = savedDraft;
    }

    private FinetuneRule rule(ModelSpec model, boolean trainedOnChatTokens, FinetuneRule.Data data) {
        layers = model.layers();
        FinetuneRule.Model modelInfo = new FinetuneRule.Model(
                ParameterTable.of(model.base()).elements(),
                model.hiddenSize(),
                model.maxPositions(),
                !model.feedForward().mixesPositions(),
                trainedOnChatTokens);
        // A tiny model's matmuls are too small to benefit from multiple threads or CPU bf16.
        boolean mixedPrecision = !modelInfo.isTiny() && hardware.cpuBf16();
        // One multi-threaded worker needs only one copy of the model, and a small batch cannot keep a second worker
        // busy.
        int threads = modelInfo.isTiny() ? 1 : Runtime.getRuntime().availableProcessors();
        if (hardware.hasGpus()) {
            draft = draft.with("train.device", TrainSpec.Device.CUDA.key());
            mixedPrecision = gpuRefusal(model, TrainSpec.Precision.BF16_MIXED).isEmpty();
            threads = Math.max(1, Math.min(ClusterSpec.CUDA_THREADS, threads / gpus()));
        }
        draft = draft.with("train.precision", mixedPrecision ? "bf16-mixed" : "fp32");
        if (local) {
            draft = draft.with("cluster.threads_per_worker", threads);
        }
        // LoRA workers share the frozen weights, and wait for each other once per step instead of once per operation.
        boolean userSetsLayout = overrides.stream().anyMatch(setting -> setting.startsWith("cluster"))
                || Stream.of("cluster", "train.global_batch", "train.micro_batch", "train.accumulate")
                        .anyMatch(request::sets);
        cpuWorkers = local && !hardware.hasGpus() && threads % 2 == 0 && !userSetsLayout ? 2 : 1;
        boolean choosesLayers = !request.setsLength() && !request.sets("lora.targets") && !request.sets("lora.layers");
        return new FinetuneRule(modelInfo, data, request.method(), choosesLayers);
    }

    /** Applies the shape to the draft, with as many workers as the batch and the memory allow. */
    private RecipeDraft draftForShape(FinetuneRule.StepConfig shape) {
        int microBatches = shape.rows() / shape.microBatch();
        // a cluster may get more workers later
        int localWorkers =
                Math.max(Integer.highestOneBit(hardware.workers()), shape.lora() && shape.packed() ? cpuWorkers : 1);
        int workers = local ? Math.min(microBatches, localWorkers) : microBatches;
        while (workers > 1 && shortageOf(draftForShape(shape, workers)).isPresent()) {
            workers /= 2;
        }
        return draftForShape(shape, workers);
    }

    private RecipeDraft draftForShape(FinetuneRule.StepConfig shape, int workers) {
        RecipeDraft draftForShape = draft;
        if (kind == RunKind.GRPO) {
            draftForShape = draftForShape.with("grpo.prompt_tokens", shape.length());
        } else {
            draftForShape = draftForShape.with("data.sequence_length", shape.length());
        }
        if (kind == RunKind.SFT) {
            draftForShape = draftForShape.with("data.packing", shape.packed() ? "apart" : "none");
        }
        if (shape.lora()) {
            draftForShape = draftForShape
                    .with("lora.rank", FinetuneDefaults.RANK)
                    .with("lora.alpha", FinetuneDefaults.ALPHA)
                    .with("lora.targets", "all-linear");
        }
        if (cpuWorkers > 1) {
            draftForShape = draftForShape.with(
                    "cluster.threads_per_worker", Runtime.getRuntime().availableProcessors() / workers);
        }
        if (shape.upperLayersOnly()) {
            draftForShape = draftForShape.with("lora.layers", (layers + 1) / 2);
        }
        int microBatches = shape.rows() / shape.microBatch();
        return draftForShape
                .with("train.global_batch", shape.rows())
                .with("train.micro_batch", shape.microBatch())
                .with("train.accumulate", microBatches / workers)
                .with("train.recompute_layers", shape.activationCheckpointing() ? layers : 0)
                .with("cluster.workers.max", workers);
    }

    @Override
    public double stepSeconds(FinetuneRule.StepConfig shape) {
        return stepSecondsCache.computeIfAbsent(shape, key -> {
            RunSpec.Training run =
                    read(draftForShape(shape).withAll(probeOverrides)).training();
            Workload workload = Workload.of(run);
            int workers = workers(run);
            if (hardware.hasGpus()) {
                return local
                        ? measureStepSeconds(run, workload, workers)
                        : GpuStepTimeEstimate.stepSeconds(run, workload, workers);
            }
            if (local) {
                return measureStepSeconds(run, workload, workers);
            }
            if (!DeviceFingerprint.hasNativeBf16(Placement.HOST)) {
                // This CPU has no native bf16, so measure in fp32 to avoid timing an emulation.
                run = read(draftForShape(shape).withAll(probeOverrides).with("train.precision", "fp32"))
                        .training();
            }
            double leaves = run.train().leaves();
            return measureStepSeconds(run, workload, 1) * Math.ceil(leaves / workers) / leaves;
        });
    }

    private double measureStepSeconds(RunSpec.Training run, Workload workload, int workers) {
        return (kind == RunKind.GRPO ? GRPO_PROBE_CORRECTION : PROBE_CORRECTION)
                * new ThroughputProbe(run, workload)
                        .plan(WorkerLayout.local(workers), null)
                        .stepSeconds();
    }

    private int workers(RunSpec.Training run) {
        return Math.min(
                Math.max(cpuWorkers, hardware.workers()),
                Math.min(run.cluster().maxWorkers(), run.train().leaves()));
    }

    @Override
    public Optional<MemoryShortage> shortage(FinetuneRule.StepConfig shape) {
        return shortageOf(draftForShape(shape));
    }

    private Optional<MemoryShortage> shortageOf(RecipeDraft candidate) {
        RunSpec.Training run = read(candidate).training();
        if (hardware.hasGpus()) {
            // The user's overrides may select a precision that the GPU does not support.
            gpuRefusal(run.model().spec(), run.train().precision()).ifPresent(reason -> {
                throw new DeviceMissingException(reason);
            });
        }
        return hardware.shortage(run, workers(run));
    }

    @Override
    public int cpuWorkers() {
        return cpuWorkers;
    }

    @Override
    public int gpus() {
        return hardware.gpus().size();
    }

    /**
     * Parses a draft as if it were the output folder's recipe, after adding placeholders for required keys and the
     * user's overrides.
     */
    private Recipe read(RecipeDraft candidate) {
        RecipeDraft complete = candidate
                .withDefault("train.steps", request.sets("train.epochs") ? 0 : 1)
                .withDefault("train.global_batch", 1)
                .withDefault("train.micro_batch", 1)
                .withAll(overrides);
        Path file = folder.dir().resolve(".recipe.yaml");
        try {
            try {
                Files.writeString(file, complete.yaml());
                return RecipeOptions.read(command, file, List.of(), null);
            } finally {
                Files.deleteIfExists(file);
            }
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }
}
