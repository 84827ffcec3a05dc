package org.steelworks.core.spec;

import java.util.Collections;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.function.UnaryOperator;
import java.util.stream.Collectors;
import org.steelworks.core.tensor.DType;

/**
 * The training hyperparameters. Copy one with {@link #toBuilder}.
 *
 * @param steps the number of optimizer steps; not part of the recipe's digest
 * @param globalBatch sequences per step
 * @param microBatch sequences per forward pass
 * @param accumulate micro-batches per leaf, summed in order
 * @param optimizer the optimizer settings
 * @param schedule the learning-rate schedule
 * @param precision the precision of the forward and backward passes
 * @param seed the seed for initial weights and sample order
 * @param ignoreIndex the target id that the loss ignores
 * @param loss the loss options
 * @param nonFinite the policy when a loss or gradient is still non-finite after a retry
 * @param validateEvery steps between validations, or 0 for never
 * @param validateBatches micro-batches per validation
 * @param recomputeLayers the number of layers with activation checkpointing
 * @param device the device for the forward and backward passes
 * @param skipSamples the sorted indices of samples that keep their position in the order but are not trained on
 * @param reduceDtype the type to which leaf gradients, their sums and their mean are rounded
 * @param validationRule which samples a validation scores, and how it averages them; not part of the recipe's digest
 * @param kernels the kernels that a GPU run asks for; not part of the recipe's digest, because the fingerprint has them
 */
public record TrainSpec(
        long steps,
        int globalBatch,
        int microBatch,
        int accumulate,
        Optimizer optimizer,
        Schedule schedule,
        Precision precision,
        long seed,
        int ignoreIndex,
        Loss loss,
        NonFinite nonFinite,
        long validateEvery,
        int validateBatches,
        int recomputeLayers,
        Device device,
        List<Long> skipSamples,
        ReduceDtype reduceDtype,
        ValidationRule validationRule,
        Kernels kernels) {
    /** The {@code ignoreIndex} that matches no token. */
    public static final int IGNORE_NOTHING = -100;

    /** The default of {@code train.validate_batches}. */
    public static final int DEFAULT_VALIDATE_BATCHES = 100;

    /**
     * The optimizer settings.
     *
     * @param noDecay patterns of the parameters without weight decay
     * @param muon the settings for the layers' matrices, or null if AdamW updates all parameters
     */
    public record Optimizer(
            double lr,
            double beta1,
            double beta2,
            double eps,
            double weightDecay,
            List<String> noDecay,
            double gradClip,
            List<ParameterGroup> groups,
            MuonSpec muon) {
        public Optimizer {
            noDecay = List.copyOf(noDecay);
            groups = List.copyOf(groups);
        }

        /** Creates AdamW settings with one learning rate. */
        public Optimizer(
                double lr,
                double beta1,
                double beta2,
                double eps,
                double weightDecay,
                List<String> noDecay,
                double gradClip) {
            this(lr, beta1, beta2, eps, weightDecay, noDecay, gradClip, List.of(), null);
        }

        public OptimizerName name() {
            return muon == null ? OptimizerName.ADAMW : OptimizerName.MUON;
        }

        public double weightDecayOf(String parameter) {
            return NamePattern.matchesAny(noDecay, parameter) ? 0 : weightDecay;
        }

        /** Returns the learning rate factor of the first group that matches a parameter, or 1. */
        public double lrScaleOf(String parameter) {
            return groups.stream()
                    .filter(group -> group.matches(parameter))
                    .mapToDouble(ParameterGroup::lrScale)
                    .findFirst()
                    .orElse(1);
        }
    }

    /**
     * A learning-rate schedule.
     *
     * @param name the shape of the curve
     * @param warmupSteps the length of the linear warm-up
     * @param minLr the floor of the decay
     * @param microSteps the factor A in Steel-LLM's micro-step indexing, in which zero-based step s has the rate
     *     {@code f(s * A + A - 1)}
     * @param decaySteps the step at which the decay reaches its floor, or 0 for the run's last step; not part of the
     *     recipe's digest
     * @param decayFraction the fraction of the steps after the warm-up during which {@code wsd} decays
     */
    public record Schedule(
            Shape name, long warmupSteps, double minLr, int microSteps, long decaySteps, double decayFraction) {
        public static final double DEFAULT_DECAY_FRACTION = 0.1;

        /** Creates a schedule whose decay ends at the run's last step. */
        public Schedule(Shape name, long warmupSteps, double minLr, int microSteps) {
            this(name, warmupSteps, minLr, microSteps, 0, DEFAULT_DECAY_FRACTION);
        }

        /** Shapes of a schedule. */
        public enum Shape implements Keyed {
            COSINE,
            LINEAR,
            CONSTANT,
            WSD
        }
    }

    /**
     * Options of the loss.
     *
     * @param distill null if the run has no teacher
     */
    public record Loss(
            Normalize normalize, double zLoss, double labelSmoothing, double logitScale, DistillSpec distill) {
        public Loss(Normalize normalize, double zLoss, double labelSmoothing, double logitScale) {
            this(normalize, zLoss, labelSmoothing, logitScale, null);
        }

        /** Whether the loss is averaged over micro-batches or over tokens. */
        public enum Normalize implements Keyed {
            MICRO_BATCH,
            TOKEN
        }
    }

    /** The precision of the forward and backward passes. */
    public enum Precision implements Keyed {
        FP32,
        BF16_MIXED;

        @Override
        public String key() {
            return Keyed.super.key().replace('_', '-');
        }
    }

    /** Element type of the gradient reduction. */
    public enum ReduceDtype implements Keyed {
        FP32,
        BF16;

        public DType dtype() {
            return this == BF16 ? DType.BF16 : DType.F32;
        }
    }

    /** Which samples a validation scores, and how it averages their losses. */
    public enum ValidationRule implements Keyed {
        /**
         * Samples at even distances over the whole held-out set. Pretraining takes the mean over all targets that
         * training does not ignore.
         */
        SPREAD,
        /** The first samples, and the mean of the micro-batch means. Pretraining also scores padding. */
        FIRST,
        /**
         * The samples of {@link #SPREAD}, each counted once. Fine-tuning also takes one mean over all learnt tokens, pairs
         * or prompts, however they are batched.
         */
        POOLED
    }

    /** The device for the forward and backward passes. Optimizer state always stays on the host. */
    public enum Device implements Keyed {
        CPU,
        CUDA
    }

    /** The kernels of a run. A CPU has no fused kernels. */
    public enum Kernels implements Keyed {
        /** The fused kernels if they compile and pass the self-test, and otherwise the stock kernels. */
        AUTO,
        /** Kernels of our own for everything besides matrix products and attention. */
        FUSED,
        /** Only libtorch's operators. */
        STOCK,
        /** The stock kernels, and libtorch for the update too. A new run then has the bits of release 0.2.0. */
        LIBTORCH
    }

    /** The policy for a non-finite loss or gradient that another worker reproduces. */
    public enum NonFinite implements Keyed {
        STOP,
        SKIP
    }

    public TrainSpec {
        skipSamples = skipSamples.stream().distinct().sorted().collect(Collectors.toUnmodifiableList());
        if (globalBatch % (microBatch * accumulate) != 0) {
            throw new IllegalArgumentException("train.global_batch " + globalBatch
                    + " must be a multiple of train.micro_batch x train.accumulate = " + microBatch * accumulate);
        }
    }

    /**
     * Returns a builder for fp32 training on a CPU at a constant learning rate, with one micro-batch per leaf and no
     * validation. These are not the defaults of a recipe. The steps, batch sizes and optimizer must be set.
     */
    public static Builder builder() {
        return new Builder();
    }

    /** Returns a builder initialized from this spec. */
    public Builder toBuilder() {
        return builder()
                .steps(steps)
                .globalBatch(globalBatch)
                .microBatch(microBatch)
                .accumulate(accumulate)
                .optimizer(optimizer)
                .schedule(schedule)
                .precision(precision)
                .seed(seed)
                .ignoreIndex(ignoreIndex)
                .loss(loss)
                .nonFinite(nonFinite)
                .validateEvery(validateEvery)
                .validateBatches(validateBatches)
                .recomputeLayers(recomputeLayers)
                .device(device)
                .skipSamples(skipSamples)
                .reduceDtype(reduceDtype)
                .validationRule(validationRule)
                .kernels(kernels);
    }

    public TrainSpec withReduceDtype(ReduceDtype dtype) {
        return toBuilder().reduceDtype(dtype).build();
    }

    public TrainSpec withIgnoreIndex(int id) {
        return toBuilder().ignoreIndex(id).build();
    }

    public TrainSpec withValidationRule(ValidationRule rule) {
        return toBuilder().validationRule(rule).build();
    }

    public TrainSpec withKernels(Kernels choice) {
        return toBuilder().kernels(choice).build();
    }

    /** Returns a copy with changed settings of distillation. A run without a teacher stays as it is. */
    public TrainSpec mapDistill(UnaryOperator<DistillSpec> change) {
        Loss changed = new Loss(
                loss.normalize(),
                loss.zLoss(),
                loss.labelSmoothing(),
                loss.logitScale(),
                distill().map(change).orElse(null));
        return toBuilder().loss(changed).build();
    }

    /** Returns a copy with these batch sizes, one micro-batch per leaf and no activation checkpointing. */
    public TrainSpec withBatch(int globalBatch, int microBatch) {
        return toBuilder()
                .globalBatch(globalBatch)
                .microBatch(microBatch)
                .accumulate(1)
                .recomputeLayers(0)
                .build();
    }

    /** Returns a copy whose batch sizes are multiplied by the number of sequences per sample. */
    public TrainSpec withRowsPerSample(int rowsPerSample) {
        return toBuilder()
                .globalBatch(globalBatch * rowsPerSample)
                .microBatch(microBatch * rowsPerSample)
                .build();
    }

    /** Returns a copy with the given step count. If the decay length is unset, it is fixed to that count. */
    public TrainSpec withSteps(long totalSteps) {
        Schedule pinnedSchedule = schedule.decaySteps() == 0
                ? new Schedule(
                        schedule.name(),
                        schedule.warmupSteps(),
                        schedule.minLr(),
                        schedule.microSteps(),
                        totalSteps,
                        schedule.decayFraction())
                : schedule;
        return toBuilder().steps(totalSteps).schedule(pinnedSchedule).build();
    }

    /** Returns a copy that stops at step {@code lastStep} and keeps the same learning rates. */
    public TrainSpec truncatedAt(long lastStep) {
        // The first call pins the decay length to the original step count.
        return withSteps(steps).withSteps(lastStep);
    }

    /**
     * Returns a copy with the same leaves but a different precision, micro-batch size and recomputation. {@code newMicroBatch}
     * must divide {@link #leafSequences}.
     */
    public TrainSpec withMicroBatching(Precision newPrecision, int newMicroBatch, int newRecomputeLayers) {
        return toBuilder()
                .precision(newPrecision)
                .microBatch(newMicroBatch)
                .accumulate(leafSequences() / newMicroBatch)
                .recomputeLayers(newRecomputeLayers)
                .build();
    }

    /** The settings of distillation, or empty if the run has no teacher. */
    public Optional<DistillSpec> distill() {
        return Optional.ofNullable(loss.distill());
    }

    /** Whether the run leaves out a sample. */
    public boolean skips(long sample) {
        return Collections.binarySearch(skipSamples, sample) >= 0;
    }

    /** Returns the number of sequences per leaf. */
    public int leafSequences() {
        return microBatch * accumulate;
    }

    /** Returns the number of leaves per step. */
    public int leaves() {
        return globalBatch / leafSequences();
    }

    /** Collects the values of a {@link TrainSpec}; {@link #build} checks them. */
    public static final class Builder {
        private long steps;
        private int globalBatch;
        private int microBatch;
        private int accumulate = 1;
        private Optimizer optimizer;
        private Schedule schedule = new Schedule(Schedule.Shape.CONSTANT, 0, 0, 1);
        private Precision precision = Precision.FP32;
        private long seed;
        private int ignoreIndex = IGNORE_NOTHING;
        private Loss loss = new Loss(Loss.Normalize.MICRO_BATCH, 0, 0, 1);
        private NonFinite nonFinite = NonFinite.STOP;
        private long validateEvery;
        private int validateBatches;
        private int recomputeLayers;
        private Device device = Device.CPU;
        private List<Long> skipSamples = List.of();
        private ReduceDtype reduceDtype = ReduceDtype.FP32;
        private ValidationRule validationRule = ValidationRule.FIRST;
        private Kernels kernels = Kernels.AUTO;

        private Builder() {}

        public Builder steps(long steps) {
            this.steps = steps;
            return this;
        }

        public Builder globalBatch(int globalBatch) {
            this.globalBatch = globalBatch;
            return this;
        }

        public Builder microBatch(int microBatch) {
            this.microBatch = microBatch;
            return this;
        }

        public Builder accumulate(int accumulate) {
            this.accumulate = accumulate;
            return this;
        }

        public Builder optimizer(Optimizer optimizer) {
            this.optimizer = optimizer;
            return this;
        }

        public Builder schedule(Schedule schedule) {
            this.schedule = schedule;
            return this;
        }

        public Builder precision(Precision precision) {
            this.precision = precision;
            return this;
        }

        public Builder seed(long seed) {
            this.seed = seed;
            return this;
        }

        public Builder ignoreIndex(int ignoreIndex) {
            this.ignoreIndex = ignoreIndex;
            return this;
        }

        public Builder loss(Loss loss) {
            this.loss = loss;
            return this;
        }

        public Builder nonFinite(NonFinite nonFinite) {
            this.nonFinite = nonFinite;
            return this;
        }

        public Builder validateEvery(long validateEvery) {
            this.validateEvery = validateEvery;
            return this;
        }

        public Builder validateBatches(int validateBatches) {
            this.validateBatches = validateBatches;
            return this;
        }

        public Builder recomputeLayers(int recomputeLayers) {
            this.recomputeLayers = recomputeLayers;
            return this;
        }

        public Builder device(Device device) {
            this.device = device;
            return this;
        }

        public Builder skipSamples(List<Long> skipSamples) {
            this.skipSamples = skipSamples;
            return this;
        }

        public Builder reduceDtype(ReduceDtype reduceDtype) {
            this.reduceDtype = reduceDtype;
            return this;
        }

        public Builder validationRule(ValidationRule validationRule) {
            this.validationRule = validationRule;
            return this;
        }

        public Builder kernels(Kernels kernels) {
            this.kernels = kernels;
            return this;
        }

        public TrainSpec build() {
            return new TrainSpec(
                    steps,
                    globalBatch,
                    microBatch,
                    accumulate,
                    Objects.requireNonNull(optimizer, "optimizer"),
                    schedule,
                    precision,
                    seed,
                    ignoreIndex,
                    loss,
                    nonFinite,
                    validateEvery,
                    validateBatches,
                    recomputeLayers,
                    device,
                    skipSamples,
                    reduceDtype,
                    validationRule,
                    kernels);
        }
    }
}
