package org.steelworks.core.recipe;

import static org.steelworks.core.recipe.RecipeKey.DefaultValue.builtIn;
import static org.steelworks.core.recipe.RecipeKey.DefaultValue.derivedAs;
import static org.steelworks.core.recipe.RecipeKey.DefaultValue.mandatory;
import static org.steelworks.core.recipe.RecipeKeys.CONFIG;
import static org.steelworks.core.recipe.RecipeKeys.COUNT;
import static org.steelworks.core.recipe.RecipeKeys.COUNT_OR_ZERO;
import static org.steelworks.core.recipe.RecipeKeys.CROSS_ENTROPY;
import static org.steelworks.core.recipe.RecipeKeys.FINE_TUNING;
import static org.steelworks.core.recipe.RecipeKeys.MODEL;
import static org.steelworks.core.recipe.RecipeKeys.MODEL_OR_NULL;
import static org.steelworks.core.recipe.RecipeKeys.NOT_NEGATIVE;
import static org.steelworks.core.recipe.RecipeKeys.PATH_OR_NULL;
import static org.steelworks.core.recipe.RecipeKeys.POSITIVE;
import static org.steelworks.core.recipe.RecipeKeys.PRETRAINING;
import static org.steelworks.core.recipe.RecipeKeys.SFT;
import static org.steelworks.core.recipe.RecipeKeys.STEPS;
import static org.steelworks.core.recipe.RecipeKeys.STEPS_OR_ZERO;
import static org.steelworks.core.recipe.RecipeKeys.TOKENIZER;
import static org.steelworks.core.recipe.RecipeKeys.TRAINING;
import static org.steelworks.core.recipe.RecipeKeys.choice;
import static org.steelworks.core.recipe.RecipeKeys.key;

import java.util.List;
import org.steelworks.core.recipe.type.ListTypes;
import org.steelworks.core.recipe.type.ParameterGroupsType;
import org.steelworks.core.recipe.type.PathTypes;
import org.steelworks.core.recipe.type.ScalarTypes;
import org.steelworks.core.recipe.type.SourceTypes;
import org.steelworks.core.spec.DataSpec;
import org.steelworks.core.spec.MuonSpec;
import org.steelworks.core.spec.OptimizerName;
import org.steelworks.core.spec.TrainSpec;

/** Declares the keys that pretraining and fine-tuning share. */
final class TrainingKeys {
    private TrainingKeys() {}

    static void model() {
        key(
                "model.config",
                CONFIG,
                mandatory(),
                PRETRAINING,
                "Model architecture: a Hugging Face config.json or a hub name.");
        key(
                "model.init",
                MODEL_OR_NULL,
                builtIn(null),
                PRETRAINING,
                "Initial weights: a Hugging Face folder (local or s3://), hub name, PEFT adapter, checkpoint, run or RUN@STEP; null: random initialization from "
                        + "train.seed.");
        key(
                "model.tokenizer",
                TOKENIZER,
                builtIn(null),
                PRETRAINING,
                "Folder or hub name of the tokenizer; null: that of model.init or the shards.");
        key(
                "model.init",
                MODEL,
                mandatory(),
                FINE_TUNING,
                "Model to fine-tune: a Hugging Face folder (local or s3://), hub name, PEFT adapter, checkpoint, run or RUN@STEP.");
        key(
                "model.tokenizer",
                TOKENIZER,
                builtIn(null),
                FINE_TUNING,
                "Folder or hub name of the tokenizer; null: the model's own.");
    }

    static void data() {
        key(
                "data.train",
                new SourceTypes.Shards(false),
                mandatory(),
                PRETRAINING,
                "Shard folders or s3:// URLs, and their mixture weights.");
        key(
                "data.validation",
                new SourceTypes.Shards(true),
                builtIn(List.of()),
                PRETRAINING,
                "Shard folders or s3:// URLs of the validation set.");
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

    static void train() {
        key("train.steps", STEPS, mandatory(), PRETRAINING, "Optimizer steps.");
        key(
                "train.steps",
                STEPS_OR_ZERO,
                builtIn(0L),
                FINE_TUNING,
                "Optimizer steps; 0: as many as train.epochs takes.");
        key(
                "train.epochs",
                NOT_NEGATIVE,
                builtIn(0.0),
                FINE_TUNING,
                "Number of epochs, if train.steps is not given; 0: three epochs.");
        key(
                "train.global_batch",
                COUNT,
                mandatory(),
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
                "train.reduce_dtype",
                choice(TrainSpec.ReduceDtype.values(), TrainSpec.ReduceDtype::key),
                builtIn("fp32"),
                TRAINING,
                "Type in which gradients are summed and sent between workers. bf16 halves their bytes.");
        key(
                "train.seed",
                new ScalarTypes.IntegerType(Long.MIN_VALUE, Long.MAX_VALUE),
                builtIn(3407L),
                TRAINING,
                "Random seed for weight initialization and sample order.");
        key(
                AutoKeys.IGNORE_INDEX,
                new ScalarTypes.IntegerOrAuto(new ScalarTypes.IntegerType(Integer.MIN_VALUE, Integer.MAX_VALUE)),
                builtIn(AutoKeys.AUTO),
                PRETRAINING,
                "Target token id that the loss ignores. auto: the shards' padding id, unless it also ends documents;"
                        + " 151643 if the shards have no index.");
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
        key(
                "train.validate_batches",
                COUNT,
                builtIn((long) TrainSpec.DEFAULT_VALIDATE_BATCHES),
                TRAINING,
                "Micro-batches per validation.");
        key(
                AutoKeys.VALIDATION_RULE,
                new ScalarTypes.Choice(List.of(AutoKeys.AUTO, "pooled", "spread", "first")),
                builtIn(AutoKeys.AUTO),
                TRAINING,
                "pooled: one mean over samples from the whole validation set, without ignored targets; spread: the same,"
                        + " but fine-tuning averages over micro-batches; first: the first samples, with padding; auto:"
                        + " pooled for new fine-tuning, spread for new pretraining. A resumed run keeps its rule.");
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
                "train.kernels",
                choice(TrainSpec.Kernels.values(), TrainSpec.Kernels::key),
                builtIn("auto"),
                TRAINING,
                "Kernels of a GPU run. auto: fused if they compile and pass the self-test, otherwise stock with a warning."
                        + " libtorch: the update of release 0.2.0, also on CPUs."
                        + " A resumed run keeps its kernels.");
        key(
                "train.skip_samples",
                new ListTypes.Numbers(STEPS_OR_ZERO),
                builtIn(List.of()),
                TRAINING,
                "Samples that are not learnt, by their position in the run's order, from 0. All other samples stay"
                        + " in their steps.");
    }

    static void optimizer() {
        key(
                "train.optimizer.name",
                choice(OptimizerName.values(), OptimizerName::key),
                builtIn("adamw"),
                TRAINING,
                "The optimizer. With muon, AdamW still updates embeddings, the head, gains and biases.");
        key("train.optimizer.lr", POSITIVE, builtIn(3.0e-4), TRAINING, "Peak learning rate.");
        key(
                "train.optimizer.betas",
                new ListTypes.Betas(),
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
                new ListTypes.Strings(),
                builtIn(List.of()),
                TRAINING,
                "Glob patterns of the parameters that are excluded from weight decay.");
        key("train.optimizer.grad_clip", POSITIVE, builtIn(1.0), TRAINING, "Gradient clipping: maximum global norm.");
        key(
                "train.optimizer.groups",
                new ParameterGroupsType(),
                builtIn(List.of()),
                TRAINING,
                "Factors on the learning rate, by glob patterns of parameter names. The first matching group applies.");
        key(
                "train.optimizer.momentum",
                new ScalarTypes.Decimal(0, false, 1),
                builtIn(MuonSpec.DEFAULT.momentum()),
                TRAINING,
                "Muon's momentum.");
        key(
                "train.optimizer.nesterov",
                new ScalarTypes.BooleanType(),
                builtIn(MuonSpec.DEFAULT.nesterov()),
                TRAINING,
                "Whether Muon uses Nesterov momentum.");
        key(
                "train.optimizer.ns_steps",
                new ScalarTypes.IntegerType(1, 99),
                builtIn((long) MuonSpec.DEFAULT.nsSteps()),
                TRAINING,
                "Muon's Newton-Schulz iterations per matrix and step.");
        key(
                "train.optimizer.adjust_lr_fn",
                choice(MuonSpec.RateAdjustment.values(), MuonSpec.RateAdjustment::key),
                builtIn(MuonSpec.DEFAULT.adjustment().key()),
                TRAINING,
                "How Muon scales a matrix's update. With match_rms_adamw, AdamW's rate and weight decay carry over.");
    }

    static void schedule() {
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
                FINE_TUNING,
                "Step at which the learning rate reaches min_lr; 0: the run's last step.");
        key(
                "train.schedule.decay_fraction",
                new ScalarTypes.Decimal(0, true, 1),
                builtIn(TrainSpec.Schedule.DEFAULT_DECAY_FRACTION),
                TRAINING,
                "Share of the steps after the warmup during which wsd decays. Other schedules ignore it.");
    }

    static void loss() {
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
                CROSS_ENTROPY,
                "Coefficient of the z-loss (the squared log-partition function).");
        key(
                "train.loss.label_smoothing",
                new ScalarTypes.Decimal(0, false, 1),
                builtIn(0.0),
                CROSS_ENTROPY,
                "Label smoothing: probability mass spread over the whole vocabulary.");
        key(
                "train.loss.logit_scale",
                POSITIVE,
                builtIn(1.0),
                CROSS_ENTROPY,
                "Factor by which the loss multiplies the logits. Generation, scoring and exports do not apply it.");
    }

    static void fork() {
        key(
                "fork.run",
                PATH_OR_NULL,
                builtIn(null),
                TRAINING,
                "Folder of the run that this one continues. steel fork writes the keys of this section.");
        key("fork.step", STEPS_OR_ZERO, builtIn(0L), TRAINING, "Last step that is taken from that run.");
        key(
                "fork.weights",
                new ListTypes.Numbers(NOT_NEGATIVE),
                builtIn(List.of()),
                TRAINING,
                "Mixture weights of the sets of data.train after that step; empty: unchanged.");
    }

    static void checkpoint() {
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
                "checkpoint.mirror",
                new PathTypes.StorageUrl(),
                builtIn(null),
                TRAINING,
                "Where checkpoints and all else that a resume needs are copied in the background. Each run needs its own.");
    }

    /** No spec has these keys, so they enter no digest. */
    static void report() {
        key(
                FixedRecipeKeys.REPORT_MINUTES,
                NOT_NEGATIVE,
                builtIn(0.0),
                TRAINING,
                "After its last step, the job compares its best step with the starting model, as steel finetune does"
                        + " with so many --minutes; 0: no report.");
        key(
                FixedRecipeKeys.REPORT_PRUNE,
                new ScalarTypes.BooleanType(),
                builtIn(false),
                TRAINING,
                "Whether only the checkpoints of the best step, the last step and checkpoint.keep_every remain after the report.");
    }
}
