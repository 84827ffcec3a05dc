package org.steelworks.eval.inference;

import java.io.IOException;
import org.steelworks.checkpoint.huggingface.AdaptedModel;
import org.steelworks.core.model.ParameterTable;
import org.steelworks.core.spec.ModelSpec;
import org.steelworks.core.spec.TrainSpec;
import org.steelworks.gpu.generate.VectorDecoder;
import org.steelworks.gpu.plan.DecodingPlan;
import org.steelworks.gpu.plan.InferenceFit;
import org.steelworks.gpu.vector.PackedAdapter;
import org.steelworks.gpu.vector.PackedWeights;
import org.steelworks.gpu.vector.WeightFormat;

/**
 * The memory needed by a loaded model.
 *
 * @param usesCpuDecoder whether the model runs on the CPU decoder, which keeps the weights and KV cache on the heap
 * @param shared the part of the weights that may be shared with other loaded models
 */
public record ModelSize(
        ModelSpec spec, long weightBytes, boolean usesCpuDecoder, SharedWeights shared, ModelDevice device) {

    /** Identifies shared weights. Loaded models with equal values share one copy. */
    public record SharedWeights(String key, long bytes) {
        public static final SharedWeights NONE = new SharedWeights("", 0);
    }

    static ModelSize of(ModelFolder folder, ModelDevice modelDevice) throws IOException {
        ModelSize base = of(folder.spec(), folder.isBf16(), modelDevice);
        String key = PackedBase.key(folder.source(), modelDevice.int8());
        if (!base.usesCpuDecoder || key.isEmpty()) {
            return base;
        }
        long adapterBytes =
                folder.source() instanceof AdaptedModel adapted ? PackedAdapter.bytes(adapted.adapter()) : 0;
        return new ModelSize(
                base.spec,
                base.weightBytes + adapterBytes,
                true,
                new SharedWeights(key, base.weightBytes),
                modelDevice);
    }
    /** @param bf16 whether the model's files store the weights in bf16 */
    public static ModelSize of(ModelSpec spec, boolean bf16, ModelDevice modelDevice) {
        ParameterTable table = ParameterTable.of(spec);
        if (!modelDevice.usesCpuDecoder(spec)) {
            return new ModelSize(
                    spec,
                    InferenceFit.weightBytes(spec, modelDevice.precision()),
                    false,
                    SharedWeights.NONE,
                    modelDevice);
        }
        WeightFormat format = modelDevice.int8() ? WeightFormat.INT8 : bf16 ? WeightFormat.BF16 : WeightFormat.FP32;
        return new ModelSize(spec, PackedWeights.bytes(table, format), true, SharedWeights.NONE, modelDevice);
    }

    /** The size of one sequence's KV cache. With windows or states, it is not proportional to the length. */
    public long kvCacheBytes(int positions) {
        TrainSpec.Device kind = device.isGpu() ? TrainSpec.Device.CUDA : TrainSpec.Device.CPU;
        return usesCpuDecoder
                ? VectorDecoder.cacheBytes(spec, positions)
                : new DecodingPlan(spec, kind, device.precision()).cacheBytes(positions);
    }

    /** The model's GPU memory needs at the given decoding batch size. */
    public InferenceFit onGpu(int batchSize) {
        return new InferenceFit(spec, device.precision(), batchSize);
    }

    /** The model's total device memory, including {@code kvCacheBytes} bytes of KV caches. */
    public long bytes(int batchSize, long kvCacheBytes) {
        return device.isGpu() ? onGpu(batchSize).peakBytes(kvCacheBytes) : weightBytes + kvCacheBytes;
    }

    /** The bytes of {@code memory} that remain for KV caches. */
    public long cacheBudget(int batchSize, long memory) {
        return device.isGpu() ? onGpu(batchSize).cacheBudget(memory) : memory - weightBytes;
    }
}
