package org.steelworks.gpu.model;

import java.util.EnumSet;
import java.util.List;
import java.util.stream.LongStream;
import org.steelworks.core.generation.Arithmetic;
import org.steelworks.core.model.LayerPart;
import org.steelworks.core.model.LoraAdapter;
import org.steelworks.core.model.ParameterTable;
import org.steelworks.core.spec.BlockSpec;
import org.steelworks.core.spec.FeedForwardKind;
import org.steelworks.core.spec.LoraSpec;
import org.steelworks.core.spec.MlpKind;
import org.steelworks.core.spec.ModelSpec;

/** Packs a model's dimensions for the kernels. {@code kernels/layout.ts} names their indices. */
final class KernelLayout {
    private static final int HEAD_SIZE = 9;

    private KernelLayout() {}

    /**
     * Builds the kernels' {@code layout} argument. Kernels of earlier builds read it too, so new values must be
     * appended.
     *
     * @param upcastToFp32 whether bf16 matmuls are computed in fp32
     */
    static long[] dims(ParameterTable table, boolean upcastToFp32, Arithmetic arithmetic) {
        ModelSpec spec = table.spec();
        LongStream sizes = LongStream.of(
                spec.hiddenSize(),
                spec.attention().heads(),
                spec.attention().kvHeads(),
                spec.feedForward().innerSize(),
                spec.feedForward().experts(),
                spec.feedForward().slotsPerExpert(),
                moeKindCode(spec.feedForward().kind()),
                spec.feedForward().mlp() == MlpKind.SENET ? 1 : 0,
                upcastToFp32 ? 1 : 0,
                spec.attention().headSize());
        LongStream parts =
                EnumSet.range(LayerPart.QKV, LayerPart.KEY_GAIN).stream().mapToLong(table::length);
        return LongStream.concat(LongStream.concat(sizes, parts), LongStream.of(arithmetic.readsCacheInPlace() ? 1 : 0))
                .toArray();
    }

    /** Builds the general block's {@code layout} for one layer, from the result of {@link #dims}. */
    static long[] ofLayer(long[] dims, ModelSpec spec, int layer) {
        long[] values = LongStream.concat(
                        LongStream.of(dims),
                        LongStream.of(
                                layer,
                                spec.readsKeys(layer) ? 2 : spec.sharesKeys(layer) ? 1 : 0,
                                spec.blocks().has(BlockSpec.Option.VALUE_NORM) ? 1 : 0,
                                spec.blocks().paddingRow()))
                .toArray();
        values[HEAD_SIZE] = spec.attentionOf(layer).headSize();
        return values;
    }

    /** The lengths of the parts of a layer's adapter, as {@code kernels/lora.ts} lists them. */
    static long[] adapterSizes(ParameterTable table, int layer) {
        // projections with the same input share one part for their A matrices
        int[] partOfA = {0, 0, 0, 1, 2, 2, 3};
        int firstB = 4;
        long[] sizes = new long[firstB + partOfA.length];
        List<String> names = LoraSpec.supportedModules(table.spec(), layer, layer + 1);
        for (int i = 0; i < names.size(); i++) {
            String module = names.get(i);
            if (table.spec().lora().adapts(module)) {
                sizes[partOfA[i]] += table.find(module + LoraAdapter.A_SUFFIX).length();
                sizes[firstB + i] = table.find(module + LoraAdapter.B_SUFFIX).length();
            }
        }
        return sizes;
    }

    private static int moeKindCode(FeedForwardKind kind) {
        return switch (kind) {
            case RAW -> 0;
            case SOFTMOE_V1 -> 1;
            case SOFTMOE_V2 -> 2;
            case SOFTMOE_V3 -> 3;
        };
    }
}
