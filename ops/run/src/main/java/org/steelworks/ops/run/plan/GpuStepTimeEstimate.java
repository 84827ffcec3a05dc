package org.steelworks.ops.run.plan;

import org.steelworks.core.model.FlopCount;
import org.steelworks.core.model.LayerSamples;
import org.steelworks.core.model.ParameterTable;
import org.steelworks.core.spec.LayerType;
import org.steelworks.core.spec.ModelSpec;
import org.steelworks.core.spec.RunSpec;
import org.steelworks.core.spec.RunTraits;
import org.steelworks.core.spec.TrainSpec;
import org.steelworks.ops.run.finetune.Workload;

/**
 * Estimates the step time on a cluster's GPUs, which this machine cannot measure. All rates are assumed, for a
 * mid-range card.
 */
public final class GpuStepTimeEstimate {
    private static final double BF16_FLOPS = 50e12;
    private static final double FP32_FLOPS = 8e12;
    private static final double MEMORY_BYTES_PER_SECOND = 600e9;

    /** The kernel launch overhead per layer, which is the bottleneck for small models. */
    private static final double TRAINING_LAYER_SECONDS = 3e-3;

    private static final double DECODING_LAYER_SECONDS = 1.2e-3;

    /** The general block launches about twice as many kernels, and decodes each sequence with its own launches. */
    private static final double GENERAL_BLOCK_FACTOR = 2;

    private static final double DECODING_SEQUENCE_SECONDS = 0.2e-3;

    /** The delta rule launches kernels for each chunk of tokens in turn. */
    private static final double DELTA_RULE_SECONDS_PER_TOKEN = 5e-6;

    /** The time to copy and update one trained parameter on the host. */
    private static final double UPDATE_SECONDS_PER_PARAMETER = 1.5e-9;

    private static final double COORDINATION_SECONDS = 0.02;

    private GpuStepTimeEstimate() {}

    public static double stepSeconds(RunSpec.Training run, Workload workload, int workers) {
        ModelSpec model = run.model().spec();
        ParameterTable table = ParameterTable.of(model);
        TrainSpec train = run.train();
        RunTraits traits = run.traits();
        boolean mixedPrecision = train.precision() == TrainSpec.Precision.BF16_MIXED;
        double rows = workload.computed().layers() * train.microBatch() * traits.sequencesPerSample();
        boolean general = model.needsGeneralBlock(workload.length());
        double forwardBackwardSeconds = passSeconds(model, rows, workload.length(), mixedPrecision);
        double microBatchSeconds = forwardBackwardSeconds * (train.recomputeLayers() > 0 ? 1.5 : 1);
        if (traits.hasFrozenModel()) {
            microBatchSeconds += train.distill()
                    .map(distill -> FlopCount.FORWARD_FRACTION
                            * passSeconds(distill.teacher(), rows, workload.length(), mixedPrecision))
                    .orElse(forwardBackwardSeconds / 2);
        }
        if (traits.hasRollouts()) {
            double weightBytes = (double) table.base().elements() * (mixedPrecision ? Short.BYTES : Float.BYTES);
            double sequences = (double) train.microBatch() * traits.sequencesPerSample();
            double layerSeconds = DECODING_LAYER_SECONDS + (general ? sequences * DECODING_SEQUENCE_SECONDS : 0);
            microBatchSeconds += (workload.sampled() == null
                            ? traits.rolloutTokens()
                            : workload.sampled().answerTokens())
                    * Math.max(model.layers() * layerSeconds, weightBytes / MEMORY_BYTES_PER_SECOND);
        }
        double microBatches = Math.ceil((double) train.leaves() / workers) * train.accumulate();
        return microBatches * microBatchSeconds
                + table.elements() * UPDATE_SECONDS_PER_PARAMETER
                + COORDINATION_SECONDS;
    }

    /** The time of a forward and backward pass. */
    private static double passSeconds(ModelSpec model, double rows, int length, boolean mixedPrecision) {
        int deltaLayers = LayerSamples.counts(model).getOrDefault(LayerType.LINEAR_ATTENTION, 0);
        return Math.max(
                model.layers() * TRAINING_LAYER_SECONDS * (model.needsGeneralBlock(length) ? GENERAL_BLOCK_FACTOR : 1)
                        + deltaLayers * rows * length * DELTA_RULE_SECONDS_PER_TOKEN,
                rows * FlopCount.ofSequence(model, length) / (mixedPrecision ? BF16_FLOPS : FP32_FLOPS));
    }
}
