package org.steelworks.eval.inference;

import org.steelworks.core.model.ParameterTable;
import org.steelworks.core.spec.ModelSpec;
import org.steelworks.gpu.model.KvCache;
import org.steelworks.gpu.vector.PackedWeights;
import org.steelworks.gpu.vector.PagedCache;
import org.steelworks.gpu.vector.WeightFormat;

/**
 * The memory that a model takes once it is loaded.
 *
 * @param paged whether the CPU decoder computes it, which keeps its weights and KV cache on the heap
 */
public record ModelSize(ModelSpec spec, long weightBytes, boolean paged) {
    /** @param bf16 whether its file stores the weights in bf16 */
    public static ModelSize of(ModelSpec spec, boolean bf16, ModelDevice on) {
        ParameterTable table = ParameterTable.of(spec);
        if (!on.usesCpuDecoder(spec)) {
            return new ModelSize(spec, table.elements() * Float.BYTES, false);
        }
        WeightFormat format = on.int8() ? WeightFormat.INT8 : bf16 ? WeightFormat.BF16 : WeightFormat.FP32;
        return new ModelSize(spec, PackedWeights.bytes(table, format), true);
    }

    /** Of the KV cache of one sequence. */
    public long cacheBytes(int positions) {
        return paged ? PagedCache.bytes(spec, positions) : KvCache.bytes(spec, positions);
    }
}
