package org.steelworks.eval.inference;

import java.io.IOException;
import java.util.function.Function;
import java.util.function.Predicate;
import org.steelworks.checkpoint.huggingface.AdaptedModel;
import org.steelworks.checkpoint.huggingface.Nf4Source;
import org.steelworks.checkpoint.huggingface.WeightSource;
import org.steelworks.core.model.Parameter;
import org.steelworks.core.model.ParameterTable;
import org.steelworks.core.spec.ModelSpec;
import org.steelworks.gpu.generate.VectorDecoder;
import org.steelworks.gpu.plan.DecodingPlan;
import org.steelworks.gpu.plan.InferenceFit;
import org.steelworks.gpu.plan.Nf4Plan;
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

    /** @param source the folder's weights, or their quantized values */
    static ModelSize of(ModelFolder folder, WeightSource source, ModelDevice modelDevice) throws IOException {
        boolean quantized = Nf4Source.within(source).isPresent();
        ModelSize base = of(folder.spec(), matrix -> PackedBase.isBf16(source, matrix), modelDevice);
        long adapterBytes = source instanceof AdaptedModel adapted ? PackedAdapter.bytes(adapted.adapter()) : 0;
        // The CPU decoder is much faster, but it holds the expanded weights.
        boolean expands = base.usesCpuDecoder
                && (modelDevice.int8()
                        || base.weightBytes <= Runtime.getRuntime().maxMemory() / 3 * 2);
        if (quantized && !expands) {
            Nf4Plan plan = new Nf4Plan(ParameterTable.of(base.spec), modelDevice.precision());
            long bytes =
                    plan.weightBytesOn(modelDevice.kind()) + plan.expansionBytes(modelDevice.kind()) + adapterBytes;
            if (source instanceof AdaptedModel adapted) {
                ModelSpec withAdapter = base.spec.withLora(adapted.adapter().spec());
                bytes +=
                        new DecodingPlan(withAdapter, modelDevice.kind(), modelDevice.precision()).joinedAdapterBytes();
            }
            return new ModelSize(base.spec, bytes, false, SharedWeights.NONE, modelDevice);
        }
        String key = PackedBase.key(source, modelDevice.int8());
        if (!base.usesCpuDecoder || key.isEmpty()) {
            return base;
        }
        return new ModelSize(
                base.spec,
                base.weightBytes + adapterBytes,
                true,
                new SharedWeights(key, base.weightBytes),
                modelDevice);
    }

    /** @param bf16 whether the model's files store the weights in bf16 */
    public static ModelSize of(ModelSpec spec, boolean bf16, ModelDevice modelDevice) {
        return of(spec, matrix -> bf16, modelDevice);
    }

    private static ModelSize of(ModelSpec spec, Predicate<Parameter> isBf16, ModelDevice modelDevice) {
        ParameterTable table = ParameterTable.of(spec);
        if (!modelDevice.usesCpuDecoder(spec)) {
            return new ModelSize(
                    spec,
                    InferenceFit.weightBytes(spec, modelDevice.precision()),
                    false,
                    SharedWeights.NONE,
                    modelDevice);
        }
        Function<Parameter, WeightFormat> formats = modelDevice.int8()
                ? matrix -> WeightFormat.INT8
                : matrix -> isBf16.test(matrix) ? WeightFormat.BF16 : WeightFormat.FP32;
        return new ModelSize(spec, PackedWeights.bytes(table, formats), true, SharedWeights.NONE, modelDevice);
    }

    /** The size of one sequence's KV cache. With windows or states, it is not proportional to the length. */
    public long kvCacheBytes(int positions) {
        return usesCpuDecoder
                ? VectorDecoder.cacheBytes(spec, positions)
                : new DecodingPlan(spec, device.kind(), device.precision()).cacheBytes(positions);
    }

    /** The model's GPU memory needs at the given decoding batch size. */
    public InferenceFit onGpu(int batchSize) {
        return new InferenceFit(spec, device.precision(), batchSize, weightBytes);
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
