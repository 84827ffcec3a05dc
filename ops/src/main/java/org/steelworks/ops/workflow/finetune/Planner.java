package org.steelworks.ops.workflow.finetune;

import static org.steelworks.core.json.Mappers.JSON;

import java.io.BufferedReader;
import java.io.IOException;
import java.io.Writer;
import java.nio.file.FileStore;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.IntSummaryStatistics;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.function.DoubleSupplier;
import java.util.stream.Stream;
import org.steelworks.core.hub.DataPart;
import org.steelworks.core.hub.HubPart;
import org.steelworks.core.recipe.Recipe;
import org.steelworks.core.recipe.TemplateDefault;
import org.steelworks.core.spec.ClusterSpec;
import org.steelworks.core.spec.DistillSpec;
import org.steelworks.core.spec.ExamplesSpec;
import org.steelworks.core.spec.ModelSpec;
import org.steelworks.core.spec.ObjectiveSpec;
import org.steelworks.core.spec.RunKind;
import org.steelworks.core.spec.RunSpec;
import org.steelworks.core.spec.TrainSpec;
import org.steelworks.core.tensor.DType;
import org.steelworks.data.finetune.example.DataLayout;
import org.steelworks.data.finetune.example.ExampleSplit;
import org.steelworks.data.shard.PackedWith;
import org.steelworks.data.shard.ShardIndex;
import org.steelworks.gpu.model.CudaSupportRule;
import org.steelworks.gpu.plan.OverheadPlan;
import org.steelworks.ops.run.export.ModelExporter;
import org.steelworks.ops.run.export.UntrainedTokens;
import org.steelworks.ops.run.finetune.ReferenceAnswerCheck;
import org.steelworks.ops.run.finetune.UntrainedEos;
import org.steelworks.ops.run.recipe.StartingModel;
import org.steelworks.ops.run.report.ModelSizes;
import org.steelworks.ops.workflow.train.LocalDevices;

/**
 * Plans a fine-tuning run. Splits the dataset, measures example lengths and step time, and writes a recipe with the
 * hyperparameters that {@link FinetuneRule} chooses.
 */
final class Planner {
    private static final String SAMPLE = "sample.jsonl";
    private static final int SAMPLE_ROWS = 2_000;
    private static final int SAMPLE_CHARACTERS = 2_000_000;

    /** The minimum fraction of tokens that emptying the default system prompt must save. */
    private static final double MIN_TOKEN_SAVING = 0.1;

    private static final int MIN_EXAMPLES_FOR_EMPTY_SYSTEM = 200;

    private static final int COMPLETIONS = 8;

    private final FinetuneConsole console;
    private final Request request;
    private final OutputFolder folder;
    private final boolean local;
    private final boolean deviceRequested;
    private final DraftReader reader;
    private final DocumentReader documents;
    private final ModelTrials trials;
    private final TeacherPlanner teacherPlanner;
    private final EpisodePlanner episodes;
    private final Consumer<String> log;
    private final DoubleSupplier clock;
    private RecipeDraft draft = new RecipeDraft();
    private Hardware hardware;
    private RunKind kind;
    private Optional<ModelSpec> teacher = Optional.empty();
    private int layers;
    private int cpuWorkers = 1;
    private boolean hasUntrainedTokens;
    private JobResults results = JobResults.MODEL;

    /** Whether the data has prompts without answers, which a student answers for its teacher. */
    private boolean barePrompts;

    /** Recipe overrides that apply only while measuring. */
    private List<String> probeOverrides = List.of();

    /**
     * @param deviceRequested whether the user specified the device
     * @param workerSettings the recipe overrides derived from {@code --workers} and {@code --threads}
     * @param clock supplies the seconds since the command started
     */
    Planner(
            FinetuneConsole console,
            Request request,
            OutputFolder folder,
            Hardware hardware,
            boolean deviceRequested,
            List<String> workerSettings,
            DoubleSupplier clock) {
        this.clock = clock;
        this.console = console;
        this.request = request;
        this.folder = folder;
        this.hardware = hardware;
        this.local = hardware.local();
        this.deviceRequested = deviceRequested;
        this.reader = new DraftReader(
                console,
                request,
                folder,
                Stream.concat(request.settings().stream(), workerSettings.stream())
                        .toList());
        this.trials = new ModelTrials(reader, local, clock);
        this.teacherPlanner = new TeacherPlanner(reader, trials);
        this.episodes = new EpisodePlanner(reader, trials);
        this.log = console::println;
        this.documents = new DocumentReader(request.reading(), log);
    }

    /** Shows how the data would be read. It needs the model's tokenizer, but not its weights. */
    void preview() throws IOException {
        DataLayout layout = detectLayout();
        if (kind == RunKind.PRETRAIN) {
            DocumentSplit split = DocumentSplit.write(documents, layout, validation(), folder.split());
            log.accept("Data:   plain text, so continued pretraining");
            teacherPlanner.checkForDocuments(draft);
            FirstExample.ofDocuments(split).forEach(log);
        } else if (request.hasEnvironment()) {
            splitTasks(layout);
            episodes.measurePrompts(sampleRecipe().training(), List.of(SAMPLE));
        } else {
            ExampleSplit split = splitExamples(layout);
            Recipe recipe = sampleRecipe();
            Optional<RecipeDraft> taught = hasOwnTemplate(recipe) ? Optional.empty() : teachersFormat(recipe);
            if (taught.isPresent()) {
                log.accept(FormatPlanner.CHOSEN);
                draft = taught.get();
            }
            describeExamples(planThinking(split), layout, split);
        }
    }

    private DataLayout detectLayout() throws IOException {
        List<Path> data = console.localData(request.data(), DataPart.Kind.TRAIN, folder.split());
        // The rows of an environment need no text from which to detect their columns.
        DataLayout layout = request.hasEnvironment()
                ? new DataLayout(data, DataLayout.Content.QUESTIONS, request.columns())
                : documents.detect(data, request.columns(), !request.reward().isEmpty());
        barePrompts = request.hasTeacher() && layout.hasOnlyPrompts();
        if (barePrompts) {
            layout = documents.detect(data, request.columns(), true);
        }
        layout.roles().lines().forEach(log);
        kind = kind(layout.content());
        draft = draft.with("kind", kind.key()).withText("model.init", request.model());
        draft = teacherPlanner.addTo(draft, kind, barePrompts);
        return layout;
    }

    private void showFirstExample(ExampleLengths lengths) {
        (barePrompts ? FirstExample.ofPrompts(lengths) : FirstExample.ofExamples(lengths)).forEach(log);
    }

    private List<Path> validation() throws IOException {
        List<Path> paths = console.localData(request.validation(), DataPart.Kind.VALIDATION, folder.split());
        documents.refuseTokens(paths);
        return paths;
    }

    void askFor(JobResults wanted) {
        results = wanted;
    }

    /** Writes the data and the recipe. */
    void plan() throws Exception {
        DataLayout layout = detectLayout();
        FinetuneRule rule = kind == RunKind.PRETRAIN
                ? prepareDocuments(layout, validation())
                : request.hasEnvironment() ? prepareEpisodes(layout) : prepareExamples(layout);
        StepCosts costs = costs();
        long teacherParameters = teacher.map(ModelSizes::parameters).orElse(0L);
        double startupSeconds = OverheadPlan.seconds(
                4 * (rule.model().parameters() + teacherParameters),
                4 * rule.model().parameters(),
                1,
                1);
        FinetuneRule.Choice choice = rule.choose(costs, request.seconds(), startupSeconds + elapsedSeconds());
        Recipe initialRecipe = reader.read(costs.draftForShape(choice.shape()));
        requireDisk(initialRecipe.training());
        console.download(initialRecipe);
        if (local && !request.hasEnvironment()) {
            // All input is validated by now.
            console.note("Answering held-out questions with the starting model"
                    + (request.hasTeacher() ? " and the teacher" : ""));
            trials.initialAnswers(initialRecipe.training());
        }
        if (request.hasTeacher()) {
            costs = teacherPlanner.withWeight(costs, initialRecipe.training(), rule.data());
        }
        if (local) {
            choice = rule.choose(costs, request.seconds(), startupSeconds + elapsedSeconds() + trials.answerSeconds());
        }
        requireDisk(reader.read(costs.draftForShape(choice.shape())).training());
        describeGpus(costs, choice.shape());
        FinetuneWording.reasons(rule, choice).forEach(log);
        UntrainedTokens.warning(initialRecipe.training())
                .ifPresent(warning -> log.accept("warning: " + warning.text()));
        if (!local) {
            log.accept("The steps fit "
                    + (hardware.hasGpus() ? "an assumed speed of the GPUs" : "workers with this machine's CPU")
                    + "; the cluster may be faster or slower.");
        }
        List<String> replacing = request.settings().stream()
                .filter(setting -> !setting.startsWith("grpo.environment."))
                .toList();
        if (!replacing.isEmpty()) {
            log.accept("Your settings replace these choices: " + String.join(", ", replacing));
        }
        if (!request.setsLength()) {
            FinetuneWording.timeWarnings(choice).forEach(log);
        }
        new PlanWriter(reader, costs, local, results, clock, log)
                .write(rule, choice, startupSeconds, trials.answerSeconds());
        Files.deleteIfExists(folder.split().resolve(SAMPLE));
    }

    private StepCosts costs() {
        return new StepCosts(reader, hardware, draft, probeOverrides, kind, layers, cpuWorkers);
    }

    private void requireDisk(RunSpec.Training run) throws IOException {
        FileStore disk = Files.getFileStore(folder.dir());
        // some network file systems report no size
        if (local && disk.getTotalSpace() > 0) {
            new OutputSize(run).requireFreeSpace(disk.getUsableSpace());
        }
    }

    private void describeGpus(StepCosts costs, StepConfig shape) {
        if (hardware.hasGpus()) {
            RunSpec.Training run = reader.read(costs.draftForShape(shape)).training();
            int used = costs.workers(run);
            log.accept(LocalDevices.describe(
                            used, hardware.gpus().get(0), run.train().precision())
                    + (used >= costs.gpus()
                            ? ""
                            : costs.isLimitedByHost(shape)
                                    ? "; all " + costs.gpus() + " would be slower, because they share the host's memory"
                                    : "; the batch or the memory is too small for all " + costs.gpus()));
        }
    }

    private double elapsedSeconds() {
        return clock.getAsDouble();
    }

    private RunKind kind(DataLayout.Content content) {
        if (request.reward().isEmpty() && !request.hasEnvironment()) {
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

    private FinetuneRule prepareDocuments(DataLayout layout, List<Path> validation) throws Exception {
        if (reader.overrides().stream().anyMatch(setting -> setting.startsWith(Request.THINKING_OVERRIDE_PREFIX))) {
            throw new IllegalArgumentException(
                    "--thinking needs questions or conversations, but the data is plain text: omit --thinking");
        }
        DocumentSplit split = DocumentSplit.write(documents, layout, validation, folder.split());
        teacherPlanner.checkForDocuments(draft);
        Path modelDir = console.localModel(Path.of(request.model()), HubPart.TOKENIZER);
        String init = request.model();
        String config =
                Path.of(init).isAbsolute() ? modelDir.resolve("config.json").toString() : init;
        if (!Files.exists(modelDir.resolve("config.json"))) {
            // A pretraining recipe needs that file, which a run or an adapter lacks.
            modelDir = folder.initialModel();
            new ModelExporter(Path.of(init), null, null, console.exportProgress())
                    .toFolder(modelDir.getFileName().toString(), DType.F32, false, List.of(), modelDir);
            init = folder.dir().relativize(modelDir).toString();
            config = init + "/config.json";
        }
        draft = draft.withText("model.init", init)
                .withText("model.config", config)
                .withText("model.tokenizer", init)
                .withPath("data.train", OutputFolder.SPLIT + "/" + DocumentSplit.TRAIN_SHARDS)
                .withPath("data.validation", OutputFolder.SPLIT + "/" + DocumentSplit.HELD_OUT_SHARDS);
        Recipe recipe = reader.read(draft.with("data.sequence_length", 1));
        if (UntrainedTokens.areRecordedIn(modelDir)) {
            console.download(recipe);
            hasUntrainedTokens = UntrainedTokens.of(recipe.training()).isPresent();
        }
        RunSpec.Training run = recipe.training();
        chooseDevice(run);
        DocumentSplit.Shards shards = split.pack(
                modelDir, ModelSizes.contextLength(run), reader.userDraft().count("data.sequence_length"));
        if (results != JobResults.MODEL) {
            split.addTextToHeldOutShards();
        }
        ShardIndex index = shards.train();
        int ignoreIndex = PackedWith.ignoreIndex(List.of(PackedWith.of(DocumentSplit.TRAIN_SHARDS, index, false)))
                .orElseThrow();
        draft = draft.with("train.ignore_index", ignoreIndex).with("train.loss.normalize", "token");
        log.accept(String.format(
                Locale.ROOT,
                "Data:   plain text with %,d tokens, so continued pretraining; %s held out%s",
                index.tokens(),
                request.validation().isEmpty() ? "some passages are" : "the text of --validation is",
                split.droppedCount() == 0
                        ? ""
                        : ", and " + split.droppedCount() + " duplicate or unreadable documents are left out"));
        FirstExample.ofDocuments(split).forEach(log);
        int length = index.blockLength() - 1;
        // The index also counts the blocks that only fill up the last of several shards.
        long blocks = (index.tokens() + length) / index.blockLength();
        return rule(
                run, true, new FinetuneRule.Data(kind, blocks, shards.heldOut().blocks(), List.of(length), length));
    }

    private ExampleSplit splitExamples(DataLayout layout) throws IOException {
        ExampleSplit split = barePrompts || request.sets("distill.on_policy")
                ? ExampleSplit.writeWithBarePrompts(layout, validation(), folder.split())
                : ExampleSplit.write(
                        layout,
                        validation(),
                        kind,
                        request.hasEnvironment()
                                ? ReferenceAnswerCheck.forEpisodes(
                                        !request.reward().isEmpty())
                                : ReferenceAnswerCheck.named(String.join(" ", request.reward())),
                        folder.split());
        draft = draft.withPath("data.train", OutputFolder.SPLIT + "/" + ExampleSplit.TRAIN)
                .withPath("data.validation", OutputFolder.SPLIT + "/" + ExampleSplit.HELD_OUT);
        new TreeMap<>(layout.fields()).forEach((role, column) -> draft = draft.withText(role.recipeKey(), column));
        addObjective();
        return split;
    }

    private ThinkingPlanner.Plan planThinking(ExampleSplit split) throws IOException {
        return new ThinkingPlanner(reader, split, candidate -> measuringRecipe(candidate, SAMPLE)).plan(draft);
    }

    /** Adopts the thinking mode and the system prompt, and reports the examples as they are trained. */
    private ExampleLengths describeExamples(ThinkingPlanner.Plan thinking, DataLayout layout, ExampleSplit split)
            throws IOException {
        draft = thinking.draft();
        thinking.report().forEach(log);
        log.accept(String.format(
                Locale.ROOT,
                "Data:   %s, so %s; %,d to train on and %,d held out",
                kind.hasRewards()
                        ? "prompts with a reward"
                        : barePrompts ? "prompts without answers" : name(layout.content()),
                kind,
                split.train(),
                split.heldOut()));
        thinking.reasons().forEach(log);
        ExampleLengths lengths = withEmptySystem(thinking.lengths(), split);
        showFirstExample(lengths);
        return lengths;
    }

    /** Chooses the template, and returns a recipe on a sample of the training examples. */
    private Recipe sampleRecipe() throws IOException {
        writeSample();
        probeOverrides =
                List.of("data.train=[{path: " + OutputFolder.SPLIT + "/" + SAMPLE + "}]", "data.validation=[]");
        Recipe recipe = measuringRecipe(SAMPLE);
        console.downloadTokenizer(recipe);
        teacherPlanner.check(recipe);
        draft = draft.with("data.template", recipe.training().examples().template());
        return recipe;
    }

    /** Splits the rows of an environment, and checks that it answers before anything is downloaded. */
    private ExampleSplit splitTasks(DataLayout layout) throws IOException {
        ExampleSplit split = splitExamples(layout);
        split.report().forEach(log);
        log.accept(String.format(
                Locale.ROOT,
                "Data:   tasks of an environment, so %s; %,d to train on and %,d held out",
                kind,
                split.train(),
                split.heldOut()));
        draft = draft.with(
                "grpo.completions",
                episodes.groupSize(measuringRecipe(ExampleSplit.TRAIN).training(), hardware.hasGpus()));
        return split;
    }

    private FinetuneRule prepareEpisodes(DataLayout layout) throws IOException {
        ExampleSplit split = splitTasks(layout);
        Recipe recipe = sampleRecipe();
        RunSpec.Training run = recipe.training();
        IntSummaryStatistics prompts = episodes.measurePrompts(run, List.of(SAMPLE, ExampleSplit.HELD_OUT));
        chooseDevice(run);
        requireMemory(run);
        console.download(recipe);
        hasUntrainedTokens = UntrainedTokens.of(run).isPresent();
        FinetuneRule rule = rule(run, true, episodes.data(run, split, prompts));
        apply(episodes.chooseLength(draft, rule, prompts, rule.quantizes(costsOfShortAnswers())));
        return rule;
    }

    private FinetuneRule prepareExamples(DataLayout layout) throws IOException {
        ExampleSplit split = splitExamples(layout);
        Recipe recipe = sampleRecipe();
        ThinkingPlanner.Plan thinking = planThinking(split);
        chooseDevice(recipe.training());
        requireMemory(recipe.training());
        console.download(recipe);
        hasUntrainedTokens = UntrainedTokens.of(recipe.training()).isPresent();
        String ownFormat = draft.yaml();
        boolean trainedOnChatTokens = chooseFormat(recipe);
        if (!draft.yaml().equals(ownFormat)) {
            recipe = measuringRecipe(SAMPLE);
            thinking = planThinking(split);
        }
        ExampleLengths lengths = describeExamples(thinking, layout, split);
        FinetuneRule rule = rule(
                recipe.training(),
                trainedOnChatTokens,
                new FinetuneRule.Data(
                        kind,
                        split.train(),
                        split.heldOut(),
                        lengths.sortedLengths(),
                        lengths.meanTargetTokens(),
                        lengths.sharedPrefix(),
                        ExampleLengths.ofUsable(
                                        measuringRecipe(ExampleSplit.HELD_OUT).training())
                                .sortedLengths()));
        if (!recipe.training().traits().hasRollouts()) {
            return rule;
        }
        SamplingPlanner sampling = new SamplingPlanner(reader, trials, rule.quantizes(costsOfShortAnswers()));
        if (kind.readsPromptsOnly()) {
            apply(sampling.forRewards(draft, rule.shapes().maxLength(), lengths));
        } else {
            int contextLength = rule.model().contextLength();
            SamplingPlanner.Choice choice = sampling.forStudent(draft, contextLength, barePrompts);
            apply(choice);
            return new FinetuneRule(
                    rule.model(),
                    rule.data().withSampledAnswers(choice.newTokens(), contextLength),
                    rule.method(),
                    rule.choosesLayers());
        }
        return rule;
    }

    /**
     * Replaces a chat format that the model was not trained on, by the teacher's or by the plain one.
     *
     * @return whether the format can be learnt without training the embeddings
     */
    private boolean chooseFormat(Recipe recipe) throws IOException {
        Optional<UntrainedEos> untrained = UntrainedEos.of(recipe.training());
        boolean isOwn = hasOwnTemplate(recipe) && untrained.isEmpty();
        boolean isTrained = isOwn
                || (untrained.isEmpty()
                        && recipe.training().examples().template().equals(ExamplesSpec.PLAIN));
        Optional<RecipeDraft> taught = isOwn ? Optional.empty() : teachersFormat(recipe);
        if (taught.isPresent()) {
            RunSpec.Training run = measuringRecipe(taught.get(), SAMPLE).training();
            untrained = UntrainedEos.of(run);
            // Given answers would still have the untrained token, in the cross-entropy and in the held-out loss.
            boolean isReplaced = barePrompts
                    && untrained.filter(eos -> eos.isReplacedIn(run)).isPresent();
            if (isReplaced || !prefersPlain(untrained, recipe)) {
                log.accept(FormatPlanner.CHOSEN);
                draft = taught.get();
                return isReplaced || (isTrained && untrained.isEmpty());
            }
        }
        if (prefersPlain(untrained, recipe)) {
            log.accept("Format: plain, because the model was not trained on the end token "
                    + untrained.orElseThrow().token() + " of " + (taught.isPresent() ? "the teacher's" : "its")
                    + " chat format");
            draft = draft.with("data.template", ExamplesSpec.PLAIN);
            return true;
        }
        return isTrained;
    }

    private static boolean hasOwnTemplate(Recipe recipe) throws IOException {
        return StartingModel.of(recipe.training().model()).template().isPresent();
    }

    /** The teacher's format never replaces the user's choice. */
    private Optional<RecipeDraft> teachersFormat(Recipe recipe) throws IOException {
        return request.hasTeacher() && TemplateDefault.applies(recipe)
                ? new FormatPlanner(reader, candidate -> measuringRecipe(candidate, SAMPLE)).applyTo(draft)
                : Optional.empty();
    }

    private boolean prefersPlain(Optional<UntrainedEos> untrained, Recipe recipe) {
        return untrained.filter(UntrainedEos::plainEosTrained).isPresent() && mayUsePlain(recipe);
    }

    /** Returns a recipe whose only data is one file of the split. */
    private Recipe measuringRecipe(String file) {
        return measuringRecipe(draft, file);
    }

    private Recipe measuringRecipe(RecipeDraft candidate, String file) {
        return reader.read(candidate
                .withAll(probeOverrides)
                .withPath("data.train", OutputFolder.SPLIT + "/" + file)
                .with(kind.readsPromptsOnly() ? "grpo.prompt_tokens" : "data.sequence_length", 1)
                .withAll(kind.readsPromptsOnly() ? List.of("grpo.new_tokens=1") : List.of()));
    }

    /**
     * Whether the plain template may be chosen. It never replaces the user's choice. With {@code --full}, it does not
     * replace the model's template either, because full training on given answers can learn the end token.
     */
    private boolean mayUsePlain(Recipe recipe) {
        return TemplateDefault.applies(recipe)
                && (request.method() != FinetuneRule.Method.FULL || kind.readsPromptsOnly());
    }

    private static String name(DataLayout.Content content) {
        return switch (content) {
            case PAIRS -> "preference pairs";
            case CONVERSATIONS -> "conversations";
            default -> "questions with answers";
        };
    }

    private void addObjective() {
        if (kind.hasPairs()) {
            // precomputing the reference would score all pairs, including those that the run has no time for
            draft = draft.with("dpo.beta", FinetuneDefaults.DPO_BETA)
                    .with("dpo.sft_weight", FinetuneDefaults.DPO_SFT_WEIGHT)
                    .with("dpo.keep_reference", false);
        } else if (kind.hasRewards()) {
            boolean builtIn = ObjectiveSpec.Grpo.REWARDS.contains(String.join(" ", request.reward()));
            // A short run stays close to the initial policy without a KL penalty. If all rewards of a step were equal,
            // an entropy bonus would be the only gradient, and Adam would scale it up to a full update.
            draft = draft.with("grpo.completions", COMPLETIONS)
                    .with("grpo.entropy", 0.0)
                    .with("grpo.kl", 0.0);
            if (builtIn) {
                draft = draft.with("grpo.reward.name", request.reward().get(0));
            } else if (!request.reward().isEmpty()) {
                draft = draft.with("grpo.reward.command", JSON.valueToTree(request.reward()))
                        .with("grpo.reward.record", true);
            }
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
    private ExampleLengths withEmptySystem(ExampleLengths original, ExampleSplit split) throws IOException {
        if (!kind.imitatesAnswers() || split.train() < MIN_EXAMPLES_FOR_EMPTY_SYSTEM) {
            return original;
        }
        if (StartingModel.of(measuringRecipe(SAMPLE).training().model())
                .conventions()
                .isFineTuned()) {
            // The model has learnt to answer after its system prompt.
            return original;
        }
        RecipeDraft emptySystemDraft = draft.withText("data.system", "");
        ExampleLengths shorter;
        try {
            shorter = ExampleLengths.of(
                    reader.read(emptySystemDraft.withAll(probeOverrides).with("data.sequence_length", 1))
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

    private void apply(SamplingPlanner.Choice sampling) {
        draft = sampling.draft();
        probeOverrides = Stream.concat(probeOverrides.stream(), sampling.probeOverrides().stream())
                .toList();
    }

    /** Falls back to the CPU if no GPU kernel supports the model or its teacher, unless the user asked for a GPU. */
    private void chooseDevice(RunSpec.Training run) {
        if (!hardware.hasGpus() || deviceRequested) {
            return;
        }
        ModelSpec model = run.model().spec();
        Optional<ModelSpec> unsupported = Stream.concat(
                        Stream.of(model), run.train().distill().map(DistillSpec::teacher).stream())
                .filter(spec ->
                        hardware.gpuRefusal(spec, TrainSpec.Precision.FP32).isPresent())
                .findFirst();
        if (unsupported.isPresent()) {
            log.accept("Device: the CPU, because attention on a GPU does not support "
                    + (unsupported.get().equals(model) ? "this model" : "the teacher") + "'s head size of "
                    + CudaSupportRule.leastAlignedHeadSize(unsupported.get()));
            hardware = hardware.withoutGpus();
        }
    }

    /** Refuses a model that cannot fit the GPU, or a teacher that cannot fit, before any weights are downloaded. */
    private void requireMemory(RunSpec.Training run) {
        if (!hardware.hasGpus() && !request.hasTeacher()) {
            return;
        }
        RecipeDraft savedDraft = draft;
        FinetuneRule smallest = rule(run, true, new FinetuneRule.Data(kind, 1, 1, List.of(1), 1));
        smallest.requireMemory(costsOfShortAnswers());
        draft = savedDraft;
    }

    /** Returns the costs before the length of GRPO's answers is chosen. */
    private StepCosts costsOfShortAnswers() {
        return kind.readsPromptsOnly() ? costs().with("grpo.new_tokens", 1) : costs();
    }

    private FinetuneRule rule(RunSpec.Training run, boolean trainedOnChatTokens, FinetuneRule.Data data) {
        ModelSpec model = run.model().spec();
        teacher = run.train().distill().map(DistillSpec::teacher);
        layers = model.layers();
        FinetuneRule.Model modelInfo = new FinetuneRule.Model(
                ModelSizes.parameters(model),
                model.hiddenSize(),
                ModelSizes.contextLength(run),
                !model.feedForward().mixesPositions(),
                trainedOnChatTokens,
                hasUntrainedTokens);
        // A tiny model's matmuls are too small to benefit from multiple threads or CPU bf16.
        boolean mixedPrecision = !modelInfo.isTiny() && hardware.cpuBf16();
        // One multi-threaded worker needs only one copy of the model, and a small batch cannot keep a second worker
        // busy.
        int threads = modelInfo.isTiny() ? 1 : Runtime.getRuntime().availableProcessors();
        if (hardware.hasGpus()) {
            draft = draft.with("train.device", TrainSpec.Device.CUDA.key())
                    .with("train.reduce_dtype", TrainSpec.ReduceDtype.BF16.key());
            mixedPrecision =
                    hardware.gpuRefusal(run, TrainSpec.Precision.BF16_MIXED).isEmpty();
            threads = Math.max(
                    1,
                    Math.min(ClusterSpec.CUDA_THREADS, threads / hardware.gpus().size()));
        } else {
            threads = (int) Math.max(
                    1, threads / reader.userDraft().count(BatchRule.MIN_WORKERS).orElse(1));
        }
        draft = draft.with("train.precision", mixedPrecision ? "bf16-mixed" : "fp32");
        if (local) {
            draft = draft.with("cluster.threads_per_worker", threads);
        }
        // LoRA workers share the frozen weights, and wait for each other once per step instead of once per operation.
        boolean userSetsLayout = reader.overrides().stream().anyMatch(setting -> setting.startsWith("cluster"))
                || Stream.of("cluster", "train.global_batch", "train.micro_batch", "train.accumulate")
                        .anyMatch(request::sets);
        cpuWorkers = local && !hardware.hasGpus() && threads % 2 == 0 && !userSetsLayout ? 2 : 1;
        boolean choosesLayers = !request.setsLength() && !request.sets("lora.targets") && !request.sets("lora.layers");
        boolean mixesRows =
                teacher.filter(spec -> spec.feedForward().mixesPositions()).isPresent();
        return new FinetuneRule(modelInfo, mixesRows ? data.withoutPacking() : data, request.method(), choosesLayers);
    }
}
