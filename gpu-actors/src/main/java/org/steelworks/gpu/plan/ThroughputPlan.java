package org.steelworks.gpu.plan;

import java.util.function.Supplier;
import org.steelworks.core.model.FlopCount;
import org.steelworks.core.model.LayerSamples;
import org.steelworks.core.model.ParameterTable;
import org.steelworks.core.spec.ModelSpec;
import org.steelworks.core.spec.TrainSpec;
import org.steelworks.core.tensor.DType;

/**
 * Estimates a run's speed by extrapolating from measured steps of scaled-down models. A step consists of the busiest
 * worker's leaves, which scale with layers and vocabulary, and an update, which scales with parameters. Use
 * {@link #withExtraStepTime} to add communication time.
 *
 * @param stepSeconds the duration of a step
 * @param tokensPerSecond the throughput of all workers together
 * @param validationSeconds the duration of all validations
 * @param totalSeconds the duration of all steps and validations
 * @param leafSeconds the time that one more leaf of the busiest worker adds to a step
 */
public record ThroughputPlan(
        double stepSeconds, double tokensPerSecond, double validationSeconds, double totalSeconds, double leafSeconds) {
    /** The forward pass's fraction of the combined forward and backward time. */
    private static final double FORWARD_FRACTION = 1.0 / 3;

    /** Without gradients of the frozen weights, a layer's backward pass costs as much as its forward pass. */
    private static final double LORA_BACKWARD_FRACTION = 0.5;

    /** The assumed PCIe bandwidth. Each step copies bf16 weights to the GPU and gradients back. */
    private static final double PCIE_BYTES_PER_SECOND = 25e9;

    /**
     * The assumed matmul operations in the time that reducing and updating one parameter takes. These ratios only divide a
     * measured update time between Muon's iterations and the rest.
     */
    private static final double CPU_FLOPS_PER_UPDATE = 150;

    private static final double GPU_FLOPS_PER_UPDATE = 1e5;

    /**
     * The dimensions of the measurements, which use the run's model with fewer layers and a different vocabulary.
     *
     * @param sequences the sequences per leaf, in one micro-batch
     * @param length the sequence length
     * @param smallVocab the vocabulary size of three of the four measurements
     * @param largeVocab the vocabulary size of the fourth
     */
    public record BenchmarkShape(int sequences, int length, int smallVocab, int largeVocab) {
        private static final int MAX_LENGTH = 512;
        private static final int MAX_TOKENS = 1024;
        private static final int MAX_VOCAB = 8192;

        /**
         * Chooses a shape that is measurable in seconds but has matmuls like the run's. A GPU gets the real micro-batch
         * and head, because smaller ones would measure only kernel launch overhead.
         */
        public static BenchmarkShape of(TrainSpec train, ModelSpec model, int length) {
            if (train.device() == TrainSpec.Device.CUDA) {
                return new BenchmarkShape(
                        train.microBatch(), length, Math.max(1, model.vocabSize() / 4), model.vocabSize());
            }
            int cappedLength = Math.min(length, MAX_LENGTH);
            int large = Math.min(model.vocabSize(), MAX_VOCAB);
            return new BenchmarkShape(
                    Math.max(1, Math.min(train.microBatch(), MAX_TOKENS / cappedLength)),
                    cappedLength,
                    Math.max(1, large / 4),
                    large);
        }
    }

    /**
     * The measured step times in seconds, of models whose layers have the {@linkplain LayerSamples#commonestType
     * commonest type}.
     *
     * @param baseline the baseline: one layer, the small vocabulary and one leaf
     * @param twoLayers the baseline with two layers
     * @param largeVocab the baseline with the large vocabulary
     * @param twoLeaves the baseline with two leaves
     */
    public record Times(double baseline, double twoLayers, double largeVocab, double twoLeaves) {
        private static final double STABLE_RATIO = 0.8;

        /** Accounts for other layer types, which make the mean layer take so much longer in a leaf. */
        public Times withSlowerLayers(double seconds) {
            return new Times(
                    baseline + seconds, twoLayers + 2 * seconds, largeVocab + seconds, twoLeaves + 2 * seconds);
        }

        /** Keeps the minimum of each time, until a repeat improves none of them much. */
        public Times fastestOfRepeats(Supplier<Times> measurement, int maxRepeats) {
            if (maxRepeats == 0) {
                return this;
            }
            Times next = measurement.get();
            Times fastest = new Times(
                    Math.min(baseline, next.baseline),
                    Math.min(twoLayers, next.twoLayers),
                    Math.min(largeVocab, next.largeVocab),
                    Math.min(twoLeaves, next.twoLeaves));
            boolean stable = next.baseline >= STABLE_RATIO * baseline
                    && next.twoLayers >= STABLE_RATIO * twoLayers
                    && next.largeVocab >= STABLE_RATIO * largeVocab
                    && next.twoLeaves >= STABLE_RATIO * twoLeaves;
            return stable ? fastest : fastest.fastestOfRepeats(measurement, maxRepeats - 1);
        }
    }

    /**
     * The size of one validation.
     *
     * @param batches the number of micro-batches, or 0 without validation sets
     * @param length their sequence length
     */
    public record Validation(int batches, int length) {}

    /**
     * The fractions of a micro-batch's positions that are computed. Shared prompts make them less than 1.
     *
     * @param layers the fraction computed by the transformer layers
     * @param head the fraction computed by the LM head
     */
    public record ComputedFractions(double layers, double head) {
        public static final ComputedFractions ALL = new ComputedFractions(1, 1);
    }

    /**
     * @param workers the number of workers
     * @param replicas the number of holders per bucket
     * @param coreFraction the fraction of a core available to each worker thread, at most 1
     */
    public static ThroughputPlan of(
            ModelSpec model,
            TrainSpec train,
            int length,
            ComputedFractions computed,
            BenchmarkShape shape,
            Times times,
            int workers,
            int replicas,
            double coreFraction,
            Validation validationSize) {
        double baselineWork = updateWork(model, train, 1, shape.smallVocab());
        // on a busy machine two leaves may be measured as faster than one
        double leafSeconds = Math.max(times.baseline() / 100, times.twoLeaves() - times.baseline());
        double secondsPerParameter = Math.max(0, times.baseline() - leafSeconds) / baselineWork;
        double layerSeconds = withoutUpdate(
                times.twoLayers() - times.baseline(),
                secondsPerParameter * (updateWork(model, train, 2, shape.smallVocab()) - baselineWork));
        double vocabularySeconds = withoutUpdate(
                times.largeVocab() - times.baseline(),
                secondsPerParameter * (updateWork(model, train, 1, shape.largeVocab()) - baselineWork));
        int vocabDifference = Math.max(1, shape.largeVocab() - shape.smallVocab());
        double secondsPerVocabRow = vocabularySeconds / vocabDifference;
        double fixedSeconds = Math.max(0, leafSeconds - layerSeconds - secondsPerVocabRow * shape.smallVocab());

        double tokenScale = (double) train.microBatch() * length / (shape.sequences() * (double) shape.length());
        double layerScale = tokenScale * computed.layers() * flops(model, length) / flops(model, shape.length());
        double forwardBackwardSeconds = tokenScale
                        * (computed.layers() * fixedSeconds + computed.head() * secondsPerVocabRow * model.vocabSize())
                + layerScale * layerSeconds * model.layers();
        int frozenLayers = model.hasLora() ? model.lora().frozenLayers(model) : 0;
        double skippedBackwardSeconds = layerScale * layerSeconds * frozenLayers * LORA_BACKWARD_FRACTION;
        double recomputeSeconds =
                layerScale * layerSeconds * Math.min(train.recomputeLayers(), model.layers()) * FORWARD_FRACTION;
        double teacherSeconds = DistillPlan.of(model, train)
                .map(distill -> distill.relativeSeconds(length, computed) * forwardBackwardSeconds)
                .orElse(0.0);
        double microBatchSeconds = forwardBackwardSeconds - skippedBackwardSeconds + recomputeSeconds + teacherSeconds;
        long leaves = (train.leaves() + (long) workers - 1) / workers;
        double updateFraction = (1.0 + replicas) / (2.0 * workers);
        // a worker also copies the buckets that it does not update to and from its GPU
        int bytes = DType.BF16.bytes() + train.reduceDtype().dtype().bytes();
        double copySecondsPerParameter =
                train.device() == TrainSpec.Device.CUDA ? (1 - updateFraction) * bytes / PCIE_BYTES_PER_SECOND : 0;
        double updateSeconds = (secondsPerParameter * updateFraction + copySecondsPerParameter) * parameters(model)
                + secondsPerParameter * iterationWork(model, train) * replicas / workers;
        double savedSeconds = OverlapRule.savedSeconds(
                ParameterTable.of(model),
                train,
                secondsPerParameter * replicas / (2.0 * workers) * parameters(model),
                forwardBackwardSeconds * FORWARD_FRACTION);
        double step = (leaves * train.accumulate() * microBatchSeconds + updateSeconds - savedSeconds) / coreFraction;

        long batches = (validationSize.batches() + (long) workers - 1) / workers;
        double validation = validations(train)
                * batches
                * forwardBackwardSeconds
                * FORWARD_FRACTION
                * validationSize.length()
                / length
                / coreFraction;
        double tokensPerStep = (double) train.globalBatch() * length;
        return new ThroughputPlan(
                step,
                tokensPerStep / step,
                validation,
                train.steps() * step + validation,
                train.accumulate() * microBatchSeconds / coreFraction);
    }

    /** Returns a plan in which each step waits the given time for the network. */
    public ThroughputPlan withExtraStepTime(double seconds, long steps) {
        return withExtraTime(seconds, 0, steps);
    }

    /** Returns a plan in which each of the busiest worker's leaves takes the given time longer. */
    public ThroughputPlan withExtraLeafTime(double seconds, long leaves, long steps) {
        return withExtraTime(leaves * seconds, seconds, steps);
    }

    private ThroughputPlan withExtraTime(double seconds, double secondsPerLeaf, long steps) {
        double step = stepSeconds + seconds;
        return new ThroughputPlan(
                step,
                tokensPerSecond * stepSeconds / step,
                validationSeconds,
                totalSeconds + steps * seconds,
                leafSeconds + secondsPerLeaf);
    }

    /** Returns a plan in which each step adds a forward pass of a reference model. */
    public ThroughputPlan withReferencePass(long steps) {
        return withExtraTime(stepSeconds * FORWARD_FRACTION, leafSeconds * FORWARD_FRACTION, steps);
    }

    /**
     * Returns a plan in which a validation's micro-batch takes as long as one of training.
     *
     * @param batches the busiest worker's micro-batches in one validation
     */
    public ThroughputPlan withValidationLikeTraining(TrainSpec train, long batches) {
        double validation = validations(train) * batches * leafSeconds / train.accumulate();
        return new ThroughputPlan(
                stepSeconds, tokensPerSecond, validation, totalSeconds - validationSeconds + validation, leafSeconds);
    }

    private static double withoutUpdate(double seconds, double updateSeconds) {
        return Math.max(0, seconds - updateSeconds);
    }

    /** Counts the validations: one before the first step, one per interval and one after the last step. */
    private static long validations(TrainSpec train) {
        long interval = train.validateEvery();
        if (interval == 0) {
            return 0;
        }
        return 1 + train.steps() / interval + (train.steps() % interval == 0 ? 0 : 1);
    }

    /** The mean layer's FLOPs per token, up to a factor that does not depend on the length. */
    private static double flops(ModelSpec model, int length) {
        return LayerSamples.mean(
                        model,
                        type -> FlopCount.ofSequence(LayerSamples.ofType(model, type, 2, 1), length)
                                - FlopCount.ofSequence(LayerSamples.ofType(model, type, 1, 1), length))
                / length;
    }

    /** The cost of a measured model's update, as the number of parameters that AdamW updates in the same time. */
    private static double updateWork(ModelSpec model, TrainSpec train, int layers, int vocab) {
        ModelSpec measured = LayerSamples.ofType(model, LayerSamples.commonestType(model), layers, vocab);
        return ParameterTable.of(measured).elements() + iterationWork(measured, train);
    }

    private static double iterationWork(ModelSpec model, TrainSpec train) {
        return MuonPlan.of(ParameterTable.of(model), train).flops()
                / (train.device() == TrainSpec.Device.CUDA ? GPU_FLOPS_PER_UPDATE : CPU_FLOPS_PER_UPDATE);
    }

    private static double parameters(ModelSpec model) {
        return ParameterTable.of(model.withSize(model.layers(), model.vocabSize()))
                .elements();
    }
}
