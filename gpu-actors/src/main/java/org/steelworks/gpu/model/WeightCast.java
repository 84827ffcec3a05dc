package org.steelworks.gpu.model;

import org.steelworks.core.spec.TrainSpec;
import org.steelworks.gpu.kernel.Kernel;
import org.steelworks.gpu.kernel.KernelLibrary;
import org.steelworks.gpu.tensor.DeviceTensor;
import org.steelworks.gpu.tensor.TensorScope;

/**
 * Casts weights to the matmul dtype. fp32 uses the weights directly, and bf16-mixed uses a bf16 copy for each pass. The
 * copy's gradient is used as the weights' gradient and accumulated in fp32. Device thread only.
 */
final class WeightCast {
    private final boolean isMixedPrecision;
    private final Kernel toBf16Kernel;

    WeightCast(KernelLibrary library, TrainSpec.Precision precision) {
        this.isMixedPrecision = precision == TrainSpec.Precision.BF16_MIXED;
        this.toBf16Kernel = library.kernel("narrow");
    }

    boolean isMixedPrecision() {
        return isMixedPrecision;
    }

    /** Returns a layer's matmul vector in the matmul dtype, expanded if it is quantized. {@code scope} owns any copy. */
    DeviceTensor layer(DeviceVectors weights, int section, TensorScope scope) {
        return weights.quantized(section)
                .map(matrices -> scope.own(matrices.expand()))
                .orElseGet(() -> cast(weights.matmul(section), scope));
    }

    /**
     * Returns the weights in the matmul dtype. {@code scope} owns any copy. Weights that are already bf16 are not
     * copied.
     */
    DeviceTensor cast(DeviceTensor weights, TensorScope scope) {
        return isMixedPrecision ? scope.own(toBf16Kernel.call(weights)) : weights;
    }
}
