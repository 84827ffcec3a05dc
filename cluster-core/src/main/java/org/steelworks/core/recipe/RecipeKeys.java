package org.steelworks.core.recipe;

import static org.steelworks.core.recipe.RecipeKey.Fallback.builtIn;
import static org.steelworks.core.recipe.RecipeKey.Fallback.derivedAs;
import static org.steelworks.core.recipe.RecipeKey.Fallback.mustBeGiven;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.EnumSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import org.steelworks.core.hub.HubPart;
import org.steelworks.core.recipe.RecipeKey.Fallback;
import org.steelworks.core.spec.ClusterSpec;
import org.steelworks.core.spec.DataSpec;
import org.steelworks.core.spec.EvaluationSpec;
import org.steelworks.core.spec.ExamplesSpec;
import org.steelworks.core.spec.ObjectiveSpec;
import org.steelworks.core.spec.PrepareSpec;
import org.steelworks.core.spec.RunKind;
import org.steelworks.core.spec.TrainSpec;

/**
 * All keys of a recipe with their types and built-in values: the only place that knows them. Built-in values are those
 * of the original's pretraining where it has one.
 */
final class RecipeKeys {
    private static final Set<RunKind> PRETRAINING = EnumSet.of(RunKind.PRETRAIN);
    private static final Set<RunKind> TUNING = EnumSet.of(RunKind.SFT, RunKind.DPO, RunKind.GRPO);
    private static final Set<RunKind> TRAINING = EnumSet.of(RunKind.PRETRAIN, RunKind.SFT, RunKind.DPO, RunKind.GRPO);
    private static final Set<RunKind> SFT = EnumSet.of(RunKind.SFT);
    private static final Set<RunKind> DPO = EnumSet.of(RunKind.DPO);
    private static final Set<RunKind> GRPO = EnumSet.of(RunKind.GRPO);
    private static final Set<RunKind> GIVEN_ROWS = EnumSet.of(RunKind.SFT, RunKind.DPO);
    /** Those whose loss is the cross-entropy of tokens. */
    private static final Set<RunKind> BY_TOKENS = EnumSet.of(RunKind.PRETRAIN, RunKind.SFT);

    private static final Set<RunKind> CLEANING = EnumSet.of(RunKind.PREPARE);
    private static final Set<RunKind> SCORING = EnumSet.of(RunKind.EVAL);
    private static final Set<RunKind> VERIFYING = EnumSet.of(RunKind.VERIFY);
    private static final Set<RunKind> PIPELINE = EnumSet.of(RunKind.PIPELINE);
    private static final Set<RunKind> ANY = EnumSet.allOf(RunKind.class);
    /** Those that have work of their own. */
    private static final Set<RunKind> WORKING = EnumSet.complementOf(EnumSet.of(RunKind.PIPELINE));

    /** Those whose workers are as their own recipe says, not as that of another run. */
    private static final Set<RunKind> STAFFED = EnumSet.complementOf(EnumSet.of(RunKind.PIPELINE, RunKind.VERIFY));

    private static final ValueType COUNT = new ValueType.Whole(1, Integer.MAX_VALUE);
    private static final ValueType COUNT_OR_ZERO = new ValueType.Whole(0, Integer.MAX_VALUE);
    private static final ValueType STEPS = new ValueType.Whole(1, Long.MAX_VALUE);
    private static final ValueType STEPS_OR_ZERO = new ValueType.Whole(0, Long.MAX_VALUE);
    private static final ValueType POSITIVE = new ValueType.Decimal(0, true, Double.POSITIVE_INFINITY);
    private static final ValueType NOT_NEGATIVE = new ValueType.Decimal(0, false, Double.POSITIVE_INFINITY);
    private static final ValueType PATH = new ValueType.PathText(false, List.of());
    private static final ValueType PATH_OR_NULL = new ValueType.PathText(true, List.of());
    private static final ValueType CONFIG = new ValueType.ModelText(false, HubPart.CONFIG);
    private static final ValueType MODEL = new ValueType.ModelText(false, HubPart.MODEL);
    private static final ValueType MODEL_OR_NULL = new ValueType.ModelText(true, HubPart.MODEL);
    private static final ValueType TOKENIZER = new ValueType.ModelText(true, HubPart.TOKENIZER);

    /**
     * Keys that resolved texts from before them lack: they are written out only where somebody gave them, so that the same
     * recipe has the same text in every build, and a request that is sent again is known for what it is.
     */
    private static final Set<String> ONLY_WHERE_GIVEN =
            Set.of("cluster.other_machines", "data.system", "checkpoint.every_minutes");

    /** Of a pipeline. */
    static final String STAGES = "stages";

    /** A path may stand for several keys, each of other kinds. */
    private static final List<RecipeKey> KEYS = new ArrayList<>();

    static {
        key("kind", choice(RunKind.values(), RunKind::key), mustBeGiven(), ANY, "What the run does.");
        key(
                STAGES,
                new ValueType.Stages(),
                mustBeGiven(),
                PIPELINE,
                "Recipes that run one after another, each from the model of the one before: files, or written here.");
        model();
        data();
        examples();
        train();
        optimizer();
        schedule();
        loss();
        dpo();
        grpo();
        prepare();
        eval();
        verify();
        key(
                "checkpoint.dir",
                PATH_OR_NULL,
                builtIn(null),
                TRAINING,
                "Folder of checkpoints; null: in the run's folder.");
        key(
                "checkpoint.every_steps",
                STEPS,
                builtIn(20_000L),
                TRAINING,
                "Steps between checkpoints; the last is saved.");
        key(
                "checkpoint.every_minutes",
                NOT_NEGATIVE,
                builtIn(30.0),
                TRAINING,
                "Minutes without a checkpoint after which one is saved; 0: never. These never evict the others.");
        key("checkpoint.keep", COUNT, builtIn(3L), TRAINING, "Newest checkpoints that are kept.");
        key("cluster.workers.min", COUNT, builtIn(1L), STAFFED, "Workers that must be free before the run starts.");
        key("cluster.workers.max", COUNT, builtIn(8L), WORKING, "Workers that it takes at most.");
        key(
                "cluster.replicas",
                new ValueType.Replicas(),
                builtIn((long) ClusterSpec.ALL),
                TRAINING,
                "Workers that hold each bucket's state.");
        key(
                "cluster.threads_per_worker",
                new ValueType.Whole(1, 1024),
                builtIn(1L),
                STAFFED,
                "Threads of a worker's kernels; results depend on it.");
        key(
                "cluster.other_machines",
                choice(ClusterSpec.OtherMachines.values(), ClusterSpec.OtherMachines::key),
                builtIn("wait"),
                TRAINING,
                "When only workers that compute other bits are there: wait for others, or begin a new chapter with them.");
    }

    private RecipeKeys() {}

    private static void model() {
        key(
                "model.config",
                CONFIG,
                mustBeGiven(),
                PRETRAINING,
                "The architecture: a Hugging Face config.json, or a hub name.");
        key(
                "model.init",
                MODEL_OR_NULL,
                builtIn(null),
                PRETRAINING,
                "Hugging Face folder or hub name to start from; null: from the seed.");
        key(
                "model.tokenizer",
                TOKENIZER,
                builtIn(null),
                PRETRAINING,
                "Folder or hub name of the tokenizer; not needed for shards.");
        key(
                "model.init",
                MODEL,
                mustBeGiven(),
                TUNING,
                "Hugging Face folder, hub name, checkpoint or run to start from.");
        key(
                "model.tokenizer",
                TOKENIZER,
                builtIn(null),
                TUNING,
                "Folder or hub name of the tokenizer; null: the model's own.");
    }

    private static void data() {
        key(
                "data.train",
                new ValueType.Shards(false),
                mustBeGiven(),
                PRETRAINING,
                "Shard folders and their mixture weights.");
        key(
                "data.validation",
                new ValueType.Shards(true),
                builtIn(List.of()),
                PRETRAINING,
                "Shard folders of validation.");
        key("data.sequence_length", COUNT, builtIn(2048L), PRETRAINING, "Tokens of a sequence; blocks are one longer.");
        key(
                "data.order",
                choice(DataSpec.Order.values(), DataSpec.Order::key),
                builtIn("permuted"),
                TRAINING,
                "Order of blocks: permuted by the seed, as in the files, or as the original's loader.");
    }

    private static void examples() {
        key(
                "data.train",
                new ValueType.Examples(false),
                mustBeGiven(),
                TUNING,
                "Files and folders of examples, their mixture weights, and what of them is learnt.");
        key(
                "data.validation",
                new ValueType.Examples(true),
                builtIn(List.of()),
                TUNING,
                "Files that are only measured, or {share: S} of the training examples.");
        key(
                "data.format",
                new ValueType.Choice(ExamplesSpec.FORMATS),
                builtIn("auto"),
                TUNING,
                "What a row of a file is; auto: by its fields.");
        key(
                "data.template",
                new ValueType.Choice(ExamplesSpec.TEMPLATES),
                builtIn("qwen"),
                TUNING,
                "The chat format; model: the model's own template, which is the default where it differs from qwen.");
        key(
                "data.system",
                new ValueType.TextOrNull(),
                builtIn(null),
                TUNING,
                "System message of conversations that have none, in training and in use; null: that of the template.");
        key(
                "data.special_in_text",
                new ValueType.Choice(ExamplesSpec.SPECIAL_IN_TEXT),
                builtIn("text"),
                TUNING,
                "What a special token is that a message spells.");
        key("data.sequence_length", COUNT, builtIn(768L), GIVEN_ROWS, "Tokens of the longest example.");
        key(
                "data.too_long",
                new ValueType.Choice(List.of("drop", "cut")),
                builtIn("drop"),
                GIVEN_ROWS,
                "What happens to a longer example.");
        key(
                "data.packing",
                new ValueType.Choice(List.of("none", "apart")),
                builtIn("none"),
                SFT,
                "Whether several short examples share a row, each with positions and attention of its own.");
        key(
                "data.max_bad",
                new ValueType.Decimal(0, false, 1),
                builtIn(0.05),
                TUNING,
                "Share of the rows that may be no example.");
    }

    private static void dpo() {
        key("dpo.beta", POSITIVE, builtIn(0.1), DPO, "How dear it is to leave the reference.");
        key(
                "dpo.label_smoothing",
                new ValueType.Decimal(0, false, 0.5),
                builtIn(0.0),
                DPO,
                "Chance that a pair is the wrong way round.");
        key(
                "dpo.length_normalized",
                new ValueType.Switch(),
                builtIn(false),
                DPO,
                "Whether log-probabilities are means over tokens, not sums.");
        key("dpo.sft_weight", NOT_NEGATIVE, builtIn(0.0), DPO, "Weight of the chosen answer's own loss.");
        key("dpo.reference", MODEL_OR_NULL, builtIn(null), DPO, "Model to compare with; null: model.init.");
        key(
                "dpo.keep_reference",
                new ValueType.Switch(),
                builtIn(true),
                DPO,
                "Whether the reference's values are computed once, before the first step.");
    }

    private static void grpo() {
        key("grpo.completions", new ValueType.Whole(2, 1024), builtIn(8L), GRPO, "Answers to each prompt.");
        key("grpo.prompt_tokens", COUNT, builtIn(384L), GRPO, "Tokens of the longest prompt.");
        key("grpo.new_tokens", COUNT, builtIn(1024L), GRPO, "Tokens of the longest answer.");
        key("grpo.temperature", POSITIVE, builtIn(1.0), GRPO, "Temperature of the answers.");
        key(
                "grpo.top_p",
                new ValueType.Decimal(0, true, Math.nextUp(1.0)),
                builtIn(1.0),
                GRPO,
                "Share of probability that answers are drawn from.");
        key("grpo.clip", POSITIVE, builtIn(0.2), GRPO, "How far the ratio of probabilities may move.");
        key("grpo.kl", NOT_NEGATIVE, builtIn(0.001), GRPO, "Weight of the distance from the start.");
        key("grpo.entropy", NOT_NEGATIVE, builtIn(0.001), GRPO, "Weight of the entropy.");
        key(
                "grpo.scale_rewards",
                new ValueType.Choice(List.of("group", "none")),
                builtIn("group"),
                GRPO,
                "Whether advantages are divided by the deviation of their group.");
        key(
                "grpo.mean",
                choice(ObjectiveSpec.Mean.values(), ObjectiveSpec.Mean::key),
                builtIn("token"),
                GRPO,
                "Over what the objective is a mean.");
        key(
                "grpo.reward.name",
                new ValueType.Choice(ObjectiveSpec.Grpo.REWARDS),
                builtIn("gsm8k"),
                GRPO,
                "Built-in rule that rewards an answer.");
        key(
                "grpo.reward.command",
                new ValueType.Command(),
                builtIn(List.of()),
                GRPO,
                "Program that rewards instead, with its arguments: a line of JSON in, a number out.");
        key(
                "grpo.reward.sees",
                new ValueType.Choice(List.of("answer", "all")),
                builtIn("answer"),
                GRPO,
                "What the rule is given: the answer, or prompt and answer as the original does.");
    }

    private static void train() {
        key("train.steps", STEPS, mustBeGiven(), PRETRAINING, "Optimizer steps.");
        key("train.steps", STEPS_OR_ZERO, builtIn(0L), TUNING, "Optimizer steps; 0: as many as train.epochs takes.");
        key("train.epochs", NOT_NEGATIVE, builtIn(0.0), TUNING, "Passes over the examples, where steps are not given.");
        key("train.global_batch", COUNT, mustBeGiven(), TRAINING, "Sequences of a step.");
        key("train.micro_batch", COUNT, builtIn(8L), TRAINING, "Sequences of one forward pass.");
        key("train.accumulate", COUNT, builtIn(1L), TRAINING, "Micro-batches summed in order inside one leaf.");
        key(
                "train.precision",
                choice(TrainSpec.Precision.values(), TrainSpec.Precision::key),
                builtIn("bf16-mixed"),
                TRAINING,
                "Arithmetic of forward and backward.");
        key(
                "train.seed",
                new ValueType.Whole(Long.MIN_VALUE, Long.MAX_VALUE),
                builtIn(3407L),
                TRAINING,
                "Seed of initial weights and sample order.");
        key(
                "train.ignore_index",
                new ValueType.Whole(Integer.MIN_VALUE, Integer.MAX_VALUE),
                builtIn(151_643L),
                PRETRAINING,
                "Target id without loss.");
        key(
                "train.non_finite",
                choice(TrainSpec.NonFinite.values(), TrainSpec.NonFinite::key),
                builtIn("stop"),
                TRAINING,
                "What follows a loss that is not finite on two workers.");
        key("train.validate_every", STEPS_OR_ZERO, builtIn(20_000L), TRAINING, "Steps between validations, 0: never.");
        key("train.validate_batches", COUNT, builtIn(100L), TRAINING, "Micro-batches of one validation.");
        key("train.recompute_layers", COUNT_OR_ZERO, builtIn(0L), TRAINING, "Layers that recompute their activations.");
        key(
                "train.device",
                choice(TrainSpec.Device.values(), TrainSpec.Device::key),
                builtIn("cpu"),
                TRAINING,
                "What computes forward and backward: the processor, or one NVIDIA device per worker.");
    }

    private static void optimizer() {
        key(
                "train.optimizer.name",
                new ValueType.Choice(List.of("adamw")),
                builtIn("adamw"),
                TRAINING,
                "The optimizer.");
        key("train.optimizer.lr", POSITIVE, builtIn(3.0e-4), TRAINING, "Highest learning rate.");
        key(
                "train.optimizer.betas",
                new ValueType.Betas(),
                builtIn(List.of(0.9, 0.95)),
                TRAINING,
                "Decay of the moments.");
        key("train.optimizer.eps", POSITIVE, builtIn(1.0e-8), TRAINING, "Added to the root of the second moment.");
        key("train.optimizer.weight_decay", NOT_NEGATIVE, builtIn(0.05), TRAINING, "Decoupled weight decay.");
        key(
                "train.optimizer.no_decay",
                new ValueType.Texts(),
                builtIn(List.of()),
                TRAINING,
                "Globs of parameter names.");
        key("train.optimizer.grad_clip", POSITIVE, builtIn(1.0), TRAINING, "Largest norm of the gradient.");
    }

    private static void schedule() {
        key(
                "train.schedule.name",
                choice(TrainSpec.Schedule.Shape.values(), TrainSpec.Schedule.Shape::key),
                builtIn("cosine"),
                TRAINING,
                "Shape of the learning rate over steps.");
        key("train.schedule.warmup_steps", STEPS_OR_ZERO, builtIn(1000L), TRAINING, "Steps of the linear rise.");
        key("train.schedule.min_lr", NOT_NEGATIVE, builtIn(0.0), TRAINING, "Lowest learning rate of the decay.");
        key(
                "train.schedule.micro_steps",
                COUNT,
                derivedAs("leaves x accumulate"),
                TRAINING,
                "A of the indexing: the rate of step s (from 0) is f(s A + A - 1).");
        key(
                "train.schedule.decay_steps",
                STEPS,
                derivedAs("train.steps"),
                PRETRAINING,
                "Steps after which the decay has reached min_lr; it does not move when a run is continued.");
        key(
                "train.schedule.decay_steps",
                STEPS_OR_ZERO,
                builtIn(0L),
                TUNING,
                "Steps after which the decay has reached min_lr; 0: those of the run.");
    }

    private static void loss() {
        key(
                "train.loss.normalize",
                choice(TrainSpec.Loss.Normalize.values(), TrainSpec.Loss.Normalize::key),
                builtIn("micro_batch"),
                PRETRAINING,
                "Over what the loss is a mean.");
        key(
                "train.loss.normalize",
                choice(TrainSpec.Loss.Normalize.values(), TrainSpec.Loss.Normalize::key),
                builtIn("token"),
                SFT,
                "Over what the loss is a mean.");
        key("train.loss.z_loss", NOT_NEGATIVE, builtIn(0.0), BY_TOKENS, "Weight of the squared log-partition.");
        key(
                "train.loss.label_smoothing",
                new ValueType.Decimal(0, false, 1),
                builtIn(0.0),
                BY_TOKENS,
                "Probability spread over all tokens.");
        key("train.loss.logit_scale", POSITIVE, builtIn(1.0), BY_TOKENS, "Factor on logits.");
    }

    private static void prepare() {
        key("prepare.in", new ValueType.Paths(), mustBeGiven(), CLEANING, "Files and folders to clean, in order.");
        key(
                "prepare.recipe",
                ValueType.operators(),
                builtIn(PrepareSpec.STEEL_TEXT),
                CLEANING,
                "Operators: built-in by name, or a recipe file.");
        key(
                "prepare.out",
                PATH_OR_NULL,
                builtIn(null),
                CLEANING,
                "Folder for the documents; null: steel prepare is told it by --out.");
        key(
                "prepare.document",
                new ValueType.Choice(PrepareSpec.DOCUMENTS),
                builtIn(PrepareSpec.BY_COMMAND),
                CLEANING,
                "What a document is in a text file; auto: a paragraph in jobs, the file in steel prepare.");
        key(
                "prepare.encoding",
                new ValueType.Choice(PrepareSpec.ENCODINGS),
                builtIn(PrepareSpec.BY_COMMAND),
                CLEANING,
                "Encoding of all text files; auto: decided for each by its content.");
        key("prepare.trace", new ValueType.Switch(), builtIn(false), CLEANING, "Whether trace.jsonl is written.");
        key(
                "prepare.trace_sample",
                new ValueType.Whole(0, 1_000_000),
                builtIn(0L),
                CLEANING,
                "Documents that trace.jsonl has, chosen as if by lot; 0: as prepare.trace says, all or none.");
    }

    private static void eval() {
        key("eval.model", MODEL, mustBeGiven(), SCORING, "A model's folder, a hub name, a checkpoint or a run.");
        key(
                "eval.tokenizer",
                TOKENIZER,
                builtIn(null),
                SCORING,
                "Folder or hub name of the tokenizer; null: with the model.");
        key(
                "eval.tasks",
                new ValueType.Texts(),
                mustBeGiven(),
                SCORING,
                "What to evaluate: " + String.join(", ", EvaluationSpec.TASKS) + ".");
        key("eval.data", PATH, mustBeGiven(), SCORING, "Folder of the tasks' data.");
        key("eval.limit", STEPS_OR_ZERO, builtIn(0L), SCORING, "Samples of each task or subject, 0: all.");
        key("eval.few_shot", COUNT_OR_ZERO, builtIn(0L), SCORING, "Worked examples in a prompt.");
        key("eval.chat", new ValueType.Switch(), builtIn(false), SCORING, "Whether cmmlu is asked in a chat, too.");
        key("eval.reasoned", new ValueType.Switch(), builtIn(false), SCORING, "Whether ceval asks for reasons first.");
        key("eval.partial", new ValueType.Switch(), builtIn(false), SCORING, "Whether subjects may be missing.");
        key("eval.letters", new ValueType.Switch(), builtIn(false), SCORING, "Whether ceval is asked by letters.");
        key(
                "eval.style",
                new ValueType.Choice(EvaluationSpec.STYLES),
                builtIn("original"),
                SCORING,
                "Whose questions.");
        key("eval.split", new ValueType.Choice(EvaluationSpec.SPLITS), builtIn("usual"), SCORING, "Part of the exams.");
        key(
                "eval.checkpoints",
                new ValueType.Choice(EvaluationSpec.CHECKPOINTS),
                builtIn("newest"),
                SCORING,
                "Of a run: newest, or all as they appear, until the run has ended.");
    }

    private static void verify() {
        key("verify.run", PATH, mustBeGiven(), VERIFYING, "Folder of the run whose steps are computed again.");
        key(
                "verify.checkpoints",
                PATH_OR_NULL,
                builtIn(null),
                VERIFYING,
                "Folder of its checkpoints; null: the one that the run uses.");
        key("verify.from", STEPS, builtIn(1L), VERIFYING, "First step to compare with the run's ledger.");
        key("verify.to", STEPS_OR_ZERO, builtIn(0L), VERIFYING, "Last step; 0: the newest in the ledger.");
    }

    private static void key(String path, ValueType type, Fallback fallback, Set<RunKind> kinds, String description) {
        KEYS.add(new RecipeKey(path, type, fallback, kinds, description));
    }

    private static <E> ValueType choice(E[] values, java.util.function.Function<E, String> key) {
        return new ValueType.Choice(Arrays.stream(values).map(key).toList());
    }

    /** All keys in the order of a recipe. */
    static List<RecipeKey> all() {
        return List.copyOf(KEYS);
    }

    /** Whether a resolved text has the key although nobody gave it. */
    static boolean alwaysWritten(String path) {
        return !ONLY_WHERE_GIVEN.contains(path);
    }

    /** Whether a kind has a key of that path. */
    static boolean has(String path) {
        return KEYS.stream().anyMatch(key -> key.path().equals(path));
    }

    /** Whether that kind has one. */
    static boolean has(String path, RunKind kind) {
        return KEYS.stream()
                .anyMatch(key -> key.path().equals(path) && key.kinds().contains(kind));
    }

    /** Whether keys stand below that path. */
    static boolean isSection(String path) {
        String prefix = path + ".";
        return KEYS.stream().anyMatch(key -> key.path().startsWith(prefix));
    }

    /** Names that may stand directly in a section; {@code ""} is the recipe itself. */
    static Set<String> children(String section) {
        String prefix = section.isEmpty() ? "" : section + ".";
        Set<String> names = new LinkedHashSet<>();
        for (RecipeKey one : KEYS) {
            String key = one.path();
            if (key.startsWith(prefix)) {
                int end = key.indexOf('.', prefix.length());
                names.add(key.substring(prefix.length(), end < 0 ? key.length() : end));
            }
        }
        return names;
    }

    /** What a person meant by an unknown key: a neighbour of nearly that name, or a key of that name elsewhere. */
    static String suggestion(String section, String name) {
        String prefix = section.isEmpty() ? "" : section + ".";
        String neighbour = NearestName.of(name, children(section)).orElse(null);
        if (neighbour != null) {
            return "Did you mean " + prefix + neighbour + "?";
        }
        Set<String> elsewhere = new LinkedHashSet<>();
        for (RecipeKey key : KEYS) {
            if (key.name().equals(name)) {
                elsewhere.add(key.path());
            }
        }
        return elsewhere.isEmpty()
                ? "Known here: " + String.join(", ", children(section))
                : "Did you mean " + String.join(" or ", elsewhere) + "?";
    }
}
