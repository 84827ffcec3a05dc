package org.steelworks.gpu.plan;

import java.util.Arrays;
import java.util.stream.IntStream;
import org.steelworks.core.spec.AttentionSpec;
import org.steelworks.core.spec.FeedForwardKind;
import org.steelworks.core.spec.MlpKind;
import org.steelworks.core.spec.ModelSpec;
import org.steelworks.core.spec.TrainSpec;

/**
 * Estimates the peak activation memory of one micro-batch, derived from the kernel sources. The peak is the saved
 * activations of all layers plus the larger of the head's and one layer's temporaries. {@link BlockActivations} has the
 * layers of the general block. Pure.
 *
 * <p>In the formulas, d is the hidden size, w is the number of experts times the MLP's inner size, and q is the total
 * number of slots.
 */
final class ActivationPlan {
    private static final int FP32 = 4;
    private static final int BF16 = 2;

    /**
     * On a CPU, the fp32 product of a chunk copies the LM head into another layout. The allowance for fragmentation covers
     * the copy of a head up to this size.
     */
    private static final long LARGE_HEAD_BYTES = 1L << 28;

    private final ModelSpec spec;
    private final TrainSpec train;
    private final PassShape shape;
    private final long tokens;
    private final int chunkRows;
    private final boolean upcastsMatmuls;
    /** The element size of the matmul dtype in bytes. */
    private final int matmulBytes;

    private final long d;
    private final long w;

    /**
     * @param chunkRows the number of logit rows materialized at a time
     * @param upcastsMatmuls whether bf16 matmuls run on fp32 copies
     */
    ActivationPlan(ModelSpec spec, TrainSpec train, PassShape shape, int chunkRows, boolean upcastsMatmuls) {
        boolean mixed = train.precision() == TrainSpec.Precision.BF16_MIXED;
        this.spec = spec;
        this.train = train;
        this.shape = shape;
        this.tokens = shape.tokens();
        this.chunkRows = (int) Math.min(chunkRows, shape.logitRows());
        this.upcastsMatmuls = mixed && upcastsMatmuls;
        this.matmulBytes = mixed ? BF16 : FP32;
        this.d = spec.hiddenSize();
        this.w = (long) spec.feedForward().experts() * spec.feedForward().innerSize();
    }

    /** The peak in bytes, with the run's teacher. */
    long peakBytes() {
        long checkpointedInputBytes = tokens * d * FP32 * train.recomputeLayers();
        boolean general = spec.needsGeneralBlock(shape.length());
        BlockActivations blocks = new BlockActivations(spec, matmulBytes);
        long[] layerBytes = IntStream.range(0, spec.layers())
                .mapToLong(layer -> general
                        ? tokens
                                * (blocks.savedBytesPerToken(layer)
                                        + (onCpu() ? blocks.keptGraphBytesPerToken(layer, shape) : 0))
                        : savedBytesPerLayer())
                .toArray();
        long savedBytes =
                Arrays.stream(layerBytes).skip(train.recomputeLayers()).sum();
        long recomputedLayerBytes = Arrays.stream(layerBytes).max().orElseThrow();
        long backwardBytes = general
                ? blocks.backwardBytes(shape, !onCpu()) + fp32CopyBytes(blocks.maxBlockWeights())
                : layerBackwardBytes();
        long carriedBytes = tokens * blocks.carriedBytesPerToken();
        long lastLayerPeakBytes = carriedBytes
                + tokens * blocks.carriedGradientBytesPerToken()
                + Math.max(
                        checkpointedInputBytes + (savedBytes > 0 ? savedBytes : recomputedLayerBytes) + backwardBytes,
                        tokens * blocks.contextTemporaryBytesPerToken());
        long headPeakBytes = carriedBytes + checkpointedInputBytes + savedBytes + lmHeadBytes();
        return DistillPlan.of(spec, train)
                .map(distill -> distill.peakBytes(shape, chunkRows, upcastsMatmuls, headPeakBytes, lastLayerPeakBytes))
                .orElse(Math.max(headPeakBytes, lastLayerPeakBytes));
    }

    /** The peak of the layers in a pass without gradients: one layer's activations and its gated values. */
    long forwardBytes() {
        BlockActivations blocks = new BlockActivations(spec, matmulBytes);
        return spec.needsGeneralBlock(shape.length())
                ? tokens * blocks.forwardBytesPerToken() + fp32CopyBytes(blocks.maxBlockWeights())
                : savedBytesPerLayer() + tokens * (FP32 * d + matmulBytes * 2L * w) + fp32CopyBytes(3 * d * w);
    }

    /**
     * The bytes saved per layer: input, h1, qkv, attention output, log-sum-exp, two norms and the feed-forward
     * activations.
     */
    private long savedBytesPerLayer() {
        AttentionSpec attentionSpec = spec.attention();
        long attentionBytesPerToken = FP32 * (2 * d + attentionSpec.heads() + 2)
                + matmulBytes * 2L * (attentionSpec.queryWidth() + attentionSpec.kvWidth());
        if (attentionSpec.qkNorm()) {
            // QK norm also saves the unnormalized query and key, and one scale factor per head.
            attentionBytesPerToken += matmulBytes * (attentionSpec.queryWidth() + attentionSpec.kvWidth())
                    + FP32 * (long) (attentionSpec.heads() + attentionSpec.kvHeads());
        }
        if (spec.hasLora()) {
            // LoRA saves the rank-r output of each A matrix.
            attentionBytesPerToken += (long) matmulBytes
                    * spec.lora().rank()
                    * spec.lora().inEveryLayer().targets().size();
        }
        long senetFlag = spec.feedForward().mlp() == MlpKind.RAW ? 0 : 1;
        boolean dense = senetFlag == 0
                && (spec.feedForward().kind() == FeedForwardKind.RAW
                        || spec.feedForward().kind() == FeedForwardKind.SOFTMOE_V1);
        return dense
                ? tokens
                        * (attentionBytesPerToken
                                + matmulBytes * 2L * w
                                + FP32 * (long) spec.feedForward().experts())
                : tokens * (attentionBytesPerToken + FP32 * d + matmulBytes * d) + autogradBytes();
    }

    /**
     * The bytes that autograd saves for an MoE or SENet block: matmul operands and the intermediates needed for
     * backward.
     */
    private long autogradBytes() {
        long bf16InputBytes = matmulBytes == FP32 ? 0 : matmulBytes * d * tokens;
        boolean senet = spec.feedForward().mlp() == MlpKind.SENET;
        return bf16InputBytes
                + switch (spec.feedForward().kind()) {
                    // gate and up projections, silu and their product, plus four hidden-size tensors per expert for its
                    // SENet gate and output
                    case RAW -> tokens * matmulBytes * (4 * w + 4 * d);
                    case SOFTMOE_V1 ->
                        tokens
                                * matmulBytes
                                * (4 * w + 4 * d * spec.feedForward().experts());
                    case SOFTMOE_V2, SOFTMOE_V3 -> softMoeSlotBytes(senet);
                };
    }

    /** The bytes for the slot logits, their two softmaxes and the experts' activations on their slots. */
    private long softMoeSlotBytes(boolean senet) {
        long q = (long) spec.feedForward().experts() * spec.feedForward().slotsPerExpert();
        long perSlot = 4L * spec.feedForward().innerSize() + (senet ? 4 : 1) * d + 3 * d;
        long normalizedInputBytes = spec.feedForward().kind() == FeedForwardKind.SOFTMOE_V3 ? FP32 * d * tokens : 0;
        return tokens * q * (3L * FP32) + shape.rows() * q * perSlot * matmulBytes + normalizedInputBytes;
    }

    /**
     * The temporaries of one layer's backward pass: the larger of the feed-forward and attention parts. The dense
     * feed-forward part holds the recomputed SwiGLU values, their gradients, any expert gates, the residual gradient,
     * and y with its gradient. Attention holds twelve hidden-size tensors. Autograd frees its tensors as it goes.
     */
    private long layerBackwardBytes() {
        long gates = spec.feedForward().kind() == FeedForwardKind.SOFTMOE_V1 ? 2 * w : 0;
        long mlpElements = spec.feedForward().kind() == FeedForwardKind.SOFTMOE_V2
                        || spec.feedForward().kind() == FeedForwardKind.SOFTMOE_V3
                ? 0
                : 6 * w + gates;
        return tokens
                        * Math.max(
                                FP32 * 3 * d + matmulBytes * (mlpElements + 3 * d),
                                FP32 * 4 * d
                                        + matmulBytes * 8L * spec.attention().queryWidth())
                + fp32CopyBytes(3 * d * w);
    }

    /** The head's bytes: its input, norm and gradient, and one chunk. */
    private long lmHeadBytes() {
        long headBytes = d * spec.vocabSize() * FP32;
        boolean copiesHead = onCpu() && (matmulBytes == FP32 || upcastsMatmuls);
        return tokens * d * FP32 * 3 + chunkBytes() + (copiesHead && headBytes > LARGE_HEAD_BYTES ? headBytes : 0);
    }

    private boolean onCpu() {
        return train.device() == TrainSpec.Device.CPU;
    }

    /** A chunk of logits with its copies, and any fp32 copy of the LM head. */
    long chunkBytes() {
        long logits = (long) chunkRows * spec.vocabSize();
        // A cap keeps its tanh for the backward pass.
        int copies = 1 + (shape.usesEntropy() ? 1 : 0) + (spec.blocks().logitCap() != 0 ? 1 : 0);
        return logits * FP32 * copies + (matmulBytes == BF16 ? logits * BF16 : 0) + fp32CopyBytes(d * spec.vocabSize());
    }

    private long fp32CopyBytes(long elements) {
        return upcastsMatmuls ? elements * FP32 : 0;
    }
}
