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
import org.steelworks.core.spec.FieldRole;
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
    static final Set<RunKind> TUNING = EnumSet.of(RunKind.SFT, RunKind.DPO, RunKind.GRPO);
    static final Set<RunKind> TRAINING = EnumSet.of(RunKind.PRETRAIN, RunKind.SFT, RunKind.DPO, RunKind.GRPO);
    static final Set<RunKind> SFT = EnumSet.of(RunKind.SFT);
    private static final Set<RunKind> DPO = EnumSet.of(RunKind.DPO);
    private static final Set<RunKind> GRPO = EnumSet.of(RunKind.GRPO);
    static final Set<RunKind> GIVEN_ROWS = EnumSet.of(RunKind.SFT, RunKind.DPO);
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

    static final ValueType COUNT = new ValueType.Whole(1, Integer.MAX_VALUE);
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
    private static final Set<String> ONLY_WHERE_GIVEN = Set.of(
            "cluster.other_machines",
            "data.system",
            "data.thinking",
            "checkpoint.every_minutes",
            "checkpoint.keep_every",
            "train.skip_samples",
            "fork.run",
            "fork.step",
            "fork.weights",
            "eval.device",
            "eval.precision",
            "prepare.skip_operators");

    /** Of a pipeline. */
    static final String STAGES = "stages";

    /** A path may stand for several keys, each of other kinds. */
    private static final List<RecipeKey> KEYS = new ArrayList<>();

    static {
        key("kind", choice(RunKind.values(), RunKind::key), mustBeGiven(), ANY, "The kind of job.");
        key(
                STAGES,
                new ValueType.Stages(),
                mustBeGiven(),
                PIPELINE,
                "Recipes that run in order, given as files or inline. Each stage starts from the previous "
                        + "stage's model.");
        model();
        LoraKeys.declare();
        data();
        ExampleKeys.declare();
        train();
        optimizer();
        schedule();
        loss();
        dpo();
        grpo();
        prepare();
        eval();
        verify();
        fork();
        key(
                "checkpoint.dir",
                PATH_OR_NULL,
                builtIn(null),
                TRAINING,
                "Checkpoint folder; null: inside the run's folder.");
        key(
                "checkpoint.every_steps",
                STEPS,
                builtIn(20_000L),
                TRAINING,
                "Checkpoint interval in steps. The final step is always saved.");
        key(
                "checkpoint.every_minutes",
                NOT_NEGATIVE,
                builtIn(30.0),
                TRAINING,
                "Checkpoint interval in minutes; 0: off. These checkpoints never evict those of "
                        + "checkpoint.every_steps.");
        key("checkpoint.keep", COUNT, builtIn(3L), TRAINING, "Number of recent checkpoints to keep.");
        key(
                "checkpoint.keep_every",
                STEPS_OR_ZERO,
                builtIn(0L),
                TRAINING,
                "Checkpoints at multiples of this step are never deleted; 0: none. It must be a multiple of"
                        + " checkpoint.every_steps, whose default it replaces.");
        key(
                "cluster.workers.min",
                COUNT,
                builtIn(1L),
                STAFFED,
                "Minimum number of free workers needed to start the run.");
        key("cluster.workers.max", COUNT, builtIn(8L), WORKING, "Maximum number of workers.");
        key(
                "cluster.replicas",
                new ValueType.Replicas(),
                builtIn((long) ClusterSpec.ALL),
                TRAINING,
                "Number of workers that hold each bucket's optimizer state. Fewer than all shards the "
                        + "optimizer state. With train.device cuda, the default is " + ClusterSpec.CUDA_REPLICAS + ".");
        key(
                "cluster.threads_per_worker",
                new ValueType.Whole(1, 1024),
                builtIn(1L),
                STAFFED,
                "CPU threads per worker. Results depend on this number. With train.device cuda, the default is "
                        + ClusterSpec.CUDA_THREADS + ".");
        key(
                "cluster.other_machines",
                choice(ClusterSpec.OtherMachines.values(), ClusterSpec.OtherMachines::key),
                builtIn("wait"),
                TRAINING,
                "What to do when no available worker reproduces the run's results bit for bit: wait, or start"
                        + " a new chapter on the available workers.");
    }

    private RecipeKeys() {}

    private static void model() {
        key(
                "model.config",
                CONFIG,
                mustBeGiven(),
                PRETRAINING,
                "Model architecture: a Hugging Face config.json or a hub name.");
        key(
                "model.init",
                MODEL_OR_NULL,
                builtIn(null),
                PRETRAINING,
                "Initial weights: a Hugging Face folder, hub name, PEFT adapter, checkpoint, run or RUN@STEP; null: random initialization from "
                        + "train.seed.");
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
                "Model to fine-tune: a Hugging Face folder, hub name, PEFT adapter, checkpoint, run or RUN@STEP.");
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
                "Shard folders of the validation set.");
        key(
                "data.sequence_length",
                COUNT,
                builtIn(2048L),
                PRETRAINING,
                "Sequence length (context length) in tokens. Packed blocks are one token longer.");
        key(
                "data.order",
                choice(DataSpec.Order.values(), DataSpec.Order::key),
                builtIn("permuted"),
                TRAINING,
                "Sample order. permuted: shuffled by train.seed; sequential: file order; original: the order "
                        + "of Steel-LLM's data loader.");
    }

    private static void dpo() {
        key(
                "dpo.beta",
                POSITIVE,
                builtIn(0.1),
                DPO,
                "DPO beta: strength of the penalty for deviating from the reference model.");
        key(
                "dpo.label_smoothing",
                new ValueType.Decimal(0, false, 0.5),
                builtIn(0.0),
                DPO,
                "Label smoothing: the assumed probability that a preference label is flipped.");
        key(
                "dpo.length_normalized",
                new ValueType.Switch(),
                builtIn(false),
                DPO,
                "Whether log-probabilities are averaged over tokens instead of summed.");
        key(
                "dpo.sft_weight",
                NOT_NEGATIVE,
                builtIn(0.0),
                DPO,
                "Weight of an additional SFT loss on the chosen answer.");
        key("dpo.reference", MODEL_OR_NULL, builtIn(null), DPO, "Reference model; null: model.init.");
        key(
                "dpo.keep_reference",
                new ValueType.Switch(),
                builtIn(true),
                DPO,
                "Whether the reference log-probabilities are precomputed before the first step.");
    }

    private static void grpo() {
        key(
                "grpo.completions",
                new ValueType.Whole(2, 1024),
                builtIn(8L),
                GRPO,
                "Completions sampled per prompt (group size).");
        key("grpo.prompt_tokens", COUNT, builtIn(384L), GRPO, "Maximum prompt length in tokens.");
        key("grpo.new_tokens", COUNT, builtIn(1024L), GRPO, "Maximum completion length in tokens.");
        key("grpo.temperature", POSITIVE, builtIn(1.0), GRPO, "Sampling temperature.");
        key(
                "grpo.top_p",
                new ValueType.Decimal(0, true, Math.nextUp(1.0)),
                builtIn(1.0),
                GRPO,
                "Top-p (nucleus) sampling threshold.");
        key("grpo.clip", POSITIVE, builtIn(0.2), GRPO, "Clip range (epsilon) of the probability ratio.");
        key("grpo.kl", NOT_NEGATIVE, builtIn(0.001), GRPO, "Coefficient of the KL penalty against the initial model.");
        key("grpo.entropy", NOT_NEGATIVE, builtIn(0.001), GRPO, "Coefficient of the entropy bonus.");
        key(
                "grpo.scale_rewards",
                new ValueType.Choice(List.of("group", "none")),
                builtIn("group"),
                GRPO,
                "Whether advantages are divided by the standard deviation of their group.");
        key(
                "grpo.mean",
                choice(ObjectiveSpec.Mean.values(), ObjectiveSpec.Mean::key),
                builtIn("token"),
                GRPO,
                "Loss normalization: average over tokens, average over sequences, or divide by a constant.");
        key(
                "grpo.reward.name",
                new ValueType.Choice(ObjectiveSpec.Grpo.REWARDS),
                builtIn("gsm8k"),
                GRPO,
                "Built-in reward function.");
        key(
                "grpo.reward.command",
                new ValueType.Command(),
                builtIn(List.of()),
                GRPO,
                "Custom reward function: a program and its arguments. It reads a line of JSON and prints a "
                        + "number.");
        key(
                "grpo.reward.sees",
                new ValueType.Choice(List.of("answer", "all")),
                builtIn("answer"),
                GRPO,
                "Input of the reward function: the answer, or all (prompt and answer, as in Steel-LLM).");
    }

    private static void train() {
        key("train.steps", STEPS, mustBeGiven(), PRETRAINING, "Optimizer steps.");
        key("train.steps", STEPS_OR_ZERO, builtIn(0L), TUNING, "Optimizer steps; 0: as many as train.epochs takes.");
        key("train.epochs", NOT_NEGATIVE, builtIn(0.0), TUNING, "Number of epochs, if train.steps is not given.");
        key(
                "train.global_batch",
                COUNT,
                mustBeGiven(),
                TRAINING,
                "Global batch size: sequences per optimizer step across all workers (prompts for grpo, pairs "
                        + "for dpo).");
        key(
                "train.micro_batch",
                COUNT,
                builtIn(8L),
                TRAINING,
                "Micro-batch size (per-device batch size): sequences per forward pass.");
        key(
                "train.accumulate",
                COUNT,
                builtIn(1L),
                TRAINING,
                "Gradient accumulation: micro-batches per leaf. A leaf is the part of a batch that one worker"
                        + " sums in order.");
        key(
                "train.precision",
                choice(TrainSpec.Precision.values(), TrainSpec.Precision::key),
                builtIn("bf16-mixed"),
                TRAINING,
                "Numeric precision of the forward and backward passes.");
        key(
                "train.seed",
                new ValueType.Whole(Long.MIN_VALUE, Long.MAX_VALUE),
                builtIn(3407L),
                TRAINING,
                "Random seed for weight initialization and sample order.");
        key(
                "train.ignore_index",
                new ValueType.Whole(Integer.MIN_VALUE, Integer.MAX_VALUE),
                builtIn(151_643L),
                PRETRAINING,
                "Target token id that the loss ignores (padding).");
        key(
                "train.non_finite",
                choice(TrainSpec.NonFinite.values(), TrainSpec.NonFinite::key),
                builtIn("stop"),
                TRAINING,
                "What to do when two workers both compute a NaN or infinite loss: stop the run or skip the " + "step.");
        key(
                "train.validate_every",
                STEPS_OR_ZERO,
                builtIn(20_000L),
                TRAINING,
                "Validation interval in steps; 0: never.");
        key("train.validate_batches", COUNT, builtIn(100L), TRAINING, "Micro-batches per validation.");
        key(
                "train.recompute_layers",
                COUNT_OR_ZERO,
                builtIn(0L),
                TRAINING,
                "Activation checkpointing (gradient checkpointing): number of layers that recompute their "
                        + "activations in the backward pass.");
        key(
                "train.device",
                choice(TrainSpec.Device.values(), TrainSpec.Device::key),
                builtIn("cpu"),
                TRAINING,
                "Training device: the CPU, or one NVIDIA GPU per worker.");
        key(
                "train.skip_samples",
                new ValueType.Numbers(STEPS_OR_ZERO),
                builtIn(List.of()),
                TRAINING,
                "Samples that are not learnt, by their position in the run's order, from 0. All other samples stay"
                        + " in their steps.");
    }

    private static void optimizer() {
        key(
                "train.optimizer.name",
                new ValueType.Choice(List.of("adamw")),
                builtIn("adamw"),
                TRAINING,
                "The optimizer.");
        key("train.optimizer.lr", POSITIVE, builtIn(3.0e-4), TRAINING, "Peak learning rate.");
        key(
                "train.optimizer.betas",
                new ValueType.Betas(),
                builtIn(List.of(0.9, 0.95)),
                TRAINING,
                "AdamW betas: decay rates of the first and second moments.");
        key(
                "train.optimizer.eps",
                POSITIVE,
                builtIn(1.0e-8),
                TRAINING,
                "AdamW epsilon, added to the square root of the second moment.");
        key("train.optimizer.weight_decay", NOT_NEGATIVE, builtIn(0.05), TRAINING, "Decoupled weight decay.");
        key(
                "train.optimizer.no_decay",
                new ValueType.Texts(),
                builtIn(List.of()),
                TRAINING,
                "Glob patterns of the parameters that are excluded from weight decay.");
        key("train.optimizer.grad_clip", POSITIVE, builtIn(1.0), TRAINING, "Gradient clipping: maximum global norm.");
    }

    private static void schedule() {
        key(
                "train.schedule.name",
                choice(TrainSpec.Schedule.Shape.values(), TrainSpec.Schedule.Shape::key),
                builtIn("cosine"),
                TRAINING,
                "Learning rate schedule.");
        key("train.schedule.warmup_steps", STEPS_OR_ZERO, builtIn(1000L), TRAINING, "Number of linear warmup steps.");
        key(
                "train.schedule.min_lr",
                NOT_NEGATIVE,
                builtIn(0.0),
                TRAINING,
                "Minimum learning rate, reached at the end of the decay.");
        key(
                "train.schedule.micro_steps",
                COUNT,
                derivedAs("leaves x accumulate"),
                TRAINING,
                "Schedule positions per optimizer step, A. Step s (from 0) uses the learning rate at position"
                        + " s A + A - 1.");
        key(
                "train.schedule.decay_steps",
                STEPS,
                derivedAs("train.steps"),
                PRETRAINING,
                "Step at which the learning rate reaches min_lr. It does not change when a run is continued.");
        key(
                "train.schedule.decay_steps",
                STEPS_OR_ZERO,
                builtIn(0L),
                TUNING,
                "Step at which the learning rate reaches min_lr; 0: the run's last step.");
    }

    private static void loss() {
        key(
                "train.loss.normalize",
                choice(TrainSpec.Loss.Normalize.values(), TrainSpec.Loss.Normalize::key),
                builtIn("micro_batch"),
                PRETRAINING,
                "Loss normalization: the mean of the micro-batch means, or the mean over all tokens of the " + "step.");
        key(
                "train.loss.normalize",
                choice(TrainSpec.Loss.Normalize.values(), TrainSpec.Loss.Normalize::key),
                builtIn("token"),
                SFT,
                "Loss normalization: the mean of the micro-batch means, or the mean over all tokens of the " + "step.");
        key(
                "train.loss.z_loss",
                NOT_NEGATIVE,
                builtIn(0.0),
                BY_TOKENS,
                "Coefficient of the z-loss (the squared log-partition function).");
        key(
                "train.loss.label_smoothing",
                new ValueType.Decimal(0, false, 1),
                builtIn(0.0),
                BY_TOKENS,
                "Label smoothing: probability mass spread over the whole vocabulary.");
        key("train.loss.logit_scale", POSITIVE, builtIn(1.0), BY_TOKENS, "Factor by which the logits are multiplied.");
    }

    private static void prepare() {
        key("prepare.in", new ValueType.Paths(), mustBeGiven(), CLEANING, "Files and folders to clean, in order.");
        key(
                "prepare.recipe",
                ValueType.operators(),
                builtIn(PrepareSpec.STEEL_TEXT),
                CLEANING,
                "Cleaning operators: the name of a built-in recipe, or a recipe file.");
        key("prepare.skip_operators", new ValueType.Texts(), builtIn(List.of()), CLEANING, "Operators to leave out.");
        key(
                "prepare.out",
                PATH_OR_NULL,
                builtIn(null),
                CLEANING,
                "Output folder; null: give it to steel prepare with --out.");
        key(
                "prepare.document",
                new ValueType.Choice(PrepareSpec.DOCUMENTS),
                builtIn(PrepareSpec.BY_COMMAND),
                CLEANING,
                "How text files are split into documents; auto: by paragraph in jobs, by file in steel " + "prepare.");
        key(
                "prepare.encoding",
                new ValueType.Choice(PrepareSpec.ENCODINGS),
                builtIn(PrepareSpec.BY_COMMAND),
                CLEANING,
                "Encoding of all text files; auto: detected for each file.");
        key("prepare.trace", new ValueType.Switch(), builtIn(false), CLEANING, "Whether trace.jsonl is written.");
        key(
                "prepare.trace_sample",
                new ValueType.Whole(0, 1_000_000),
                builtIn(0L),
                CLEANING,
                "Number of documents sampled for trace.jsonl; 0: all or none, according to prepare.trace.");
    }

    private static void eval() {
        key("eval.model", MODEL, mustBeGiven(), SCORING, "Model folder, hub name, checkpoint, run or RUN@STEP.");
        key(
                "eval.tokenizer",
                TOKENIZER,
                builtIn(null),
                SCORING,
                "Folder or hub name of the tokenizer; null: the model's own.");
        key(
                "eval.tasks",
                new ValueType.Texts(),
                mustBeGiven(),
                SCORING,
                "Benchmarks to run: " + String.join(", ", EvaluationSpec.TASKS) + ".");
        key("eval.data", PATH, mustBeGiven(), SCORING, "Folder with the benchmark data.");
        key("eval.limit", STEPS_OR_ZERO, builtIn(0L), SCORING, "Maximum samples per task or subject; 0: all.");
        key("eval.few_shot", COUNT_OR_ZERO, builtIn(0L), SCORING, "Number of few-shot examples in a prompt.");
        key(
                "eval.chat",
                new ValueType.Switch(),
                builtIn(false),
                SCORING,
                "Whether cmmlu is scored by generated chat answers instead of the letters' probabilities.");
        key(
                "eval.reasoned",
                new ValueType.Switch(),
                builtIn(false),
                SCORING,
                "Whether ceval uses chain-of-thought prompts.");
        key(
                "eval.partial",
                new ValueType.Switch(),
                builtIn(false),
                SCORING,
                "Whether a benchmark is scored even if subjects are missing.");
        key(
                "eval.letters",
                new ValueType.Switch(),
                builtIn(false),
                SCORING,
                "Whether ceval is scored by the letters' probabilities instead of generated chat answers.");
        key(
                "eval.style",
                new ValueType.Choice(EvaluationSpec.STYLES),
                builtIn("original"),
                SCORING,
                "Prompt style: Steel-LLM's (original) or lm-evaluation-harness's (lm-eval).");
        key(
                "eval.split",
                new ValueType.Choice(EvaluationSpec.SPLITS),
                builtIn("usual"),
                SCORING,
                "Dataset split; usual: val for ceval, hellaswag, piqa and winogrande, test for the others.");
        key(
                "eval.reward",
                new ValueType.Choice(EvaluationSpec.REWARDS),
                builtIn(EvaluationSpec.EXACT),
                SCORING,
                "How the task examples is scored: by exact match or by a built-in reward of GRPO.");
        key(
                "eval.checkpoints",
                new ValueType.Choice(EvaluationSpec.CHECKPOINTS),
                builtIn("newest"),
                SCORING,
                "Which checkpoints of a run to evaluate: the newest, or all as they appear until the run " + "ends.");
        key(
                "eval.device",
                choice(TrainSpec.Device.values(), TrainSpec.Device::key),
                builtIn("cpu"),
                SCORING,
                "Evaluation device: the CPU, or one NVIDIA GPU per worker.");
        key(
                "eval.precision",
                choice(TrainSpec.Precision.values(), TrainSpec.Precision::key),
                builtIn("fp32"),
                SCORING,
                "Precision of the matrix products.");
    }

    private static void fork() {
        key(
                "fork.run",
                PATH_OR_NULL,
                builtIn(null),
                TRAINING,
                "Folder of the run that this one continues. steel fork writes the keys of this section.");
        key("fork.step", STEPS_OR_ZERO, builtIn(0L), TRAINING, "Last step that is taken from that run.");
        key(
                "fork.weights",
                new ValueType.Numbers(NOT_NEGATIVE),
                builtIn(List.of()),
                TRAINING,
                "Mixture weights of the sets of data.train after that step; empty: unchanged.");
    }

    private static void verify() {
        key("verify.run", PATH, mustBeGiven(), VERIFYING, "Folder of the run whose steps are recomputed.");
        key(
                "verify.checkpoints",
                PATH_OR_NULL,
                builtIn(null),
                VERIFYING,
                "The run's checkpoint folder; null: the folder that the run uses.");
        key("verify.from", STEPS, builtIn(1L), VERIFYING, "First step to compare with the run's ledger.");
        key("verify.to", STEPS_OR_ZERO, builtIn(0L), VERIFYING, "Last step; 0: the newest in the ledger.");
    }

    static void key(String path, ValueType type, Fallback fallback, Set<RunKind> kinds, String description) {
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
        return !ONLY_WHERE_GIVEN.contains(path)
                && !path.startsWith(FieldRole.SECTION)
                && !path.startsWith(LoraKeys.SECTION);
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
