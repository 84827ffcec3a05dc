package org.steelworks.eval.inference;

import org.steelworks.core.spec.ModelSpec;
import org.steelworks.core.spec.TrainSpec;
import org.steelworks.gpu.tensor.Placement;
import org.steelworks.gpu.vector.PackedWeights;

/**
 * What a model computes on. With libtorch, results of different devices and thread counts differ in the last bits.
 *
 * @param placement of its tensors
 * @param threads of the CPU's kernels
 * @param precision of the matrix products
 * @param int8 whether weights are rounded to 8 bits, which only the CPU decoder does
 */
public record ModelDevice(Placement placement, int threads, TrainSpec.Precision precision, boolean int8) {
    public ModelDevice {
        if (threads < 1) {
            throw new IllegalArgumentException("threads " + threads + " must be at least 1");
        }
    }

    /** With the model's own weights. */
    public ModelDevice(Placement placement, int threads, TrainSpec.Precision precision) {
        this(placement, threads, precision, false);
    }

    /** The processor. */
    public static ModelDevice cpu(int threads) {
        return new ModelDevice(Placement.HOST, threads, TrainSpec.Precision.FP32);
    }

    /** The same threads and precision on the CPU. */
    public ModelDevice onHost() {
        return new ModelDevice(Placement.HOST, threads, precision, int8);
    }

    /** The same with weights of 8 bits. */
    public ModelDevice quantized() {
        return new ModelDevice(placement, threads, precision, true);
    }

    public boolean isGpu() {
        return placement == Placement.CUDA;
    }

    /** Otherwise libtorch computes the model. */
    public boolean usesCpuDecoder(ModelSpec spec) {
        return placement == Placement.HOST && precision == TrainSpec.Precision.FP32 && PackedWeights.supports(spec);
    }

    /** Names it where results of another one are not taken for its own. */
    public String identity(ModelSpec spec) {
        if (usesCpuDecoder(spec)) {
            return int8 ? "vector-int8" : "vector";
        }
        String device = placement == Placement.HOST ? Integer.toString(threads) : placement.device() + ":" + threads;
        return precision == TrainSpec.Precision.FP32 ? device : device + ":" + precision.key();
    }
}
