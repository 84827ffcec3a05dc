package org.steelworks.ops.run.plan;

import java.util.Map;
import java.util.stream.IntStream;
import org.steelworks.core.model.FlopCount;
import org.steelworks.core.model.HostPlan;
import org.steelworks.core.model.LayerSamples;
import org.steelworks.core.model.ParameterTable;
import org.steelworks.core.spec.Block;
import org.steelworks.core.spec.LayerType;
import org.steelworks.core.spec.ModelSpec;
import org.steelworks.core.spec.RunSpec;
import org.steelworks.core.spec.RunTraits;
import org.steelworks.core.spec.TrainSpec;
import org.steelworks.gpu.plan.GpuBudget;
import org.steelworks.ops.run.finetune.Workload;

/**
 * Estimates the step time on GPUs that this machine cannot measure, or for numbers of workers that it has not measured.
 * The rates of kernels were measured on an H200, and the times of launches are assumed. Pure.
 *
 * @param gpu the card, whose compute capability selects the rates
 */
public record GpuStepTimeEstimate(RunSpec.Training run, Workload workload, GpuBudget gpu) {
    /** The dense bf16 rate with fp32 sums, and the memory bandwidth, in NVIDIA's data sheet. */
    private record Card(double flops, double bytesPerSecond) {}

    /** By compute capability: A100, RTX 4090, H100, B200 and RTX 5090. */
    private static final Map<Integer, Card> CARDS = Map.of(
            80, new Card(312e12, 2039e9),
            89, new Card(165e12, 1008e9),
            90, new Card(989e12, 3350e9),
            100, new Card(2250e12, 8000e9),
            103, new Card(2250e12, 8000e9),
            120, new Card(209e12, 1792e9));

    /** An RTX 3090. */
    private static final Card OTHER_CARD = new Card(71e12, 936e9);

    // The shares of its data sheet that an H200 reached. docs/internals/plan-estimates.md has the measurements.
    private static final double PRODUCT_SHARE = 0.68;
    private static final double ATTENTION_SHARE = 0.16;
    private static final double BANDWIDTH_SHARE = 0.88;

    private static final double FP32_FLOPS = 8e12;

    /** The kernel launch overhead per layer, which is the bottleneck for small models. */
    private static final double TRAINING_LAYER_SECONDS = 3e-3;

    private static final double DECODING_LAYER_SECONDS = 1.2e-3;

    /** The general block launches about twice as many kernels. */
    private static final double GENERAL_BLOCK_FACTOR = 2;

    /** In a run of an earlier release, each layer of the general block has launches for each sequence. */
    private static final double SEQUENCE_SECONDS = 0.2e-3;

    /** What the delta rule adds to those launches in training. */
    private static final double DELTA_RULE_SEQUENCE_SECONDS = 0.5e-3;

    // The bytes that element-wise kernels move for one token: for each element of a layer's residual stream, for each
    // logit, and for each input of a core. The general block has fewer fused kernels.
    private static final double RESIDUAL_BYTES = 94;
    private static final double LOGIT_BYTES = 12;
    private static final double FUSED_CORE_BYTES = 10;
    private static final double GENERAL_CORE_BYTES = 60;
    private static final double DELTA_RULE_BYTES = 410;

    /** The delta rule launches kernels for each chunk of tokens in turn. */
    private static final double DELTA_RULE_SECONDS_PER_TOKEN = 5e-6;

    /** The host's time for each row of a decoding step: in each layer, and for each logit on one thread. */
    private static final double ROW_LAYER_SECONDS = 4e-6;

    private static final double LOGIT_SECONDS = 3e-9;

    private static final double COORDINATION_SECONDS = 0.02;

    /** @param machineGpus the GPUs of one machine, which stand for its memory bandwidth */
    public double stepSeconds(int workers, int machineGpus) {
        HostPlan host = WorkerNeeds.hostPlan(run, workers, Math.min(workers, machineGpus), gpu.freeBytes());
        double microBatchSeconds = microBatchSeconds();
        return host.microBatches() * microBatchSeconds
                + host.idleSeconds(microBatchSeconds, HostPlan.bytesPerSecond(machineGpus))
                + COORDINATION_SECONDS;
    }

    public double microBatchSeconds() {
        ModelSpec model = run.model().spec();
        ParameterTable table = ParameterTable.of(model);
        TrainSpec train = run.train();
        RunTraits traits = run.traits();
        boolean mixedPrecision = train.precision() == TrainSpec.Precision.BF16_MIXED;
        double rows = workload.computed().layers() * train.microBatch() * traits.sequencesPerSample();
        double forwardBackwardSeconds = passSeconds(model, rows, mixedPrecision);
        double microBatchSeconds = forwardBackwardSeconds * (train.recomputeLayers() > 0 ? 1.5 : 1);
        if (traits.hasFrozenModel()) {
            microBatchSeconds += train.distill()
                    .map(distill -> FlopCount.FORWARD_FRACTION * passSeconds(distill.teacher(), rows, mixedPrecision))
                    .orElse(forwardBackwardSeconds / 2);
        }
        if (traits.hasRollouts()) {
            double weightBytes = (double) table.base().elements() * (mixedPrecision ? Short.BYTES : Float.BYTES);
            double sequences = (double) train.microBatch() * traits.sequencesPerSample();
            boolean oneByOne = model.needsGeneralBlock(workload.length())
                    && !workload.arithmetic().batchesSpans();
            double layerSeconds =
                    DECODING_LAYER_SECONDS + sequences * (oneByOne ? SEQUENCE_SECONDS : ROW_LAYER_SECONDS);
            microBatchSeconds += (workload.sampled() == null
                            ? traits.rolloutTokens()
                            : workload.sampled().answerTokens())
                    * (Math.max(model.layers() * layerSeconds, weightBytes / bytesPerSecond())
                            + sequences
                                    * model.vocabSize()
                                    * LOGIT_SECONDS
                                    / run.cluster().threadsPerWorker());
        }
        return microBatchSeconds;
    }

    /** The time of a forward and backward pass: the longer of the launches and the GPU's work. */
    private double passSeconds(ModelSpec model, double rows, boolean mixedPrecision) {
        double tokens = rows * workload.length();
        int exampleLength = exampleLength();
        double examples = tokens / exampleLength;
        double coreFlops = examples * FlopCount.ofCores(model, exampleLength);
        double productFlops = examples * FlopCount.ofSequence(model, exampleLength) - coreFlops;
        double arithmeticSeconds = mixedPrecision
                ? (productFlops / PRODUCT_SHARE + coreFlops / ATTENTION_SHARE) / card().flops()
                : (productFlops + coreFlops) / FP32_FLOPS;
        boolean generalBlock = model.needsGeneralBlock(workload.length());
        return Math.max(
                generalBlock ? blockLaunchSeconds(model, tokens) : model.layers() * TRAINING_LAYER_SECONDS,
                arithmeticSeconds + tokens * elementwiseBytesPerToken(model, generalBlock) / bytesPerSecond());
    }

    private Card card() {
        return CARDS.getOrDefault(gpu.capability(), OTHER_CARD);
    }

    private double bytesPerSecond() {
        return BANDWIDTH_SHARE * card().bytesPerSecond();
    }

    /** The mean length of the sequences that a layer mixes. A packed row has several. */
    private int exampleLength() {
        double rows = (double) run.train().microBatch() * run.traits().sequencesPerSample();
        return (int) Math.max(1, Math.round(workload.length() * Math.min(1, rows / workload.examples())));
    }

    private double blockLaunchSeconds(ModelSpec model, double tokens) {
        int deltaLayers = LayerSamples.counts(model).getOrDefault(LayerType.LINEAR_ATTENTION, 0);
        double seconds = model.layers() * TRAINING_LAYER_SECONDS * GENERAL_BLOCK_FACTOR;
        if (workload.arithmetic().batchesSpans()) {
            return seconds + deltaLayers * DELTA_RULE_SECONDS_PER_TOKEN * exampleLength();
        }
        return seconds
                + deltaLayers * DELTA_RULE_SECONDS_PER_TOKEN * tokens
                + workload.examples() * (model.layers() * SEQUENCE_SECONDS + deltaLayers * DELTA_RULE_SEQUENCE_SECONDS);
    }

    private static double elementwiseBytesPerToken(ModelSpec model, boolean generalBlock) {
        double coreBytes = generalBlock ? GENERAL_CORE_BYTES : FUSED_CORE_BYTES;
        return RESIDUAL_BYTES * model.layers() * model.hiddenSize()
                + LOGIT_BYTES * model.vocabSize()
                + IntStream.range(0, model.layers())
                        .boxed()
                        .flatMap(layer -> Block.of(model, layer).stream())
                        .mapToDouble(block -> block.inputWidth()
                                * (block.core() == Block.Core.DELTA_RULE ? DELTA_RULE_BYTES : coreBytes))
                        .sum();
    }
}
