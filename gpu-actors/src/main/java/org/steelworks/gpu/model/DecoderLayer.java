package org.steelworks.gpu.model;

import java.util.ArrayList;
import java.util.List;
import org.steelworks.core.spec.FeedForwardKind;
import org.steelworks.core.spec.MlpKind;
import org.steelworks.core.spec.ModelSpec;
import org.steelworks.gpu.cache.KvStore;
import org.steelworks.gpu.kernel.Kernel;
import org.steelworks.gpu.kernel.KernelLibrary;
import org.steelworks.gpu.tensor.DeviceTensor;
import org.steelworks.gpu.tensor.TensorScope;

/**
 * The forward and backward pass of a decoder layer. One instance serves all layers. Attention, norms and dense
 * feed-forward blocks have explicit backward kernels. The other feed-forward variants use autograd.
 */
final class DecoderLayer implements Layer {
    /**
     * The positional inputs of a pass.
     *
     * @param cos the rotary cosines
     * @param sin the rotary sines
     * @param segments the attention segments, or null if each row is a single sequence
     */
    record PositionInfo(DeviceTensor cos, DeviceTensor sin, DeviceTensor segments) implements Positions {}

    /**
     * The activations that attention saves for its backward pass.
     *
     * @param residual the layer input plus the attention output
     * @param ffnInput the post-attention RMSNorm of {@code residual}
     * @param inputInvRms the reciprocal RMS of the layer input
     * @param qkv the query, key and value heads
     * @param out the attention output before the output projection
     * @param lse the log-sum-exp of the attention scores
     * @param residualInvRms the reciprocal RMS of {@code residual}
     */
    private record Attention(
            DeviceTensor residual,
            DeviceTensor ffnInput,
            DeviceTensor inputInvRms,
            DeviceTensor qkv,
            DeviceTensor out,
            DeviceTensor lse,
            DeviceTensor residualInvRms) {
        static Attention of(List<DeviceTensor> results) {
            return new Attention(
                    results.get(0),
                    results.get(1),
                    results.get(2),
                    results.get(3),
                    results.get(4),
                    results.get(5),
                    results.get(6));
        }
    }

    /** The leaf tensors and output of an MoE block's autograd graph. */
    private record MoeGraph(DeviceTensor ffnInput, DeviceTensor matrices, DeviceTensor fp32Weights, DeviceTensor out) {}

    /**
     * The activations that a dense feed-forward block saves for its backward pass.
     *
     * @param gateUp the concatenated outputs of the gate and up projections
     * @param routerWeights the softmax weights of the experts for SOFTMOE_V1, otherwise empty
     */
    private record Dense(DeviceTensor gateUp, DeviceTensor routerWeights) {}

    private final class SavedTrace implements SavedActivations {
        private final TensorScope scope = new TensorScope();
        private final DeviceVectors weights;
        private final int section;
        private final PositionInfo positions;
        private final DeviceTensor input;
        private DeviceTensor matmulWeights;
        private Attention attention;
        private Dense dense;
        private MoeGraph graph;
        private DeviceTensor out;

        private SavedTrace(DeviceVectors weights, int section, DeviceTensor input, PositionInfo positions) {
            this.weights = weights;
            this.section = section;
            this.positions = positions;
            this.input = scope.own(input);
        }

        @Override
        public DeviceTensor out() {
            return out;
        }

        @Override
        public DeviceTensor backward(DeviceTensor gradOutput, DeviceVectors gradBuffers, boolean accumulate) {
            return DecoderLayer.this.backward(this, gradOutput, weights, gradBuffers, section, positions, accumulate);
        }

        @Override
        public void close() {
            scope.close();
        }
    }

    private final KernelLibrary library;
    private final WeightCast weightCast;
    private final boolean dense;
    private final DeviceTensor dims;
    private final DeviceTensor eps;
    private final Kernel leaf;
    private final Kernel attentionForward;
    private final Kernel attentionBackward;
    private final Kernel denseForward;
    private final Kernel denseBackward;
    private final Kernel moeMatrices;
    private final Kernel moeForward;
    private final Kernel moeBackward;
    private final Kernel cachedForward;

    DecoderLayer(KernelLibrary library, WeightCast weightCast, ModelSpec spec, DeviceTensor dims, DeviceTensor eps) {
        this.library = library;
        this.weightCast = weightCast;
        this.dense = dense(spec);
        this.dims = dims;
        this.eps = eps;
        this.leaf = library.kernel("leaf");
        this.attentionForward = library.kernel("attention_forward");
        this.attentionBackward = library.kernel("attention_backward");
        this.denseForward = library.kernel("dense_forward");
        this.denseBackward = library.kernel("dense_backward");
        this.moeMatrices = library.kernel("mixture_matrices");
        this.moeForward = library.kernel("mixture_forward");
        this.moeBackward = library.kernel("mixture_backward");
        this.cachedForward = library.kernel("layer_cached");
    }

    /** Whether the model's feed-forward block has explicit forward and backward kernels. */
    static boolean dense(ModelSpec spec) {
        return spec.feedForward().mlp() == MlpKind.RAW
                && (spec.feedForward().kind() == FeedForwardKind.RAW
                        || spec.feedForward().kind() == FeedForwardKind.SOFTMOE_V1);
    }

    @Override
    public DeviceTensor forwardNoGrad(DeviceVectors weights, int section, DeviceTensor input, Positions positions) {
        try (TensorScope scope = new TensorScope()) {
            DeviceTensor matmulWeights = weightCast.layer(weights, section, scope);
            DeviceTensor fp32Weights = weights.fp32(section);
            Attention attention = attention(scope, input, matmulWeights, fp32Weights, (PositionInfo) positions);
            if (dense) {
                List<DeviceTensor> results =
                        denseForward.callAll(scope, attention.ffnInput, attention.residual, matmulWeights, dims);
                return scope.release(results.get(0));
            }
            DeviceTensor matrices = scope.own(moeMatrices.call(matmulWeights, dims));
            DeviceTensor moeOutput = scope.own(moeForward.call(attention.ffnInput, matrices, fp32Weights, dims));
            return library.kernel("added").call(attention.residual, moeOutput);
        }
    }

    @Override
    public SavedActivations forwardWithGrad(DeviceVectors weights, int section, DeviceTensor input, Positions inputs) {
        PositionInfo positions = (PositionInfo) inputs;
        SavedTrace trace = new SavedTrace(weights, section, input, positions);
        try {
            return forwardAndSave(trace, weights, section, positions);
        } catch (RuntimeException e) {
            trace.close();
            throw e;
        }
    }

    private SavedActivations forwardAndSave(
            SavedTrace trace, DeviceVectors weights, int section, PositionInfo positions) {
        DeviceTensor fp32Weights = weights.fp32(section);
        trace.matmulWeights = weightCast.layer(weights, section, trace.scope);
        trace.attention = attention(trace.scope, trace.input, trace.matmulWeights, fp32Weights, positions);
        DeviceTensor ffnInput = trace.attention.ffnInput;
        DeviceTensor residual = trace.attention.residual;
        if (dense) {
            List<DeviceTensor> results =
                    denseForward.callAll(trace.scope, ffnInput, residual, trace.matmulWeights, dims);
            ffnInput.close();
            trace.dense = new Dense(results.get(1), results.get(2));
            trace.out = trace.scope.release(results.get(0));
            return trace;
        }
        DeviceTensor matrices = trace.scope.own(moeMatrices.call(trace.matmulWeights, dims));
        DeviceTensor ffnInputLeaf = trace.scope.own(leaf.call(ffnInput));
        DeviceTensor matricesLeaf = trace.scope.own(leaf.call(matrices));
        DeviceTensor fp32Leaf = trace.scope.own(leaf.call(fp32Weights));
        DeviceTensor moeOutput = trace.scope.own(moeForward.call(ffnInputLeaf, matricesLeaf, fp32Leaf, dims));
        trace.graph = new MoeGraph(ffnInputLeaf, matricesLeaf, fp32Leaf, moeOutput);
        try (DeviceTensor detached = leaf.call(moeOutput)) {
            trace.out = library.kernel("added").call(residual, detached);
        }
        return trace;
    }

    private Attention attention(
            TensorScope scope,
            DeviceTensor input,
            DeviceTensor matmulWeights,
            DeviceTensor fp32Weights,
            PositionInfo positions) {
        return Attention.of(
                positions.segments == null
                        ? attentionForward.callAll(
                                scope, input, matmulWeights, fp32Weights, positions.cos, positions.sin, dims, eps)
                        : library.kernel("apart_forward")
                                .callAll(
                                        scope,
                                        input,
                                        matmulWeights,
                                        fp32Weights,
                                        positions.cos,
                                        positions.sin,
                                        dims,
                                        eps,
                                        positions.segments));
    }

    private DeviceTensor backward(
            SavedTrace trace,
            DeviceTensor gradOutput,
            DeviceVectors weights,
            DeviceVectors gradBuffers,
            int section,
            PositionInfo positions,
            boolean accumulate) {
        DeviceTensor mode = library.gradientMode(accumulate);
        DeviceTensor fp32Weights = weights.fp32(section);
        DeviceTensor matmulGradient = gradBuffers.matmul(section);
        DeviceTensor fp32Gradient = gradBuffers.fp32(section);
        Attention saved = trace.attention;
        try (DeviceTensor ffnInputGradient =
                feedForwardBackward(trace, gradOutput, fp32Weights, matmulGradient, fp32Gradient, mode)) {
            List<DeviceTensor> arguments = new ArrayList<>(List.of(
                    gradOutput,
                    ffnInputGradient,
                    trace.input,
                    saved.residual,
                    saved.inputInvRms,
                    saved.qkv,
                    saved.out,
                    saved.lse,
                    saved.residualInvRms,
                    trace.matmulWeights,
                    fp32Weights,
                    positions.cos,
                    positions.sin,
                    matmulGradient,
                    fp32Gradient,
                    mode,
                    dims));
            if (positions.segments != null) {
                arguments.add(positions.segments);
            }
            Kernel kernel = positions.segments == null ? attentionBackward : library.kernel("apart_backward");
            return kernel.call(arguments.toArray(DeviceTensor[]::new));
        }
    }

    private DeviceTensor feedForwardBackward(
            SavedTrace trace,
            DeviceTensor gradOutput,
            DeviceTensor fp32Weights,
            DeviceTensor matmulGradient,
            DeviceTensor fp32Gradient,
            DeviceTensor mode) {
        if (dense) {
            return denseBackward.call(
                    gradOutput,
                    trace.attention.residual,
                    trace.attention.residualInvRms,
                    trace.dense.gateUp,
                    trace.dense.routerWeights,
                    trace.matmulWeights,
                    fp32Weights,
                    matmulGradient,
                    mode,
                    dims);
        }
        MoeGraph graph = trace.graph;
        return moeBackward.call(
                graph.out,
                graph.ffnInput,
                graph.matrices,
                graph.fp32Weights,
                gradOutput,
                matmulGradient,
                fp32Gradient,
                mode);
    }

    @Override
    public DeviceTensor forwardWithCache(
            DeviceVectors weights, int section, DeviceTensor input, Positions inputs, KvStore.Arguments cached) {
        PositionInfo positions = (PositionInfo) inputs;
        try (TensorScope scope = new TensorScope()) {
            return cachedForward.callWithList(
                    cached.caches().apply(section - 1),
                    input,
                    weightCast.layer(weights, section, scope),
                    weights.fp32(section),
                    positions.cos,
                    positions.sin,
                    cached.pastPositions(),
                    dims,
                    eps);
        }
    }
}
