package org.steelworks.gpu.model;

import java.util.ArrayList;
import java.util.List;
import org.steelworks.core.spec.FeedForwardKind;
import org.steelworks.core.spec.MlpKind;
import org.steelworks.core.spec.ModelSpec;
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
    record PositionInfo(DeviceTensor cos, DeviceTensor sin, DeviceTensor segments) {}

    /**
     * The activations that attention saves for its backward pass.
     *
     * @param h1 the layer input plus the attention output
     * @param y the post-attention RMSNorm of {@code h1}
     * @param r the reciprocal RMS of the layer input
     * @param heads the query, key and value heads
     * @param out the attention output before the output projection
     * @param lse the log-sum-exp of the attention scores
     * @param r1 the reciprocal RMS of {@code h1}
     */
    private record Attention(
            DeviceTensor h1,
            DeviceTensor y,
            DeviceTensor r,
            DeviceTensor heads,
            DeviceTensor out,
            DeviceTensor lse,
            DeviceTensor r1) {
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
    private record Graph(DeviceTensor y, DeviceTensor matrices, DeviceTensor fp32Weights, DeviceTensor out) {}

    /**
     * The activations that a dense feed-forward block saves for its backward pass.
     *
     * @param both the concatenated outputs of the gate and up projections
     * @param gate the softmax weights of the experts for SOFTMOE_V1, otherwise empty
     */
    private record Dense(DeviceTensor both, DeviceTensor gate) {}

    private final class SavedTrace implements Trace {
        private final TensorScope scope = new TensorScope();
        private final DeviceVectors weights;
        private final int section;
        private final PositionInfo positions;
        private final DeviceTensor input;
        private DeviceTensor matmul;
        private Attention attention;
        private Dense dense;
        private Graph graph;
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
        public DeviceTensor backward(DeviceTensor gradient, DeviceVectors sums, boolean accumulate) {
            return DecoderLayer.this.backward(this, gradient, weights, sums, section, positions, accumulate);
        }

        @Override
        public void close() {
            scope.close();
        }
    }

    private final KernelLibrary library;
    private final WeightCast narrowing;
    private final boolean dense;
    private final DeviceTensor dims;
    private final DeviceTensor eps;
    private final Kernel leaf;
    private final Kernel attentionForward;
    private final Kernel attentionBackward;
    private final Kernel denseForward;
    private final Kernel denseBackward;
    private final Kernel mixtureMatrices;
    private final Kernel mixtureForward;
    private final Kernel mixtureBackward;
    private final Kernel cached;

    DecoderLayer(KernelLibrary library, WeightCast narrowing, ModelSpec spec, DeviceTensor dims, DeviceTensor eps) {
        this.library = library;
        this.narrowing = narrowing;
        this.dense = dense(spec);
        this.dims = dims;
        this.eps = eps;
        this.leaf = library.kernel("leaf");
        this.attentionForward = library.kernel("attention_forward");
        this.attentionBackward = library.kernel("attention_backward");
        this.denseForward = library.kernel("dense_forward");
        this.denseBackward = library.kernel("dense_backward");
        this.mixtureMatrices = library.kernel("mixture_matrices");
        this.mixtureForward = library.kernel("mixture_forward");
        this.mixtureBackward = library.kernel("mixture_backward");
        this.cached = library.kernel("layer_cached");
    }

    /** Whether the model's feed-forward block has explicit forward and backward kernels. */
    static boolean dense(ModelSpec spec) {
        return spec.feedForward().mlp() == MlpKind.RAW
                && (spec.feedForward().kind() == FeedForwardKind.RAW
                        || spec.feedForward().kind() == FeedForwardKind.SOFTMOE_V1);
    }

    @Override
    public DeviceTensor infer(DeviceVectors weights, int section, DeviceTensor input, PositionInfo positions) {
        try (TensorScope scope = new TensorScope()) {
            DeviceTensor matmul = narrowing.cast(weights.matmul(section), scope);
            DeviceTensor fp32Weights = weights.fp32(section);
            Attention attention = attention(scope, input, matmul, fp32Weights, positions);
            if (dense) {
                List<DeviceTensor> results = denseForward.callAll(scope, attention.y, attention.h1, matmul, dims);
                return scope.release(results.get(0));
            }
            DeviceTensor matrices = scope.own(mixtureMatrices.call(matmul, dims));
            DeviceTensor mixed = scope.own(mixtureForward.call(attention.y, matrices, fp32Weights, dims));
            return library.kernel("added").call(attention.h1, mixed);
        }
    }

    @Override
    public Trace trace(DeviceVectors weights, int section, DeviceTensor input, PositionInfo positions) {
        SavedTrace trace = new SavedTrace(weights, section, input, positions);
        try {
            return fill(trace, weights, section, positions);
        } catch (RuntimeException e) {
            trace.close();
            throw e;
        }
    }

    private Trace fill(SavedTrace trace, DeviceVectors weights, int section, PositionInfo positions) {
        DeviceTensor fp32Weights = weights.fp32(section);
        trace.matmul = narrowing.cast(weights.matmul(section), trace.scope);
        trace.attention = attention(trace.scope, trace.input, trace.matmul, fp32Weights, positions);
        DeviceTensor y = trace.attention.y;
        DeviceTensor h1 = trace.attention.h1;
        if (dense) {
            List<DeviceTensor> results = denseForward.callAll(trace.scope, y, h1, trace.matmul, dims);
            y.close();
            trace.dense = new Dense(results.get(1), results.get(2));
            trace.out = trace.scope.release(results.get(0));
            return trace;
        }
        DeviceTensor matrices = trace.scope.own(mixtureMatrices.call(trace.matmul, dims));
        DeviceTensor yLeaf = trace.scope.own(leaf.call(y));
        DeviceTensor matricesLeaf = trace.scope.own(leaf.call(matrices));
        DeviceTensor fp32Leaf = trace.scope.own(leaf.call(fp32Weights));
        DeviceTensor mixed = trace.scope.own(mixtureForward.call(yLeaf, matricesLeaf, fp32Leaf, dims));
        trace.graph = new Graph(yLeaf, matricesLeaf, fp32Leaf, mixed);
        try (DeviceTensor detached = leaf.call(mixed)) {
            trace.out = library.kernel("added").call(h1, detached);
        }
        return trace;
    }

    private Attention attention(
            TensorScope scope,
            DeviceTensor input,
            DeviceTensor matmul,
            DeviceTensor fp32Weights,
            PositionInfo positions) {
        return Attention.of(
                positions.segments == null
                        ? attentionForward.callAll(
                                scope, input, matmul, fp32Weights, positions.cos, positions.sin, dims, eps)
                        : library.kernel("apart_forward")
                                .callAll(
                                        scope,
                                        input,
                                        matmul,
                                        fp32Weights,
                                        positions.cos,
                                        positions.sin,
                                        dims,
                                        eps,
                                        positions.segments));
    }

    private DeviceTensor backward(
            SavedTrace trace,
            DeviceTensor gradient,
            DeviceVectors weights,
            DeviceVectors sums,
            int section,
            PositionInfo positions,
            boolean accumulate) {
        DeviceTensor mode = library.mode(accumulate);
        DeviceTensor fp32Weights = weights.fp32(section);
        DeviceTensor matmulGradient = sums.matmul(section);
        DeviceTensor fp32Gradient = sums.fp32(section);
        Attention saved = trace.attention;
        try (DeviceTensor dy = feedForwardBackward(trace, gradient, fp32Weights, matmulGradient, fp32Gradient, mode)) {
            List<DeviceTensor> arguments = new ArrayList<>(List.of(
                    gradient,
                    dy,
                    trace.input,
                    saved.h1,
                    saved.r,
                    saved.heads,
                    saved.out,
                    saved.lse,
                    saved.r1,
                    trace.matmul,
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
            DeviceTensor gradient,
            DeviceTensor fp32Weights,
            DeviceTensor matmulGradient,
            DeviceTensor fp32Gradient,
            DeviceTensor mode) {
        if (dense) {
            return denseBackward.call(
                    gradient,
                    trace.attention.h1,
                    trace.attention.r1,
                    trace.dense.both,
                    trace.dense.gate,
                    trace.matmul,
                    fp32Weights,
                    matmulGradient,
                    mode,
                    dims);
        }
        Graph graph = trace.graph;
        return mixtureBackward.call(
                graph.out, graph.y, graph.matrices, graph.fp32Weights, gradient, matmulGradient, fp32Gradient, mode);
    }

    @Override
    public DeviceTensor extend(
            DeviceVectors weights,
            int section,
            DeviceTensor input,
            PositionInfo positions,
            List<DeviceTensor> caches,
            DeviceTensor pasts) {
        try (TensorScope scope = new TensorScope()) {
            return cached.callWith(
                    caches,
                    input,
                    narrowing.cast(weights.matmul(section), scope),
                    weights.fp32(section),
                    positions.cos,
                    positions.sin,
                    pasts,
                    dims,
                    eps);
        }
    }
}
