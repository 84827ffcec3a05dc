package org.steelworks.gpu.model;

import java.util.Optional;
import org.steelworks.core.spec.LayerType;
import org.steelworks.core.spec.ModelSpec;
import org.steelworks.core.spec.TrainSpec;
import org.steelworks.gpu.plan.GpuBudget;

/** Which head sizes and precisions libtorch's attention kernels support on a GPU. */
public final class CudaSupportRule {

    /** The kernels read a head in vectors of this many bytes. */
    private static final int VECTOR_BYTES = 16;

    private CudaSupportRule() {}

    /** Of a model's head sizes, returns the one that is refused if any is. */
    public static int leastAlignedHeadSize(ModelSpec model) {
        int usual = model.attention().headSize();
        int full = model.attentionOf(LayerType.FULL_ATTENTION).headSize();
        return Integer.lowestOneBit(full) < Integer.lowestOneBit(usual) ? full : usual;
    }

    /**
     * Returns the reason and remedy if the GPU cannot run such a model, or empty if it can.
     *
     * @param capability the GPU's compute capability, such as 80 for 8.0
     */
    public static Optional<String> unsupportedReason(int headSize, TrainSpec.Precision precision, int capability) {
        boolean bf16 = precision == TrainSpec.Precision.BF16_MIXED;
        if (bf16 && capability < GpuBudget.MIN_BF16_CAPABILITY) {
            return Optional.of(
                    "device cuda: precision bf16-mixed needs compute capability 8.0 or newer, and this GPU has "
                            + capability / 10 + "." + capability % 10 + ". Use precision fp32");
        }
        int multiple = VECTOR_BYTES / (bf16 ? Short.BYTES : Float.BYTES);
        if (headSize % multiple != 0) {
            return Optional.of("device cuda: attention in " + precision.key()
                    + " needs a head size that is a multiple of " + multiple + ", and this model has " + headSize
                    + ". Change the model's heads, or use device cpu");
        }
        return Optional.empty();
    }
}
