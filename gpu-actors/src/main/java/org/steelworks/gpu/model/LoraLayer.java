package org.steelworks.gpu.model;

import java.util.ArrayList;
import java.util.List;
import org.steelworks.core.model.ParameterTable;
import org.steelworks.gpu.cache.KvStore;
import org.steelworks.gpu.kernel.KernelLibrary;
import org.steelworks.gpu.tensor.DeviceTensor;
import org.steelworks.gpu.tensor.TensorScope;

/**
 * A decoder layer with frozen base weights and a LoRA adapter. Forward and backward take one kernel call each. See
 * {@code kernels/lora.ts}.
 */
final class LoraLayer implements Layer {
    private final KernelLibrary library;
    private final WeightCast weightCast;
    private final DeviceTensor dims;
    private final DeviceTensor eps;
    private final DeviceTensor scale;

    /** A placeholder for layers without an adapter. */
    private final DeviceTensor emptyAdapter;

    /** The sizes of each layer's adapter parts. */
    private final List<DeviceTensor> adapterSizes = new ArrayList<>();

    /** @param constants owns the created tensors */
    LoraLayer(
            KernelLibrary library,
            WeightCast weightCast,
            ParameterTable table,
            DeviceTensor dims,
            DeviceTensor eps,
            TensorScope constants) {
        this.library = library;
        this.weightCast = weightCast;
        this.dims = dims;
        this.eps = eps;
        this.scale = constants.own(library.memory().doubles(table.spec().lora().scale()));
        this.emptyAdapter = constants.own(library.memory().zeros(0));
        for (int layer = 0; layer < table.spec().layers(); layer++) {
            adapterSizes.add(constants.own(library.memory().integers(KernelLayout.adapterSizes(table, layer))));
        }
    }

    @Override
    public DeviceTensor forwardNoGrad(DeviceVectors weights, int section, DeviceTensor input, Positions inputs) {
        DecoderLayer.PositionInfo positions = (DecoderLayer.PositionInfo) inputs;
        try (TensorScope scope = new TensorScope()) {
            DeviceTensor matmulWeights = weightCast.layer(weights, section, scope);
            return scope.release(forward(scope, weights, section, matmulWeights, input, positions)
                    .get(0));
        }
    }

    private List<DeviceTensor> forward(
            TensorScope scope,
            DeviceVectors weights,
            int section,
            DeviceTensor matmulWeights,
            DeviceTensor input,
            DecoderLayer.PositionInfo positions) {
        List<DeviceTensor> arguments = new ArrayList<>(List.of(
                input,
                matmulWeights,
                weights.fp32(section),
                adapter(weights, section),
                adapterSizes.get(section - 1),
                scale,
                positions.cos(),
                positions.sin(),
                dims,
                eps));
        if (positions.segments() != null) {
            arguments.add(positions.segments());
        }
        return library.kernel("lora_forward").callAll(scope, arguments.toArray(DeviceTensor[]::new));
    }

    private DeviceTensor adapter(DeviceVectors vectors, int section) {
        return vectors.adapter(section).orElse(emptyAdapter);
    }

    @Override
    public SavedActivations forwardWithGrad(DeviceVectors weights, int section, DeviceTensor input, Positions inputs) {
        DecoderLayer.PositionInfo positions = (DecoderLayer.PositionInfo) inputs;
        TensorScope scope = new TensorScope();
        // The backward pass gets the matrices again, so that only one layer is expanded at a time.
        try (TensorScope matrices = new TensorScope()) {
            scope.own(input);
            DeviceTensor matmulWeights = weightCast.layer(weights, section, matrices);
            List<DeviceTensor> results = forward(scope, weights, section, matmulWeights, input, positions);
            DeviceTensor out = scope.release(results.get(0));
            List<DeviceTensor> saved = new ArrayList<>(results.subList(1, results.size()));
            if (positions.segments() != null) {
                saved.add(positions.segments());
            }
            return new SavedActivations() {
                @Override
                public DeviceTensor out() {
                    return out;
                }

                @Override
                public DeviceTensor backward(
                        DeviceTensor gradOutput, DeviceVectors parameterGradients, boolean accumulate) {
                    try (TensorScope again = new TensorScope()) {
                        return library.kernel("lora_backward")
                                .callWithList(
                                        saved,
                                        gradOutput,
                                        input,
                                        weightCast.layer(weights, section, again),
                                        weights.fp32(section),
                                        adapter(weights, section),
                                        adapterSizes.get(section - 1),
                                        scale,
                                        positions.cos(),
                                        positions.sin(),
                                        adapter(parameterGradients, section),
                                        library.gradientMode(accumulate),
                                        dims);
                    }
                }

                @Override
                public void close() {
                    scope.close();
                }
            };
        } catch (RuntimeException e) {
            scope.close();
            throw e;
        }
    }

    @Override
    public DeviceTensor forwardWithCache(
            DeviceVectors weights, int section, DeviceTensor input, Positions inputs, KvStore.Arguments cached) {
        DecoderLayer.PositionInfo positions = (DecoderLayer.PositionInfo) inputs;
        try (TensorScope scope = new TensorScope()) {
            return library.kernel("lora_cached")
                    .callWithList(
                            cached.caches().apply(section - 1),
                            input,
                            weightCast.layer(weights, section, scope),
                            weights.fp32(section),
                            adapter(weights, section),
                            adapterSizes.get(section - 1),
                            scale,
                            positions.cos(),
                            positions.sin(),
                            cached.pastPositions(),
                            dims,
                            eps);
        }
    }
}
