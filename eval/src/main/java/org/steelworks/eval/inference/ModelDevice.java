package org.steelworks.eval.inference;

import org.steelworks.core.spec.ClusterSpec;
import org.steelworks.core.spec.ModelSpec;
import org.steelworks.core.spec.TrainSpec;
import org.steelworks.gpu.tensor.Placement;
import org.steelworks.gpu.vector.PackedWeights;

/**
 * The device and numeric settings that a model runs with. With libtorch, results differ in the last bits between
 * devices and thread counts.
 *
 * @param placement the location of the model's tensors
 * @param threads the number of threads for libtorch's CPU kernels
 * @param precision the precision of matrix multiplications
 * @param int8 whether weights are quantized to 8 bits, which only the CPU decoder supports
 * @param decoderThreads the number of threads of the CPU decoder, whose results do not depend on it
 */
public record ModelDevice(
        Placement placement, int threads, TrainSpec.Precision precision, boolean int8, int decoderThreads) {
    public ModelDevice {
        if (threads < 1) {
            throw new IllegalArgumentException("threads " + threads + " must be at least 1");
        }
    }

    /** Creates settings without quantization. */
    public ModelDevice(Placement placement, int threads, TrainSpec.Precision precision) {
        this(placement, threads, precision, false, threads);
    }

    /** Returns settings for fp32 on the CPU. */
    public static ModelDevice cpu(int threads) {
        return new ModelDevice(Placement.HOST, threads, TrainSpec.Precision.FP32);
    }

    /** The same threads and precision on the CPU. */
    public ModelDevice onHost() {
        return new ModelDevice(Placement.HOST, threads, precision, int8, decoderThreads);
    }

    /** Returns a copy with int8 quantization. */
    public ModelDevice quantized() {
        return new ModelDevice(placement, threads, precision, true, decoderThreads);
    }

    public ModelDevice withDecoderThreads(int count) {
        return new ModelDevice(placement, threads, precision, int8, count);
    }

    /** The number of threads that sample the rows of a decoding step. A GPU leaves the host's cores free for that. */
    int samplingThreads() {
        return isGpu()
                ? Math.min(ClusterSpec.CUDA_THREADS, Runtime.getRuntime().availableProcessors())
                : decoderThreads;
    }

    TrainSpec.Device kind() {
        return isGpu() ? TrainSpec.Device.CUDA : TrainSpec.Device.CPU;
    }

    public boolean isGpu() {
        return placement == Placement.CUDA;
    }

    /** Whether the CPU decoder runs the model instead of libtorch. */
    public boolean usesCpuDecoder(ModelSpec spec) {
        return placement == Placement.HOST && precision == TrainSpec.Precision.FP32 && PackedWeights.supports(spec);
    }

    /** Returns a key that distinguishes settings whose results are not interchangeable. */
    public String identity(ModelSpec spec) {
        if (usesCpuDecoder(spec)) {
            return int8 ? "vector-int8" : "vector";
        }
        String device = placement == Placement.HOST ? Integer.toString(threads) : placement.device() + ":" + threads;
        return precision == TrainSpec.Precision.FP32 ? device : device + ":" + precision.key();
    }
}
