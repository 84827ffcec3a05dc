package org.steelworks.gpu.model;

import java.util.ArrayList;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.steelworks.core.generation.Arithmetic;
import org.steelworks.core.model.ParameterTable;
import org.steelworks.core.spec.Block;
import org.steelworks.core.spec.LayerType;
import org.steelworks.core.spec.ModelSpec;
import org.steelworks.gpu.cache.KvStore;
import org.steelworks.gpu.kernel.KernelLibrary;
import org.steelworks.gpu.tensor.DeviceTensor;
import org.steelworks.gpu.tensor.TensorScope;

/**
 * A decoder layer that consists of two general blocks, with or without an adapter. Each block takes one kernel call
 * forward and one backward. See {@code kernels/block.ts}.
 */
final class BlockLayer implements Layer {
    private static final int MIXER = 0;
    private static final int MLP = 1;

    /** The position of the matmul vector among the arguments of both kernels. */
    private static final int MATRICES = 1;

    /** Where the new states begin in the results of {@code block_forward}, after the output and the saved tensors. */
    private static final int FIRST_STATE = 7;

    /** What a backward pass will need of a core, in the order of the kernels' {@code gradients}. */
    private enum Gradients {
        NONE,
        INPUT,
        ALL
    }

    /**
     * The positional inputs of a pass. Those that the model does not use are empty tensors.
     *
     * @param spans see {@link Spans}
     */
    record Positions(
            DeviceTensor cos,
            DeviceTensor sin,
            DeviceTensor slidingCos,
            DeviceTensor slidingSin,
            DeviceTensor queryScale,
            DeviceTensor spans)
            implements Layer.Positions {}

    /** A block's forward call. Its backward call begins with the same arguments. */
    private record Call(List<DeviceTensor> arguments, List<DeviceTensor> results) {
        DeviceTensor out() {
            return results.get(0);
        }
    }

    private final KernelLibrary library;
    private final WeightCast weightCast;
    private final Arithmetic arithmetic;
    private final ModelSpec spec;
    private final DeviceTensor dims;
    private final DeviceTensor factors;
    private final DeviceTensor nothing;
    private final JoinedAdapters joinedAdapters;
    private final Map<Gradients, DeviceTensor> gradientCodes = new EnumMap<>(Gradients.class);

    /** The plans of both blocks of each layer. */
    private final List<List<DeviceTensor>> plans = new ArrayList<>();

    /** @param constants owns the created tensors */
    BlockLayer(
            KernelLibrary library,
            WeightCast weightCast,
            ParameterTable table,
            Arithmetic arithmetic,
            DeviceTensor dims,
            TensorScope constants) {
        this.library = library;
        this.weightCast = weightCast;
        this.arithmetic = arithmetic;
        this.spec = table.spec();
        this.dims = dims;
        this.factors = constants.own(library.memory().doubles(BlockPlan.factors(spec, weightCast.isMixedPrecision())));
        this.nothing = constants.own(library.memory().zeros(0));
        this.joinedAdapters = new JoinedAdapters(library, weightCast);
        for (Gradients gradients : Gradients.values()) {
            gradientCodes.put(gradients, constants.own(library.memory().integers(gradients.ordinal())));
        }
        for (int layer = 0; layer < spec.layers(); layer++) {
            List<DeviceTensor> both = new ArrayList<>();
            for (Block block : Block.of(spec, layer)) {
                both.add(constants.own(library.memory().integers(BlockPlan.of(table, layer, block))));
            }
            plans.add(both);
        }
    }

    /** Frees what decoding steps have derived from the weights. Call it before they change. */
    void dropCachedWeights() {
        joinedAdapters.close();
    }

    @Override
    public DeviceTensor forwardNoGrad(
            DeviceVectors weights, int section, DeviceTensor input, Layer.Positions positions) {
        try (Pass pass = new Pass(weights, section, (Positions) positions, Gradients.NONE)) {
            return pass.finishWithoutGrad(pass.forward(MIXER, input, List.of()));
        }
    }

    @Override
    public DeviceTensor forwardWithCache(
            DeviceVectors weights,
            int section,
            DeviceTensor input,
            Layer.Positions positions,
            KvStore.Arguments cached) {
        try (Pass pass = new Pass(weights, section, (Positions) positions, Gradients.NONE)) {
            pass.joinsAdapters = cached.stacked();
            if (cached.stacked()) {
                return pass.step(input, cached);
            }
            pass.spans = cached.pastPositions();
            Call mixer = pass.forward(MIXER, input, cached.caches().apply(section - 1));
            List<DeviceTensor> states = mixer.results.subList(FIRST_STATE, mixer.results.size());
            cached.replace()
                    .accept(
                            section - 1,
                            states.stream().map(pass.scope::release).toList());
            return pass.finishWithoutGrad(mixer);
        }
    }

    @Override
    public SavedActivations forwardWithGrad(
            DeviceVectors weights, int section, DeviceTensor input, Layer.Positions positions) {
        Pass pass = new Pass(
                weights, section, (Positions) positions, weights.isAdapter() ? Gradients.INPUT : Gradients.ALL);
        try {
            Call mixer = pass.forward(MIXER, pass.scope.own(input), List.of());
            Call mlp = pass.forward(MLP, mixer.out(), List.of());
            DeviceTensor out = pass.scope.release(mlp.out());
            pass.releaseMatrices();
            return new SavedActivations() {
                @Override
                public DeviceTensor out() {
                    return out;
                }

                @Override
                public DeviceTensor backward(DeviceTensor gradOutput, DeviceVectors gradients, boolean accumulate) {
                    try (DeviceTensor between = pass.backward(mlp, gradOutput, gradients, accumulate)) {
                        return pass.backward(mixer, between, gradients, accumulate);
                    }
                }

                @Override
                public void close() {
                    pass.close();
                }
            };
        } catch (RuntimeException e) {
            pass.close();
            throw e;
        }
    }

    /** One layer's part of a pass. It owns the tensors that its calls create. */
    private final class Pass implements AutoCloseable {
        private final TensorScope scope = new TensorScope();
        private final DeviceVectors weights;
        private final int section;
        private final Positions positions;
        private final TensorScope matrices = new TensorScope();
        private final Gradients needed;
        private DeviceTensor spans;
        private boolean joinsAdapters;

        /** Null until they are used. */
        private DeviceTensor matmulWeights;

        Pass(DeviceVectors weights, int section, Positions positions, Gradients needed) {
            this.needed = needed;
            this.weights = weights;
            this.section = section;
            this.positions = positions;
            this.spans = positions.spans;
        }

        private DeviceTensor matmulWeights() {
            if (matmulWeights == null) {
                matmulWeights = weightCast.layer(weights, section, matrices);
            }
            return matmulWeights;
        }

        /** The backward pass gets the matrices again, so that only one layer is expanded at a time. */
        void releaseMatrices() {
            matrices.close();
            matmulWeights = null;
        }

        /** The arguments with which every kernel of a block begins. The last one is the spans. */
        private List<DeviceTensor> arguments(int block, DeviceTensor h) {
            int layer = section - 1;
            boolean rotates = spec.ropeOf(layer).isPresent();
            boolean sliding = spec.layerType(layer) == LayerType.SLIDING_ATTENTION;
            JoinedAdapters.Layout lora =
                    new JoinedAdapters.Layout(adapter(weights), plans.get(layer).get(block));
            if (joinsAdapters && !lora.adapter().equals(nothing)) {
                lora = joinedAdapters.of(lora);
            }
            return List.of(
                    h,
                    matmulWeights(),
                    weights.fp32(section),
                    lora.adapter(),
                    lora.plan(),
                    factors,
                    dims,
                    rotates ? sliding ? positions.slidingCos : positions.cos : nothing,
                    rotates ? sliding ? positions.slidingSin : positions.sin : nothing,
                    positions.queryScale,
                    spans);
        }

        /** Runs the layer on one token of each row, whose states are stacked. The caller owns the output. */
        DeviceTensor step(DeviceTensor h, KvStore.Arguments cached) {
            List<DeviceTensor> arguments = arguments(MIXER, h);
            List<DeviceTensor> results = library.kernel("block_step")
                    .callAllWithList(
                            scope,
                            cached.caches().apply(section - 1),
                            arguments.subList(0, arguments.size() - 1).toArray(DeviceTensor[]::new));
            cached.replace()
                    .accept(
                            section - 1,
                            results.stream().skip(1).map(scope::release).toList());
            return scope.release(forward(MLP, results.get(0), List.of()).out());
        }

        Call forward(int block, DeviceTensor h, List<DeviceTensor> states) {
            List<DeviceTensor> arguments = arguments(block, h);
            DeviceTensor[] all = Stream.concat(arguments.stream(), Stream.of(gradientCodes.get(needed)))
                    .toArray(DeviceTensor[]::new);
            return new Call(
                    arguments, library.kernel("block_forward", arithmetic).callAllWithList(scope, states, all));
        }

        /** Frees what the mixer saved, and runs the MLP. The caller owns the layer's output. */
        DeviceTensor finishWithoutGrad(Call mixer) {
            closeSaved(mixer);
            return scope.release(forward(MLP, mixer.out(), List.of()).out());
        }

        DeviceTensor backward(Call call, DeviceTensor gradOutput, DeviceVectors gradients, boolean accumulate) {
            List<DeviceTensor> arguments = new ArrayList<>(call.arguments);
            arguments.set(MATRICES, matmulWeights());
            arguments.addAll(List.of(
                    gradOutput,
                    gradients.isAdapter() ? nothing : gradients.matmul(section),
                    gradients.isAdapter() ? nothing : gradients.fp32(section),
                    adapter(gradients),
                    library.gradientMode(accumulate)));
            DeviceTensor gradInput = library.kernel("block_backward", arithmetic)
                    .callWithList(call.results.subList(1, FIRST_STATE), arguments.toArray(DeviceTensor[]::new));
            closeSaved(call);
            return gradInput;
        }

        private void closeSaved(Call call) {
            call.results.subList(1, FIRST_STATE).forEach(DeviceTensor::close);
        }

        private DeviceTensor adapter(DeviceVectors vectors) {
            return vectors.isAdapter() ? vectors.adapter(section).orElse(nothing) : nothing;
        }

        @Override
        public void close() {
            scope.close();
            matrices.close();
        }
    }
}
