package org.steelworks.eval.inference;

import java.io.IOException;
import org.steelworks.checkpoint.huggingface.AdaptedModel;
import org.steelworks.core.model.ParameterTable;
import org.steelworks.core.spec.ModelSpec;
import org.steelworks.core.spec.TrainSpec;
import org.steelworks.gpu.plan.DecodingPlan;
import org.steelworks.gpu.plan.InferenceFit;
import org.steelworks.gpu.vector.PackedAdapter;
import org.steelworks.gpu.vector.PackedWeights;
import org.steelworks.gpu.vector.PagedCache;
import org.steelworks.gpu.vector.WeightFormat;

/**
 * The memory that a model takes once it is loaded.
 *
 * @param paged whether the CPU decoder computes it, which keeps its weights and KV cache on the heap
 * @param shared the part of the weights that other loaded models may have too
 */
public record ModelSize(ModelSpec spec, long weightBytes, boolean paged, Shared shared, ModelDevice device) {

    /** Weights that exist once for all loaded models with an equal value of this. */
    public record Shared(String key, long bytes) {
        public static final Shared NONE = new Shared("", 0);
    }

    static ModelSize of(ModelFolder folder, ModelDevice on) throws IOException {
        ModelSize base = of(folder.spec(), folder.isBf16(), on);
        String key = PackedBase.key(folder.source(), on.int8());
        if (!base.paged || key.isEmpty()) {
            return base;
        }
        long adapter = folder.source() instanceof AdaptedModel adapted ? PackedAdapter.bytes(adapted.adapter()) : 0;
        return new ModelSize(base.spec, base.weightBytes + adapter, true, new Shared(key, base.weightBytes), on);
    }
    /** @param bf16 whether its file stores the weights in bf16 */
    public static ModelSize of(ModelSpec spec, boolean bf16, ModelDevice on) {
        ParameterTable table = ParameterTable.of(spec);
        if (!on.usesCpuDecoder(spec)) {
            return new ModelSize(spec, InferenceFit.weightBytes(spec, on.precision()), false, Shared.NONE, on);
        }
        WeightFormat format = on.int8() ? WeightFormat.INT8 : bf16 ? WeightFormat.BF16 : WeightFormat.FP32;
        return new ModelSize(spec, PackedWeights.bytes(table, format), true, Shared.NONE, on);
    }

    /** Of the KV cache of one sequence. */
    public long cacheBytes(int positions) {
        TrainSpec.Device kind = device.isGpu() ? TrainSpec.Device.CUDA : TrainSpec.Device.CPU;
        return paged
                ? PagedCache.bytes(spec, positions)
                : new DecodingPlan(spec, kind, device.precision()).cacheBytes(positions);
    }

    /** What it needs of a GPU, with so many rows in a decoding step. */
    public InferenceFit onGpu(int rows) {
        return new InferenceFit(spec, device.precision(), rows);
    }

    /** The memory that it takes on its device with KV caches of so many bytes. */
    public long bytes(int rows, long caches) {
        return device.isGpu() ? onGpu(rows).bytes(caches) : weightBytes + caches;
    }

    /** What {@code memory} leaves for all its KV caches. */
    public long cacheRoom(int rows, long memory) {
        return device.isGpu() ? onGpu(rows).cacheRoom(memory) : memory - weightBytes;
    }
}
