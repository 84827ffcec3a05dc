package org.steelworks.gpu.plan;

import java.util.List;
import org.steelworks.core.model.FlatVector;
import org.steelworks.core.model.Nf4Layout;
import org.steelworks.core.model.ParameterTable;
import org.steelworks.core.model.VectorKind;
import org.steelworks.core.spec.TrainSpec;
import org.steelworks.core.tensor.DType;

/**
 * The memory of a frozen model whose matrices are stored in 4 bits. Pure.
 *
 * @param table the model without an adapter
 */
public record Nf4Plan(ParameterTable table, TrainSpec.Precision precision) {
    /** A chunk's fp32 levels, and an int32 index for four of them. */
    private static final int CHUNK_BYTES_PER_ELEMENT = 5;

    /** The values that the stock kernel expands at a time. A CPU keeps them in its cache, and a GPU needs few launches. */
    public static long chunkElements(TrainSpec.Device device) {
        return device == TrainSpec.Device.CPU ? 1 << 18 : 1 << 25;
    }

    public long weightBytes() {
        return layouts().stream().mapToLong(Nf4Layout::bytes).sum();
    }

    /** Whether a GPU leaves a vector in the host's memory. A pass reads few rows of the layers' own embeddings. */
    public static boolean staysOnHost(FlatVector vector) {
        return vector.kind() == VectorKind.LOOKUP;
    }

    /** The part of the weights that is in the memory of this device. The rest is in that of its host. */
    public long weightBytesOn(TrainSpec.Device device) {
        return layouts().stream()
                .filter(layout -> device == TrainSpec.Device.CPU || !staysOnHost(layout.vector()))
                .mapToLong(Nf4Layout::bytes)
                .sum();
    }

    /**
     * The largest layer while it is in use, and one chunk of the stock kernel. A GPU's fused kernel needs no chunk, but
     * any worker may fall back to the stock kernel. Merged adapters use that memory too.
     */
    public long expansionBytes(TrainSpec.Device device) {
        long elements = layouts().stream()
                .filter(layout -> layout.blocks() > 0)
                .mapToLong(layout -> layout.vector().length())
                .max()
                .orElse(0);
        return elements * matrixType().bytes() + Math.min(elements, chunkElements(device)) * CHUNK_BYTES_PER_ELEMENT;
    }

    private List<Nf4Layout> layouts() {
        return Nf4Layout.of(table, matrixType());
    }

    private DType matrixType() {
        return precision == TrainSpec.Precision.BF16_MIXED ? DType.BF16 : DType.F32;
    }
}
