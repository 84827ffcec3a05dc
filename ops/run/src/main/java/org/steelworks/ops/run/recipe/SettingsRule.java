package org.steelworks.ops.run.recipe;

import java.nio.file.Path;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.function.Function;
import java.util.function.IntPredicate;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.steelworks.core.generation.Arithmetic;
import org.steelworks.core.model.Parameter;
import org.steelworks.core.model.ParameterTable;
import org.steelworks.core.reason.Reason;
import org.steelworks.core.reason.ReasonCode;
import org.steelworks.core.spec.BlockSpec;
import org.steelworks.core.spec.DataSpec;
import org.steelworks.core.spec.EnvironmentSpec;
import org.steelworks.core.spec.FeedbackSpec;
import org.steelworks.core.spec.ModelSpec;
import org.steelworks.core.spec.NamePattern;
import org.steelworks.core.spec.ObjectiveSpec;
import org.steelworks.core.spec.RopeSpec;
import org.steelworks.core.spec.RunKind;
import org.steelworks.core.spec.RunSpec;
import org.steelworks.core.spec.TrainSpec;

/** Warns of training settings that are valid but probably unintended. No warning stops a run. */
public final class SettingsRule {
    /** Published recipes for full fine-tuning use 5e-6 to 1e-4 for SFT and 5e-7 to 5e-6 for DPO. */
    private static final LearningRateLimits SFT = new LearningRateLimits("1e-5", "1e-4", 2e-4, 5e-3);

    private static final LearningRateLimits DPO = new LearningRateLimits("5e-7", "5e-6", 2e-5, 2e-4);

    /**
     * An adapter starts at zero and has few parameters, so published LoRA recipes use learning rates about ten times
     * higher.
     */
    private static final LearningRateLimits LORA_SFT = new LearningRateLimits("1e-4", "1e-3", 5e-3, 5e-2);

    private static final LearningRateLimits LORA_DPO = new LearningRateLimits("5e-6", "5e-5", 5e-4, 5e-3);

    /** GRPO is usually run at about 1e-6. {@code steel finetune} chooses up to 2e-5, and with LoRA up to 4.2e-4. */
    private static final LearningRateLimits GRPO = new LearningRateLimits("1e-6", "2e-5", 5e-5, 1e-3);

    private static final LearningRateLimits LORA_GRPO = new LearningRateLimits("1e-5", "5e-4", 1e-3, 5e-3);

    /** LoRA on the episodes of granite-4.0-350m learnt at 4e-5, and stopped answering after one step at 3e-4. */
    private static final LearningRateLimits LORA_EPISODES = new LearningRateLimits("1e-5", "1e-4", 2e-4, 5e-3);

    /** A template's markers around a turn and its reply take about this many tokens. */
    private static final int MIN_TOKENS_PER_TURN = 8;

    /**
     * Toy models such as the quickstart's need higher rates: its recipes use 4e-3 for SFT, 1e-4 for DPO and 5e-4 for
     * GRPO.
     */
    private static final long TOY_PARAMETERS = 10_000_000;

    private record LearningRateLimits(String typicalLow, String typicalHigh, double max, double toyMax) {}

    /**
     * One finding.
     *
     * @param key the recipe key to change
     * @param problem the problem and its consequence
     * @param hint the remedy
     * @param reason the finding for a page to translate, or an empty reason if no page shows it
     */
    public record Warning(String key, String problem, String hint, Reason reason) {
        public Warning(String key, String problem, String hint) {
            this(key, problem, hint, Reason.NONE);
        }

        /** The finding as one line. */
        public String text() {
            return key + ": " + problem + ". " + hint;
        }
    }

    /** Warns if the default limit leaves out held-out samples, because the micro-batch then decides which are scored. */
    public static Optional<Warning> checkValidationLimit(TrainSpec train, long heldOutSamples) {
        long scored = (long) train.validateBatches() * train.microBatch();
        if (train.validationRule() != TrainSpec.ValidationRule.POOLED
                || train.validateEvery() == 0
                || train.validateBatches() != TrainSpec.DEFAULT_VALIDATE_BATCHES
                || scored >= heldOutSamples) {
            return Optional.empty();
        }
        return Optional.of(new Warning(
                "train.validate_batches",
                "a validation scores " + scored + " of " + heldOutSamples
                        + " held-out samples, and another train.micro_batch would score others",
                "Set it to " + (heldOutSamples + train.microBatch() - 1) / train.microBatch()
                        + " to score all, or keep its product with train.micro_batch equal in runs that you compare"));
    }

    /** Warns of {@code no_decay} patterns without effect. Recipes share such lists between models, so they are valid. */
    public static Optional<Warning> checkNoDecay(TrainSpec train, ParameterTable table) {
        List<String> names = table.parameters().stream().map(Parameter::name).toList();
        List<String> unused = train.optimizer().noDecay().stream()
                .filter(pattern -> names.stream().noneMatch(name -> NamePattern.matches(pattern, name)))
                .toList();
        return unused.isEmpty()
                ? Optional.empty()
                : Optional.of(new Warning(
                        "train.optimizer.no_decay",
                        "no trained parameter matches " + String.join(" or ", unused),
                        "Match a whole name, such as " + names.get(0) + ", with * for any text"));
    }

    /**
     * The CPUs available to a run.
     *
     * @param workers the maximum number of workers
     * @param threads the threads per worker
     * @param machines the machines that have workers
     */
    public record Cpus(int workers, int threads, List<Machine> machines) {
        /** @param workers how many of the run's workers the machine can have */
        public record Machine(int cores, int workers) {}

        /** Describes workers on one machine. */
        public Cpus(int workers, int threads, int cores) {
            this(workers, threads, List.of(new Machine(cores, workers)));
        }

        int cores() {
            return machines.stream().mapToInt(Machine::cores).sum();
        }

        /** The most threads that fit on every machine, wherever the busy workers are placed. */
        long fittingThreads(long busyWorkers) {
            return machines.stream()
                    .mapToLong(machine -> machine.cores() / Math.max(1, Math.min(machine.workers(), busyWorkers)))
                    .min()
                    .orElse(0);
        }
    }

    private SettingsRule() {}

    /**
     * Warns if the warm-up is longer than the run.
     *
     * @param steps the run's maximum number of steps
     */
    public static Optional<Warning> warmup(TrainSpec train, long steps) {
        long warmup = train.schedule().warmupSteps();
        if (warmup <= steps) {
            return Optional.empty();
        }
        double lr = train.optimizer().lr();
        return warning(
                "train.schedule.warmup_steps",
                format(
                        "the warm-up of %,d steps is longer than the run of %,d, so the learning rate stays below %.1e and"
                                + " never reaches %.1e",
                        warmup, steps, lr * steps / warmup, lr),
                format("Set it to %d, or another small part of the run", steps / 10));
    }

    /** Warns if the rate reaches 0 before the run's last step. Other trainers mean a length by decay steps. */
    public static Optional<Warning> checkZeroRate(TrainSpec train) {
        TrainSpec.Schedule schedule = train.schedule();
        long idleSteps = train.steps() - Math.max(schedule.decaySteps(), schedule.warmupSteps());
        if (schedule.name() == TrainSpec.Schedule.Shape.CONSTANT
                || schedule.minLr() > 0
                || schedule.decaySteps() == 0
                || idleSteps <= 0) {
            return Optional.empty();
        }
        return warning(
                "train.schedule.decay_steps",
                format(
                        "it is the step at which the decay ends, so the last %,d of %,d steps have a learning rate of 0",
                        idleSteps, train.steps()),
                "Remove it, or set min_lr. With wsd, decay_fraction sets the length of the decay");
    }

    /** Warns if the schedule ends above its peak, so that the decay raises the rate. */
    public static Optional<Warning> checkMinimumRate(TrainSpec train) {
        TrainSpec.Schedule schedule = train.schedule();
        double lr = train.optimizer().lr();
        if (schedule.name() == TrainSpec.Schedule.Shape.CONSTANT || schedule.minLr() <= lr) {
            return Optional.empty();
        }
        return warning(
                "train.schedule.min_lr",
                format(
                        "the value %.1e is above train.optimizer.lr %.1e, so the learning rate rises instead of decaying",
                        schedule.minLr(), lr),
                format("Set it below the peak, for example to %.1e", lr / 10));
    }

    /** Warns if a run ignores its teacher, or treats its own samples as given answers. */
    public static Optional<Warning> checkTeacherWeight(TrainSpec train) {
        return train.distill().flatMap(distill -> {
            if (distill.weight() == 0) {
                return warning(
                        "distill.weight",
                        "with 0, the teacher costs time and has no effect on the weights",
                        "Raise it, or set distill.teacher=null");
            }
            return distill.samplesAnswers() && distill.weight() < 1
                    ? warning(
                            "distill.weight",
                            "below 1, the cross-entropy also trains the student to repeat its own samples, whatever"
                                    + " the teacher thinks of them",
                            "Set it to 1, or set distill.on_policy=0")
                    : Optional.empty();
        });
    }

    /** Warns of validation sets that the run also trains on. */
    public static Optional<Warning> checkHeldOut(DataSpec data) {
        return data.validation().stream()
                .map(DataSpec.ShardSource::path)
                .filter(held -> data.train().stream()
                        .anyMatch(set -> Path.of(held).startsWith(set.path())
                                && (held.equals(set.path()) || held.endsWith(".bin"))))
                .findFirst()
                .map(held -> new Warning(
                        "data.validation",
                        held + " is also in data.train, so the validation loss cannot show overfitting",
                        "Pack other documents for validation, or split one corpus with steel pack --part"));
    }

    /** Returns why weights may not be trained with settings that they were not made for, although their shapes fit. */
    public static Optional<String> checkStartingModel(ModelSpec model, ModelSpec start) {
        Map<String, Function<ModelSpec, Object>> keys = new LinkedHashMap<>();
        keys.put("num_attention_heads", spec -> spec.attention().heads());
        keys.put("num_key_value_heads", spec -> spec.attention().kvHeads());
        keys.put("rope_theta", spec -> spec.rope().theta());
        keys.put("rope_scaling", spec -> spec.rope().scalingConfig());
        keys.put("rms_norm_eps", ModelSpec::rmsNormEps);
        keys.put("partial_rotary_factor", spec -> spec.rope().rotaryFraction());
        keys.put("sliding_window", spec -> spec.attention().window());
        keys.put("the list of layers with a window", spec -> layers(spec, layer -> spec.windowOf(layer) != 0));
        keys.put("the list of layers without RoPE", spec -> spec.blocks().layersWithoutRope());
        if (model.blocks().slidingRope() != null || start.blocks().slidingRope() != null) {
            keys.put(
                    "rope_theta of layers with a window",
                    spec -> slidingRope(spec).theta());
            keys.put(
                    "rope_scaling of layers with a window",
                    spec -> slidingRope(spec).scalingConfig());
        }
        keys.put(
                "the multiplier of the embedding",
                spec -> spec.blocks().multipliers().embedding());
        keys.put(
                "the multiplier of each block",
                spec -> spec.blocks().multipliers().residual());
        keys.put(
                "the divisor of the logits", spec -> spec.blocks().multipliers().logitDivisor());
        if (model.attention().headSize() == start.attention().headSize()) {
            keys.put("the scale of the attention scores", ModelSpec::attentionScale);
        }
        keys.put(
                "llama_4_scaling_beta",
                spec -> spec.blocks().queryScale() == null
                        ? 0
                        : spec.blocks().queryScale().beta());
        keys.put("the activation", spec -> spec.blocks().has(BlockSpec.Option.GELU) ? "GELU" : "SiLU");
        keys.put("the offset of the norms' gains", spec -> spec.blocks().gainOffset());
        String differences = keys.entrySet().stream()
                .filter(key ->
                        !key.getValue().apply(model).equals(key.getValue().apply(start)))
                .map(key -> key.getKey() + " is " + key.getValue().apply(model) + " instead of "
                        + key.getValue().apply(start))
                .collect(Collectors.joining(", and "));
        return differences.isEmpty()
                ? Optional.empty()
                : Optional.of(
                        "model.config differs from that of model.init: " + differences + ". Name the config.json of"
                                + " model.init. To change these settings on purpose, edit them in a copy of the model's folder,"
                                + " and name that copy in both keys");
    }

    private static List<Integer> layers(ModelSpec model, IntPredicate condition) {
        return IntStream.range(0, model.layers()).filter(condition).boxed().toList();
    }

    private static RopeSpec slidingRope(ModelSpec model) {
        return Objects.requireNonNullElse(model.blocks().slidingRope(), model.rope());
    }

    /** Warns of a learning rate that is likely to cause catastrophic forgetting. */
    public static Optional<Warning> checkLearningRate(RunSpec.Training run) {
        ModelSpec model = run.model().spec();
        return checkLearningRate(
                run.kind(),
                run.train().optimizer().lr(),
                ParameterTable.of(model.base()).elements(),
                model.hasLora(),
                run.kind().hasRewards() && run.objective().grpo().feedback().hasEnvironment());
    }

    /** @param parameters the model's parameter count, without its adapter */
    public static Optional<Warning> checkLearningRate(
            RunKind kind, double lr, long parameters, boolean lora, boolean hasEnvironment) {
        if (!kind.isFineTuning()) {
            return Optional.empty();
        }
        LearningRateLimits rates = switch (kind) {
            case SFT -> lora ? LORA_SFT : SFT;
            case DPO -> lora ? LORA_DPO : DPO;
            case GRPO -> lora ? (hasEnvironment ? LORA_EPISODES : LORA_GRPO) : GRPO;
            case PRETRAIN, PREPARE, EVAL, PIPELINE, VERIFY ->
                throw new IllegalArgumentException("kind " + kind.key() + " does not fine-tune");
        };
        boolean isToy = parameters < TOY_PARAMETERS;
        if (lr <= (isToy ? rates.toyMax() : rates.max())) {
            return Optional.empty();
        }
        Reason method = lora ? ReasonCode.WITH_LORA.of(kind.name()) : Reason.plain(kind.name());
        Reason problem = ReasonCode.HIGH_RATE.of(
                format("%.1e", lr),
                hasEnvironment ? ReasonCode.IN_ENVIRONMENT.of(method) : method,
                rates.typicalLow(),
                rates.typicalHigh());
        String key = "train.optimizer.lr";
        String hint = isToy ? format("Lower it; a model this small takes up to %.0e", rates.toyMax()) : "Lower it";
        return Optional.of(new Warning(key, problem.english(), hint, ReasonCode.LOWER_KEY.of(problem, key)));
    }

    /** Warns if an episode's tokens cannot hold its turns, or if all named rewards have the weight 0. */
    public static Optional<Warning> checkFeedback(RunSpec.Training run) {
        if (!run.kind().hasRewards()) {
            return Optional.empty();
        }
        ObjectiveSpec.Grpo grpo = run.objective().grpo();
        List<FeedbackSpec.Weight> weights = grpo.feedback().weights();
        EnvironmentSpec environment = grpo.feedback().environment();
        if (environment != null && grpo.newTokens() / environment.turns() < MIN_TOKENS_PER_TURN) {
            return warning(
                    "grpo.new_tokens",
                    format(
                            "the %,d tokens must hold a whole episode with its replies, which is too few for %,d turns",
                            grpo.newTokens(), environment.turns()),
                    "Raise it, or lower grpo.environment.turns");
        }
        return environment == null && !weights.isEmpty() && weights.stream().allMatch(weight -> weight.factor() == 0)
                ? warning(
                        "grpo.reward.weights",
                        "all weights are 0, so every reward is 0",
                        "Give at least one another value")
                : Optional.empty();
    }

    /** Explains that a GRPO run's loss ignores its temperature, or returns an empty reason. */
    public static Reason checkTemperature(RunSpec.Training run, Arithmetic arithmetic) {
        if (!run.kind().hasRewards() || arithmetic.tempersLogProbs()) {
            return Reason.NONE;
        }
        double temperature = run.objective().grpo().temperature();
        return temperature == 1 ? Reason.NONE : ReasonCode.UNTEMPERED_LOSS.of(temperature);
    }

    /** Warns if more than half of the cores stay idle. A step can use at most one worker per leaf. */
    public static Optional<Warning> checkIdleCores(TrainSpec train, Cpus cpus) {
        long workers = Math.min(cpus.workers(), train.leaves());
        long busyCores = workers * cpus.threads();
        if (train.device() != TrainSpec.Device.CPU || workers == 0 || 2 * busyCores >= cpus.cores()) {
            return Optional.empty();
        }
        long threads = cpus.fittingThreads(workers);
        String alternative = workers < train.leaves()
                ? "add workers (cluster.workers.max, --workers)"
                : "give more workers a share of each step (a smaller train.micro_batch or train.accumulate)";
        return warning(
                "cluster.threads_per_worker",
                format(
                        "the run uses %d of %d cores (workers: %d, threads of each: %d), so most cores stay idle",
                        busyCores, cpus.cores(), workers, cpus.threads()),
                threads > cpus.threads()
                        ? format("Set it to %d (--threads of steel train, up or node), or %s", threads, alternative)
                        : "More threads may not fit on a worker's machine, so " + alternative);
    }

    private static Optional<Warning> warning(String key, String problem, String hint) {
        return Optional.of(new Warning(key, problem, hint));
    }

    private static String format(String pattern, Object... values) {
        return String.format(Locale.ROOT, pattern, values);
    }
}
