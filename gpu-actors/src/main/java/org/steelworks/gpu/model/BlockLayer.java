package org.steelworks.gpu.model;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.Nullable;
import org.steelworks.core.generation.Arithmetic;
import org.steelworks.core.model.ParameterTable;
import org.steelworks.core.spec.Block;
import org.steelworks.core.spec.LayerType;
import org.steelworks.core.spec.ModelSpec;
import org.steelworks.core.spec.ModuleRole;
import org.steelworks.gpu.cache.KvStore;
import org.steelworks.gpu.kernel.KernelLibrary;
import org.steelworks.gpu.tensor.DeviceTensor;
import org.steelworks.gpu.tensor.TensorScope;

/**
 * A decoder layer that consists of general blocks, with or without an adapter. Each block takes one kernel call
 * forward and one backward. See {@code kernels/block.ts}.
 */
final class BlockLayer implements Layer {
    private static final int MIXER = 0;
    private static final int MLP = 1;
    private static final int LAYER_INPUT = 2;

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
     * @param carried null until {@link #begin}
     */
    record Positions(
            DeviceTensor cos,
            DeviceTensor sin,
            DeviceTensor slidingCos,
            DeviceTensor slidingSin,
            DeviceTensor queryScale,
            DeviceTensor spans,
            @Nullable CarriedTensors carried)
            implements Layer.Positions {}

    /** A block's forward call. Its backward call begins with the same arguments. */
    private record Call(int block, List<DeviceTensor> arguments, DeviceTensor carried, List<DeviceTensor> results) {
        DeviceTensor out() {
            return results.get(0);
        }
    }

    private final KernelLibrary library;
    private final WeightCast weightCast;
    private final Arithmetic arithmetic;
    private final ModelSpec spec;
    private final int firstTrainedSection;
    private final List<DeviceTensor> layouts = new ArrayList<>();
    private final LayerInputs layerInputs;
    private final DeviceTensor factors;
    private final DeviceTensor nothing;
    private final JoinedAdapters joinedAdapters;
    private final Map<Gradients, DeviceTensor> gradientCodes = new EnumMap<>(Gradients.class);

    /** The plans of the blocks of each layer. */
    private final List<List<DeviceTensor>> plans = new ArrayList<>();

    /**
     * @param dims the result of {@link KernelLayout#dims}
     * @param constants owns the created tensors
     */
    BlockLayer(
            KernelLibrary library,
            WeightCast weightCast,
            ParameterTable table,
            Arithmetic arithmetic,
            long[] dims,
            TensorScope constants) {
        this.library = library;
        this.weightCast = weightCast;
        this.arithmetic = arithmetic;
        this.spec = table.spec();
        this.firstTrainedSection = table.vectors().get(0).section();
        this.factors = constants.own(library.memory().doubles(BlockPlan.factors(spec, weightCast.isMixedPrecision())));
        this.nothing = constants.own(library.memory().zeros(0));
        this.joinedAdapters = new JoinedAdapters(library, weightCast);
        for (Gradients gradients : Gradients.values()) {
            gradientCodes.put(gradients, constants.own(library.memory().integers(gradients.ordinal())));
        }
        for (int layer = 0; layer < spec.layers(); layer++) {
            layouts.add(constants.own(library.memory().integers(KernelLayout.ofLayer(dims, spec, layer))));
            List<DeviceTensor> blocks = new ArrayList<>();
            for (Block block : Block.of(spec, layer)) {
                blocks.add(constants.own(library.memory().integers(BlockPlan.of(table, layer, block))));
            }
            plans.add(blocks);
        }
        this.layerInputs = new LayerInputs(library, weightCast, factors, layouts);
    }

    /** See {@link Network#begin}. */
    Positions begin(
            Positions inputs, DeviceTensor ids, DeviceTensor embedded, DeviceVectors weights, TensorScope scope) {
        CarriedTensors carried = new CarriedTensors(library, ids, scope);
        if (spec.blocks().layerInputs() != null) {
            layerInputs.carryContext(embedded, weights, carried);
        }
        return new Positions(
                inputs.cos, inputs.sin, inputs.slidingCos, inputs.slidingSin, inputs.queryScale, inputs.spans, carried);
    }

    /** See {@link Network#carriedBackward}. */
    void contextBackward(
            Positions inputs,
            DeviceTensor embedded,
            DeviceTensor gradient,
            DeviceVectors weights,
            GradientTarget target) {
        layerInputs.contextBackward(
                embedded,
                gradient,
                weights,
                Objects.requireNonNull(inputs.carried),
                target.gradBuffers(),
                target.accumulate());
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
            return pass.continueStates(input, cached);
        }
    }

    @Override
    public SavedActivations forwardWithGrad(
            DeviceVectors weights, int section, DeviceTensor input, Layer.Positions positions) {
        Pass pass = new Pass(
                weights, section, (Positions) positions, weights.isAdapter() ? Gradients.INPUT : Gradients.ALL);
        try {
            Deque<Call> calls = new ArrayDeque<>();
            DeviceTensor h = pass.scope.own(input);
            for (int block = MIXER; block < plans.get(section - 1).size(); block++) {
                calls.push(pass.forward(block, h, List.of()));
                h = calls.element().out();
            }
            DeviceTensor out = pass.output(h);
            pass.releaseMatrices();
            return new SavedActivations() {
                @Override
                public DeviceTensor out() {
                    return out;
                }

                @Override
                public DeviceTensor backward(DeviceTensor gradOutput, DeviceVectors gradients, boolean accumulate) {
                    return pass.backward(calls, gradOutput, gradients, accumulate);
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
        private final int layer;
        private final Positions positions;
        private final CarriedTensors carried;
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
            this.layer = section - 1;
            this.positions = positions;
            this.carried = Objects.requireNonNull(positions.carried, "the pass has not begun");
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
                    layouts.get(layer),
                    rotates ? sliding ? positions.slidingCos : positions.cos : nothing,
                    rotates ? sliding ? positions.slidingSin : positions.sin : nothing,
                    positions.queryScale,
                    spans);
        }

        /** Runs the layer on one token of each row, whose states are stacked. The caller owns the output. */
        DeviceTensor step(DeviceTensor h, KvStore.Arguments cached) {
            List<DeviceTensor> results = step(MIXER, h, cached.caches().apply(spec.keySource(layer)));
            store(results.subList(1, results.size()), cached);
            DeviceTensor out = results.get(0);
            for (int block = MLP; block < plans.get(layer).size(); block++) {
                out = step(block, out, List.of()).get(0);
            }
            return output(out);
        }

        private List<DeviceTensor> step(int block, DeviceTensor h, List<DeviceTensor> states) {
            DeviceTensor[] arguments = arguments(block, h).toArray(DeviceTensor[]::new);
            // A step has no spans.
            arguments[arguments.length - 1] = carriedInput(block);
            return handOn(block, library.kernel("block_step").callAllWithList(scope, states, arguments));
        }

        /** Runs the layer on tokens that continue cached sequences. The caller owns the output. */
        DeviceTensor continueStates(DeviceTensor h, KvStore.Arguments cached) {
            spans = cached.pastPositions();
            List<DeviceTensor> past = spec.readsKeys(layer)
                    ? carried.pastStates(keySection())
                    : cached.caches().apply(layer);
            if (spec.sharesKeys(layer)) {
                carried.keepPastStates(section, past);
            }
            Call mixer = forward(MIXER, h, past);
            store(mixer.results.subList(FIRST_STATE, mixer.results.size()), cached);
            return finishWithoutGrad(mixer);
        }

        private void store(List<DeviceTensor> states, KvStore.Arguments cached) {
            if (!spec.readsKeys(layer)) {
                cached.replace()
                        .accept(layer, states.stream().map(scope::release).toList());
            }
        }

        Call forward(int block, DeviceTensor h, List<DeviceTensor> states) {
            List<DeviceTensor> arguments = arguments(block, h);
            DeviceTensor input = carriedInput(block);
            List<DeviceTensor> all = new ArrayList<>(arguments);
            all.add(gradientCodes.get(needed));
            if (arithmetic.batchesSpans()) {
                all.add(input);
            }
            List<DeviceTensor> results = library.kernel("block_forward", arithmetic)
                    .callAllWithList(scope, states, all.toArray(DeviceTensor[]::new));
            return new Call(block, arguments, input, handOn(block, results));
        }

        /** The section whose keys and values this layer attends to. */
        private int keySection() {
            return spec.keySource(layer) + 1;
        }

        private DeviceTensor carriedInput(int block) {
            if (block == LAYER_INPUT) {
                return scope.own(layerInputs.forward(section, weights, carried));
            }
            return block == MIXER && spec.readsKeys(layer) ? carried.get(keySection()) : nothing;
        }

        /** Carries the last result of a block that shares its keys and values, and returns the other results. */
        private List<DeviceTensor> handOn(int block, List<DeviceTensor> results) {
            if (block != MIXER || !spec.sharesKeys(layer)) {
                return results;
            }
            carried.put(section, scope.release(results.get(results.size() - 1)));
            return results.subList(0, results.size() - 1);
        }

        /** Frees what the mixer saved, and runs the other blocks. The caller owns the layer's output. */
        DeviceTensor finishWithoutGrad(Call mixer) {
            closeSaved(mixer);
            DeviceTensor h = mixer.out();
            for (int block = MLP; block < plans.get(layer).size(); block++) {
                Call call = forward(block, h, List.of());
                closeSaved(call);
                h = call.out();
            }
            return output(h);
        }

        /** Returns the layer's output for that of its last block. The caller owns it. */
        DeviceTensor output(DeviceTensor h) {
            if (!spec.blocks().has(ModuleRole.LAYER_SCALAR)) {
                return scope.release(h);
            }
            try (h) {
                return library.kernel("times_layer_scalar").call(h, weights.fp32(section), nothing);
            }
        }

        /** Runs the backward passes of the calls in their order. The caller owns the gradient of the layer's input. */
        DeviceTensor backward(Deque<Call> calls, DeviceTensor gradOutput, DeviceVectors gradients, boolean accumulate) {
            DeviceTensor gradient = gradOutput;
            if (spec.blocks().has(ModuleRole.LAYER_SCALAR)) {
                gradient = scope.own(library.kernel("times_layer_scalar")
                        .call(
                                gradOutput,
                                weights.fp32(section),
                                gradients.isAdapter() ? nothing : gradients.fp32(section)));
            }
            for (Call call : calls) {
                DeviceTensor next = scope.own(backward(call, gradient, gradients, accumulate));
                if (!gradient.equals(gradOutput)) {
                    gradient.close();
                }
                gradient = next;
            }
            if (spec.sharesKeys(layer)) {
                carried.free(section);
            }
            return scope.release(gradient);
        }

        private DeviceTensor backward(Call call, DeviceTensor gradOutput, DeviceVectors gradients, boolean accumulate) {
            List<DeviceTensor> arguments = new ArrayList<>(call.arguments);
            arguments.set(MATRICES, matmulWeights());
            arguments.addAll(List.of(
                    gradOutput,
                    gradients.isAdapter() ? nothing : gradients.matmul(section),
                    gradients.isAdapter() ? nothing : gradients.fp32(section),
                    adapter(gradients),
                    library.gradientMode(accumulate)));
            boolean trainsInput = call.block == LAYER_INPUT && !gradients.isAdapter();
            DeviceTensor carriedGradient = trainsInput
                    ? scope.own(library.kernel("zero_gradient").call(call.carried))
                    : keyGradient(call.block);
            if (arithmetic.batchesSpans()) {
                arguments.add(carriedGradient);
                arguments.add(call.block == MIXER && spec.sharesKeys(layer) ? carried.gradientSum(section) : nothing);
            }
            DeviceTensor gradInput = scope.own(library.kernel("block_backward", arithmetic)
                    .callWithList(call.results.subList(1, FIRST_STATE), arguments.toArray(DeviceTensor[]::new)));
            closeSaved(call);
            if (trainsInput) {
                layerInputs.backward(section, carriedGradient, carried, gradients, accumulate);
            }
            return scope.release(gradInput);
        }

        /** The sum for the gradient of the keys and values that a block reads, if their source has a backward pass. */
        private DeviceTensor keyGradient(int block) {
            boolean isNeeded = block == MIXER && spec.readsKeys(layer) && keySection() >= firstTrainedSection;
            return isNeeded ? carried.gradientSum(keySection()) : nothing;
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
