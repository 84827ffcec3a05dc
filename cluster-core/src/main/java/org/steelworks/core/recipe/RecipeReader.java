package org.steelworks.core.recipe;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.CharacterCodingException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.function.Function;
import org.steelworks.core.hub.HubModels;
import org.steelworks.core.hub.HubName;
import org.steelworks.core.hub.HubUse;
import org.steelworks.core.hub.StepName;
import org.steelworks.core.ledger.Mixture;
import org.steelworks.core.recipe.RecipeProblem.Code;
import org.steelworks.core.recipe.YamlValue.Place;
import org.steelworks.core.spec.CheckpointSpec;
import org.steelworks.core.spec.ClusterSpec;
import org.steelworks.core.spec.DataSpec;
import org.steelworks.core.spec.DataSpec.ShardSource;
import org.steelworks.core.spec.EvaluationSpec;
import org.steelworks.core.spec.ExamplesSpec;
import org.steelworks.core.spec.ForkSpec;
import org.steelworks.core.spec.ModelSource;
import org.steelworks.core.spec.ModelSpec;
import org.steelworks.core.spec.ObjectiveSpec;
import org.steelworks.core.spec.PrepareSpec;
import org.steelworks.core.spec.RunKind;
import org.steelworks.core.spec.RunSpec;
import org.steelworks.core.spec.TrainSpec;
import org.steelworks.core.spec.VerificationSpec;

/**
 * Reads recipes, the only parser of them. Strict: unknown keys, wrong types, contradictions and keys of another kind of
 * run are refused, all at once, each with place, key, reason and advice. Precedence of values: {@code --set},
 * environment, file, built-in. Relative paths are resolved against the recipe's folder. A hub name is pinned to a
 * commit, and the run gets the folder that its files have in the cache. Thread-safe.
 */
public final class RecipeReader {
    /** Largest recipe: its text must fit into one message between nodes. */
    public static final int MAX_BYTES = 128 << 10;

    /** Target of what is only read, where tokens are marked; no token has that id. */
    private static final int NOT_LEARNT = -100;

    private static final String INIT = "model.init";
    /** A pipeline takes no workers, whatever this says. */
    private static final ClusterSpec UNUSED = new ClusterSpec(1, 1, 1, 1, ClusterSpec.OtherMachines.WAIT);

    private final Function<Path, ModelSpec> modelConfigs;
    private final Function<ModelSource, String> templates;
    private final HubModels hub;
    /** The folder of the run whose {@link KeptInputs} are used; null for the recipe's folder. */
    private final Path run;

    /**
     * Creates a reader.
     *
     * @param modelConfigs reads a model's {@code config.json}, or what a folder with a model says; throws {@link IllegalArgumentException} or
     *     {@link UncheckedIOException} with a message for people where it cannot
     */
    public RecipeReader(Function<Path, ModelSpec> modelConfigs) {
        this(modelConfigs, model -> ExamplesSpec.QWEN);
    }

    /**
     * Creates a reader that looks at chat templates, too.
     *
     * @param templates gives the default of {@code data.template} for a starting model
     */
    public RecipeReader(Function<Path, ModelSpec> modelConfigs, Function<ModelSource, String> templates) {
        this(modelConfigs, templates, HubModels.NONE, null);
    }

    private RecipeReader(
            Function<Path, ModelSpec> modelConfigs, Function<ModelSource, String> templates, HubModels hub, Path run) {
        this.modelConfigs = modelConfigs;
        this.templates = templates;
        this.hub = hub;
        this.run = run;
    }

    /** The reader for a run that exists: a hub name without a commit takes that of the run's resolved recipe. */
    public RecipeReader resuming(String resolvedYaml, Path dir) {
        return withHub(hub.keeping(hubNames(resolvedYaml, "recipe of the run", dir)))
                .forRun(dir);
    }

    /** The same reader with another source of hub models. */
    public RecipeReader withHub(HubModels models) {
        return new RecipeReader(modelConfigs, templates, models, run);
    }

    /** The reader for a recipe that is outside the folder of its run. */
    public RecipeReader forRun(Path dir) {
        return new RecipeReader(modelConfigs, templates, hub, dir);
    }

    /**
     * Reads a recipe file.
     *
     * @throws RecipeException when the file cannot be read or is refused
     */
    public Recipe read(Path file, Overrides overrides) {
        Path absolute = file.toAbsolutePath().normalize();
        return read(text(file), file.toString(), absolute.getParent(), overrides);
    }

    /**
     * Reads a recipe's text.
     *
     * @param name what messages call it
     * @param folder against which relative paths are resolved
     * @throws RecipeException when it is refused
     */
    public Recipe read(String text, String name, Path folder, Overrides overrides) {
        return TemplateDefault.ofModel(read(parsed(text, name), name, folder, overrides, null), templates);
    }

    /** @param before the model of the stage before, where the recipe is a later stage of a pipeline; else null */
    private Recipe read(YamlValue root, String name, Path folder, Overrides overrides, ModelSpec before) {
        RecipeValues values = values(root, name, folder, overrides, before != null);
        RunKind kind = values.kind();
        if (kind.trains()) {
            KeptInputs.apply(values, run == null ? folder : run);
        }
        values.pin(kind, hub, folder);
        List<Recipe> stages = kind == RunKind.PIPELINE ? stages(values, name, folder, overrides) : List.of();
        RunSpec spec =
                switch (kind) {
                    case PREPARE -> cleaning(values);
                    case PRETRAIN, SFT, DPO, GRPO -> training(kind, values, before);
                    case EVAL -> scoring(values);
                    case VERIFY -> verifying(values);
                    case PIPELINE -> new RunSpec(kind, null, null, null, null, UNUSED);
                };
        return new Recipe(spec, values.settings(kind), stages);
    }

    /** Reads all stages. */
    private List<Recipe> stages(RecipeValues values, String name, Path folder, Overrides overrides) {
        List<Recipe> stages = new ArrayList<>();
        ModelSpec before = null;
        for (Object given : (List<?>) values.get(RecipeKeys.STAGES)) {
            YamlValue stage = (YamlValue) given;
            int number = stages.size() + 1;
            try {
                Recipe read = stage(source(stage, name, folder), number, folder, overrides.ofStage(number), before);
                stages.add(read);
                before = read.spec().kind().trains() ? read.spec().model().spec() : before;
            } catch (RecipeException e) {
                // what later stages begin with depends on this one: they are not looked at
                throw ofStage(number, e);
            }
        }
        return stages;
    }

    static RecipeException ofStage(int number, RecipeException refused) {
        return new RecipeException(refused.problems().stream()
                .map(problem -> problem.ofStage(number))
                .toList());
    }

    private Recipe stage(Source source, int number, Path folder, Overrides overrides, ModelSpec before) {
        RunKind kind = values(source.root(), source.name(), source.folder(), overrides, before != null)
                .kind();
        return forRun((run == null ? folder : run).resolve(number + "-" + kind.key()))
                .read(source.root(), source.name(), source.folder(), overrides, before);
    }

    /** The parsed text of a recipe, what messages call it, and the folder of its relative paths. */
    private record Source(YamlValue root, String name, Path folder) {}

    private static Source source(YamlValue stage, String name, Path folder) {
        YamlValue root = stage;
        String file = name;
        Path place = folder;
        if (stage instanceof YamlValue.Scalar path) {
            Path absolute = folder.resolve(path.text()).toAbsolutePath().normalize();
            file = path.text();
            place = absolute.getParent();
            root = parsed(text(absolute), file);
        }
        requireStage(root);
        return new Source(root, file, place);
    }

    /** Refuses a recipe of a kind that cannot be a stage. */
    static void requireStage(YamlValue root) {
        if (root instanceof YamlValue.Fields fields
                && fields.fields().containsKey("kind")
                && fields.fields().get("kind").value() instanceof YamlValue.Scalar word) {
            refuseStage(word);
        }
    }

    /**
     * The hub names in a recipe and its stages, as they are written. Opens no model and asks no hub.
     *
     * @return empty also where the text is refused
     */
    public List<HubUse> hubNames(String text, String name, Path folder) {
        try {
            return hubNames(new Source(parsed(text, name), name, folder), false);
        } catch (RecipeException e) {
            return List.of();
        }
    }

    private static List<HubUse> hubNames(Source source, boolean follows) {
        RecipeValues values = values(source.root(), source.name(), source.folder(), Overrides.none(), follows);
        List<HubUse> uses = values.hubNames(values.kind());
        boolean trained = false;
        if (values.get(RecipeKeys.STAGES) instanceof List<?> stages) {
            for (Object given : stages) {
                Source stage = source((YamlValue) given, source.name(), source.folder());
                uses.addAll(hubNames(stage, trained));
                trained = trained
                        || values(stage.root(), stage.name(), stage.folder(), Overrides.none(), false)
                                .kind()
                                .trains();
            }
        }
        return uses;
    }

    private static void refuseStage(YamlValue.Scalar kind) {
        if (RunKind.PREPARE.key().equals(kind.text())) {
            throw refusedStage(
                    kind,
                    "a preprocessing job produces documents, which must be packed into shards before anything "
                            + "trains on them",
                    "Clean and pack first, then submit the rest");
        }
        if (RunKind.PIPELINE.key().equals(kind.text())) {
            throw refusedStage(kind, "pipelines cannot be nested", "Name them here instead");
        }
        if (RunKind.VERIFY.key().equals(kind.text())) {
            throw refusedStage(
                    kind, "a verification produces no model for the next stage", "Verify the stages' jobs afterwards");
        }
    }

    private static RecipeException refusedStage(YamlValue kind, String what, String hint) {
        String place = kind.place().toString();
        return new RecipeException(List.of(new RecipeProblem(Code.CONTRADICTION, place, "kind", what, hint)));
    }

    /**
     * Reads what a run's resolved recipe says of the fixed keys, without the files that it names: they may be elsewhere now.
     *
     * @throws RecipeException when the text is refused
     */
    public FixedRecipeKeys fixedKeys(String resolvedYaml, String name, Path folder) {
        RecipeValues values = values(parsed(resolvedYaml, name), name, folder, Overrides.none(), false);
        return FixedRecipeKeys.of(values.kind(), values);
    }

    /**
     * The text of each key of a run's resolved recipe, in the order of a recipe. Opens no file.
     *
     * @throws RecipeException when the text is refused
     */
    public static Map<String, String> texts(String resolvedYaml, String name, Path folder) {
        RecipeValues values = values(parsed(resolvedYaml, name), name, folder, Overrides.none(), false);
        return Setting.texts(values.settings(values.kind()));
    }

    /**
     * What a run's resolved recipe says of its parent; null unless it is a fork. Opens no file.
     *
     * @throws RecipeException when the text is refused
     */
    public static ForkSpec fork(String resolvedYaml, String name, Path folder) {
        return fork(values(parsed(resolvedYaml, name), name, folder, Overrides.none(), false));
    }

    private static ForkSpec fork(RecipeValues values) {
        String run = values.text("fork.run");
        return run == null
                ? null
                : new ForkSpec(run, values.whole("fork.step"), values.list("fork.weights", Double.class));
    }

    /**
     * The tokenizer that a run's resolved recipe names, without looking for it or for any other file.
     *
     * @return a path, or null where the recipe names none
     * @throws RecipeException when the text is refused
     */
    public String tokenizer(String resolvedYaml, String name, Path folder) {
        Object named = values(parsed(resolvedYaml, name), name, folder, Overrides.none(), false)
                .get("model.tokenizer");
        return named instanceof HubName pinned ? hub.folder(pinned).toString() : (String) named;
    }

    /**
     * The objective of a run of that kind whose recipe says nothing of it but some options.
     *
     * @param options as of {@link Overrides}
     * @throws RecipeException when an option is refused
     */
    public static ObjectiveSpec objective(RunKind kind, List<String> options) {
        String needed = "kind: " + kind.key()
                + "\nmodel: {init: model}\ndata: {train: [{path: rows}]}\ntrain: {global_batch: 1}\n";
        RecipeValues values = values(parsed(needed, ""), "", Path.of(""), new Overrides(options, Map.of()), false);
        return TuningKeys.objective(kind, values);
    }

    static YamlValue parsed(String text, String name) {
        if (text.length() > MAX_BYTES) {
            throw unreadable(Path.of(name), "it is larger than " + MAX_BYTES + " bytes", "Is it a recipe?");
        }
        return YamlText.parse(text, line -> new Place(Origin.Kind.FILE, name, line));
    }

    /** @param follows whether it begins with the model of a stage before, whatever it would alone */
    static RecipeValues values(YamlValue root, String name, Path folder, Overrides overrides, boolean follows) {
        RecipeValues values = new RecipeValues(name);
        values.addFile(root);
        Overrides own = overrides.without(values.stages());
        values.addEnvironment(own.environment());
        values.addOptions(own.options());
        RunKind kind = values.kind();
        if (kind != null) {
            if (follows) {
                values.leaveOpen(kind == RunKind.EVAL ? "eval.model" : INIT);
            }
            values.readAll(kind, folder);
        }
        values.refuseIfWrong();
        return values;
    }

    private static String text(Path file) {
        try {
            if (!Files.isRegularFile(file)) {
                throw unreadable(file, "there is no such file", "Check the path");
            }
            if (Files.size(file) > MAX_BYTES) {
                throw unreadable(file, "it is larger than " + MAX_BYTES + " bytes", "Is it a recipe?");
            }
            return Files.readString(file);
        } catch (CharacterCodingException e) {
            throw unreadable(file, "it is not UTF-8 text", "Save it as UTF-8");
        } catch (IOException e) {
            throw unreadable(file, "reading failed: " + e, "Check the file's permissions");
        }
    }

    private static RecipeException unreadable(Path file, String what, String hint) {
        return new RecipeException(List.of(new RecipeProblem(Code.UNREADABLE, file.toString(), "", what, hint)));
    }

    private static RunSpec cleaning(RecipeValues values) {
        ClusterSpec cluster = cluster(values, 1, ClusterSpec.OtherMachines.WAIT);
        PrepareSpec prepare = new PrepareSpec(
                values.list("prepare.in", String.class),
                values.text("prepare.recipe"),
                ((List<?>) values.get("prepare.skip_operators"))
                        .stream().map(String.class::cast).toList(),
                values.text("prepare.out"),
                values.text("prepare.document"),
                values.text("prepare.encoding"),
                (boolean) values.get("prepare.trace"),
                ((Long) values.get("prepare.trace_sample")).intValue());
        values.refuseIfWrong();
        return new RunSpec(prepare, cluster);
    }

    private static RunSpec verifying(RecipeValues values) {
        long from = values.whole("verify.from");
        long to = values.whole("verify.to");
        if (to != 0 && from > to) {
            values.contradiction(
                    "verify.from",
                    "the value " + from + " is after verify.to " + to,
                    "Set verify.to to the last step, or to 0 for the newest step in the ledger");
        }
        values.refuseIfWrong();
        return new RunSpec(
                new VerificationSpec(values.text("verify.run"), values.text("verify.checkpoints"), from, to),
                new ClusterSpec(1, values.count("cluster.workers.max"), 1, 1, ClusterSpec.OtherMachines.WAIT));
    }

    private static RunSpec scoring(RecipeValues values) {
        ClusterSpec cluster = cluster(values, 1, ClusterSpec.OtherMachines.WAIT);
        List<String> tasks = values.list("eval.tasks", String.class);
        if (tasks.isEmpty()
                || tasks.stream().distinct().count() < tasks.size()
                || !EvaluationSpec.TASKS.containsAll(tasks)) {
            values.contradiction(
                    "eval.tasks",
                    "the value " + tasks + " is not a list of distinct, known tasks",
                    "There are " + String.join(", ", EvaluationSpec.TASKS));
        }
        if (!EvaluationSpec.EXACT.equals(values.text("eval.reward")) && !tasks.contains("examples")) {
            values.contradiction(
                    "eval.reward",
                    "a reward scores only the task examples",
                    "Add examples to eval.tasks, or leave out eval.reward");
        }
        boolean chat = (boolean) values.get("eval.chat");
        boolean letters = (boolean) values.get("eval.letters");
        boolean reasoned = (boolean) values.get("eval.reasoned");
        if ((letters && (chat || reasoned)) || ("lm-eval".equals(values.text("eval.style")) && (chat || reasoned))) {
            values.contradiction(
                    "eval.letters",
                    "scoring by letter probabilities and scoring by chat answers are both selected",
                    "Leave out eval.chat and eval.reasoned, or eval.letters and the style lm-eval");
        }
        values.refuseIfWrong();
        return new RunSpec(
                new EvaluationSpec(
                        values.text("eval.model"),
                        values.text("eval.tokenizer"),
                        tasks,
                        values.text("eval.data"),
                        values.whole("eval.limit"),
                        values.count("eval.few_shot"),
                        chat,
                        reasoned,
                        (boolean) values.get("eval.partial"),
                        (boolean) values.get("eval.letters"),
                        values.text("eval.style"),
                        values.text("eval.split"),
                        values.text("eval.reward"),
                        values.text("eval.checkpoints"),
                        values.choice("eval.device", TrainSpec.Device.class),
                        values.choice("eval.precision", TrainSpec.Precision.class)),
                cluster);
    }

    private RunSpec training(RunKind kind, RecipeValues values, ModelSpec before) {
        long leaf = values.whole("train.micro_batch") * values.whole("train.accumulate");
        long batch = values.whole("train.global_batch");
        if (batch % leaf != 0) {
            values.contradiction(
                    "train.global_batch",
                    "the value " + batch + " is not a multiple of train.micro_batch x train.accumulate = " + leaf,
                    "Choose " + Math.max(leaf, batch / leaf * leaf) + " or " + (batch / leaf + 1) * leaf);
            values.refuseIfWrong();
        }
        values.derive("train.schedule.micro_steps", batch / leaf * values.whole("train.accumulate"));
        values.derive("train.schedule.decay_steps", values.whole("train.steps"));
        if (TrainSpec.Device.CUDA.key().equals(values.text("train.device"))) {
            values.replaceBuiltIn("cluster.replicas", (long) ClusterSpec.CUDA_REPLICAS);
            values.replaceBuiltIn(FixedRecipeKeys.THREADS, (long) ClusterSpec.CUDA_THREADS);
        }
        if (kind.tunes()) {
            TuningKeys.check(values);
        }
        checkHistory(values);
        ClusterSpec cluster = cluster(
                values,
                values.whole("cluster.replicas"),
                values.choice("cluster.other_machines", ClusterSpec.OtherMachines.class));
        if (cluster.minWorkers() > batch / leaf) {
            values.contradiction(
                    "cluster.workers.min",
                    "the value " + cluster.minWorkers() + " is more than the " + batch / leaf
                            + " leaves of a step (train.global_batch / (micro_batch x accumulate)), and each worker needs "
                            + "at least one",
                    "Lower cluster.workers.min, or train.micro_batch or train.accumulate");
        }
        if (kind.tunes()) {
            ModelSource start = model(values, INIT, before);
            values.refuseIfWrong();
            TrainingLimits.check(kind, values, start.spec());
            TuningKeys.checkModel(kind, values, start.spec());
            values.refuseIfWrong();
            return new RunSpec(
                    kind,
                    start,
                    new DataSpec(List.of(), List.of(), TuningKeys.sequenceLength(kind, values), order(values)),
                    train(values),
                    TuningKeys.examples(values),
                    TuningKeys.objective(kind, values),
                    null,
                    null,
                    null,
                    checkpoint(values),
                    cluster,
                    fork(values));
        }
        ModelSource model = model(values, "model.config", null);
        checkMixture(values);
        values.refuseIfWrong();
        TrainingLimits.check(kind, values, model.spec());
        return new RunSpec(
                kind,
                model,
                data(values),
                train(values),
                null,
                null,
                null,
                null,
                null,
                checkpoint(values),
                cluster,
                fork(values));
    }

    private static void checkHistory(RecipeValues values) {
        long keepEvery = values.whole("checkpoint.keep_every");
        if (keepEvery % values.whole("checkpoint.every_steps") != 0) {
            values.replaceBuiltIn("checkpoint.every_steps", keepEvery);
        }
        long every = values.whole("checkpoint.every_steps");
        if (keepEvery % every != 0) {
            values.contradiction(
                    "checkpoint.keep_every",
                    "the value " + keepEvery + " is not a multiple of checkpoint.every_steps " + every
                            + ", so those steps are not saved",
                    "Choose " + (keepEvery / every + 1) * every + ", or change checkpoint.every_steps");
        }
        boolean forks = values.whole("fork.step") > 0
                || !values.list("fork.weights", Double.class).isEmpty();
        if (forks && values.text("fork.run") == null) {
            values.contradiction("fork.run", "the fork names no run", "Give the parent's folder, or use steel fork");
        }
    }

    /**
     * @param key that names the model's configuration, or a folder with it
     * @param before the model that it begins with where the recipe leaves that open
     */
    private ModelSource model(RecipeValues values, String key, ModelSpec before) {
        if (values.isOpen(key)) {
            checkLength(values, before);
            return new ModelSource(null, LoraKeys.apply(values, before, true), null, values.text("model.tokenizer"));
        }
        Path config = key.equals(INIT) ? StepName.folderOf(Path.of(values.text(key))) : Path.of(values.text(key));
        ModelSpec spec = values.keptModel();
        if (key.equals(INIT) ? !Files.exists(config) : spec == null && !Files.isRegularFile(config)) {
            values.missing(
                    key,
                    "there is no " + (key.equals("model.config") ? "file " : "folder ") + config,
                    "Paths are relative to the recipe's folder");
        } else {
            try {
                // the weights of a hub model may not be there yet
                boolean onHub = key.equals(INIT) && values.isOnHub(key);
                spec = spec != null ? spec : modelConfigs.apply(onHub ? config.resolve("config.json") : config);
                spec = LoraKeys.apply(values, spec, values.text(INIT) != null || values.isOpen(INIT));
                if (key.equals(INIT)) {
                    checkLength(values, spec);
                } else {
                    checkAgainstModel(values, spec);
                }
            } catch (IllegalArgumentException | UncheckedIOException e) {
                values.contradiction(
                        key,
                        config + ": " + e.getMessage(),
                        values.isOnHub(key) ? "Name another model" : "Correct that file");
            }
        }
        return new ModelSource(config.toString(), spec, values.text(INIT), values.text("model.tokenizer"));
    }

    /** Examples are as long as they are: a short model is no reason to refuse the recipe. */
    private static void checkLength(RecipeValues values, ModelSpec spec) {
        if (values.get("data.sequence_length") != null) {
            long length = Math.min(values.whole("data.sequence_length"), spec.maxPositions());
            values.replaceBuiltIn("data.sequence_length", length);
        }
        checkAgainstModel(values, spec);
    }

    private static void checkAgainstModel(RecipeValues values, ModelSpec spec) {
        if (values.get("data.sequence_length") != null && values.whole("data.sequence_length") > spec.maxPositions()) {
            values.contradiction(
                    "data.sequence_length",
                    "the value " + values.whole("data.sequence_length") + " is longer than the model's "
                            + spec.maxPositionsKey() + " " + spec.maxPositions(),
                    "Shorten the sequences or change the model");
        }
        if (values.whole("train.recompute_layers") > spec.layers()) {
            values.contradiction(
                    "train.recompute_layers",
                    "the value " + values.whole("train.recompute_layers") + " is more than the model's " + spec.layers()
                            + " layers",
                    "Use at most " + spec.layers());
        }
    }

    private static void checkMixture(RecipeValues values) {
        try {
            Mixture.wholeWeights(values.list("data.train", ShardSource.class).stream()
                    .map(ShardSource::weight)
                    .toList());
        } catch (IllegalArgumentException e) {
            values.contradiction("data.train", e.getMessage(), "Correct the weights");
        }
    }

    private static DataSpec data(RecipeValues values) {
        return new DataSpec(
                values.list("data.train", ShardSource.class),
                values.list("data.validation", ShardSource.class),
                values.count("data.sequence_length"),
                order(values));
    }

    private static DataSpec.Order order(RecipeValues values) {
        return values.choice("data.order", DataSpec.Order.class);
    }

    private static TrainSpec train(RecipeValues values) {
        return new TrainSpec(
                values.whole("train.steps"),
                values.count("train.global_batch"),
                values.count("train.micro_batch"),
                values.count("train.accumulate"),
                optimizer(values),
                schedule(values),
                values.choice("train.precision", TrainSpec.Precision.class),
                values.whole("train.seed"),
                values.get("train.ignore_index") == null ? NOT_LEARNT : values.count("train.ignore_index"),
                loss(values),
                values.choice("train.non_finite", TrainSpec.NonFinite.class),
                values.whole("train.validate_every"),
                values.count("train.validate_batches"),
                values.count("train.recompute_layers"),
                values.choice("train.device", TrainSpec.Device.class),
                values.list("train.skip_samples", Long.class));
    }

    private static TrainSpec.Optimizer optimizer(RecipeValues values) {
        List<?> betas = (List<?>) values.get("train.optimizer.betas");
        return new TrainSpec.Optimizer(
                values.decimal("train.optimizer.lr"),
                (double) betas.get(0),
                (double) betas.get(1),
                values.decimal("train.optimizer.eps"),
                values.decimal("train.optimizer.weight_decay"),
                values.list("train.optimizer.no_decay", String.class),
                values.decimal("train.optimizer.grad_clip"));
    }

    private static TrainSpec.Schedule schedule(RecipeValues values) {
        return new TrainSpec.Schedule(
                values.choice("train.schedule.name", TrainSpec.Schedule.Shape.class),
                values.whole("train.schedule.warmup_steps"),
                values.decimal("train.schedule.min_lr"),
                values.count("train.schedule.micro_steps"),
                values.whole("train.schedule.decay_steps"));
    }

    private static TrainSpec.Loss loss(RecipeValues values) {
        if (values.get("train.loss.normalize") == null) {
            return new TrainSpec.Loss(TrainSpec.Loss.Normalize.TOKEN, 0, 0, 1);
        }
        return new TrainSpec.Loss(
                values.choice("train.loss.normalize", TrainSpec.Loss.Normalize.class),
                values.decimal("train.loss.z_loss"),
                values.decimal("train.loss.label_smoothing"),
                values.decimal("train.loss.logit_scale"));
    }

    private static CheckpointSpec checkpoint(RecipeValues values) {
        return new CheckpointSpec(
                values.text("checkpoint.dir"),
                values.whole("checkpoint.every_steps"),
                values.decimal("checkpoint.every_minutes"),
                values.count("checkpoint.keep"),
                values.whole("checkpoint.keep_every"));
    }

    private static ClusterSpec cluster(RecipeValues values, long replicas, ClusterSpec.OtherMachines others) {
        long min = values.whole("cluster.workers.min");
        long max = values.whole("cluster.workers.max");
        if (min > max) {
            values.contradiction(
                    "cluster.workers.min",
                    "the value " + min + " is more than cluster.workers.max " + max,
                    "Make min at most max");
            values.refuseIfWrong();
        }
        return new ClusterSpec(
                (int) min, (int) max, (int) replicas, values.count("cluster.threads_per_worker"), others);
    }
}
