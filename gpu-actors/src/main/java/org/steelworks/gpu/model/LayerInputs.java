package org.steelworks.gpu.model;

import java.util.List;
import org.steelworks.core.model.ParameterTable;
import org.steelworks.core.spec.BlockSpec;
import org.steelworks.gpu.kernel.KernelLibrary;
import org.steelworks.gpu.tensor.DeviceTensor;
import org.steelworks.gpu.tensor.TensorScope;

/** Computes {@link BlockSpec.LayerInputs} and their gradients. Section 0 carries the context. Device thread only. */
final class LayerInputs {
    private static final int CONTEXT_SECTION = 0;

    private final KernelLibrary library;
    private final WeightCast weightCast;
    private final DeviceTensor factors;
    private final List<DeviceTensor> layouts;

    /** @param layouts the layout of each layer, as the kernels take it */
    LayerInputs(KernelLibrary library, WeightCast weightCast, DeviceTensor factors, List<DeviceTensor> layouts) {
        this.library = library;
        this.weightCast = weightCast;
        this.factors = factors;
        this.layouts = layouts;
    }

    void carryContext(DeviceTensor embedded, DeviceVectors weights, CarriedTensors carried) {
        try (TensorScope scope = new TensorScope()) {
            carried.put(
                    CONTEXT_SECTION,
                    library.kernel("context_forward")
                            .call(
                                    embedded,
                                    weightCast.cast(weights.vectorOf(ParameterTable.CONTEXT_PROJECTION), scope),
                                    weights.vectorOf(ParameterTable.CONTEXT_GAIN),
                                    factors,
                                    layouts.get(0)));
        }
        weights.layerRows().ifPresent(rows -> carried.keepRows(rows.of(carried.get(CONTEXT_SECTION), carried.ids())));
    }

    /** Adds the context's share to the gradient of the embedded tokens. */
    void contextBackward(
            DeviceTensor embedded,
            DeviceTensor embeddedGradient,
            DeviceVectors weights,
            CarriedTensors carried,
            DeviceVectors gradients,
            boolean accumulate) {
        try (TensorScope scope = new TensorScope()) {
            library.kernel("context_backward")
                    .run(
                            embedded,
                            weightCast.cast(weights.vectorOf(ParameterTable.CONTEXT_PROJECTION), scope),
                            weights.vectorOf(ParameterTable.CONTEXT_GAIN),
                            factors,
                            layouts.get(0),
                            carried.gradientSum(CONTEXT_SECTION),
                            embeddedGradient,
                            gradients.vectorOf(ParameterTable.CONTEXT_PROJECTION),
                            gradients.vectorOf(ParameterTable.CONTEXT_GAIN),
                            library.gradientMode(accumulate));
        }
        carried.free(CONTEXT_SECTION);
    }

    /** Returns the input of a section's layer, which the caller owns. */
    DeviceTensor forward(int section, DeviceVectors weights, CarriedTensors carried) {
        DeviceTensor embedding = carried.rows().orElseGet(() -> weights.lookup(section));
        return library.kernel("layer_input")
                .call(carried.get(CONTEXT_SECTION), carried.ids(), embedding, layouts.get(section - 1));
    }

    /** Overwrites {@code gradient}. */
    void backward(
            int section, DeviceTensor gradient, CarriedTensors carried, DeviceVectors gradients, boolean accumulate) {
        library.kernel("layer_input_backward")
                .run(
                        gradient,
                        carried.ids(),
                        carried.gradientSum(CONTEXT_SECTION),
                        gradients.lookup(section),
                        layouts.get(section - 1),
                        library.gradientMode(accumulate));
    }
}
