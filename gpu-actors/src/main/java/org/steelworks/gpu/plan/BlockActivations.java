package org.steelworks.gpu.plan;

import java.util.List;
import java.util.Objects;
import java.util.stream.IntStream;
import org.steelworks.core.spec.AttentionSpec;
import org.steelworks.core.spec.Block;
import org.steelworks.core.spec.BlockSpec;
import org.steelworks.core.spec.LoraSpec;
import org.steelworks.core.spec.ModelSpec;

/**
 * Estimates the activation memory of the general block, from {@code kernels/block.ts} and {@code kernels/cores.ts}.
 * Pure.
 *
 * @param matmulBytes the element size of the matmul dtype
 */
record BlockActivations(ModelSpec model, int matmulBytes) {
    private static final int FP32 = 4;

    /** The tokens that the delta rule solves together. */
    private static final int DELTA_CHUNK = 64;

    /** Beyond a window, queries go in groups of a quarter of it. Each group copies the keys that it sees. */
    private static final int WINDOW_KEY_COPIES = 5;

    /** On a GPU, each group of {@code kernels/spans.ts} may have 256 more tokens of padding. Four groups are usual. */
    private static final int GPU_PADDING = 4 * 256;

    /**
     * The bytes that a layer keeps for each token. A block keeps its input, its core's input, the input of its
     * post-norm, and the result of each A matrix of LoRA.
     */
    long savedBytesPerToken(int layer) {
        long bytes = 0;
        for (Block block : Block.of(model, layer)) {
            long elements = block.inputWidth() + (block.postNorm().isPresent() ? model.hiddenSize() : 0);
            for (Block.Linear linear : block.linears()) {
                if (model.hasLora() && model.lora().adapts(LoraSpec.module(layer, linear.name()))) {
                    elements += model.lora().rank();
                }
            }
            bytes += (long) FP32 * model.hiddenSize() + matmulBytes * elements;
        }
        // the layer's own input
        return bytes + FP32 * contextWidth() / model.layers();
    }

    /** The elements of the context for each token. See {@code kernels/carried.ts}. */
    private long contextWidth() {
        BlockSpec.LayerInputs inputs = model.blocks().layerInputs();
        return inputs == null ? 0 : (long) model.layers() * inputs.size();
    }

    /**
     * The bytes for each token that a pass carries beside all its layers: the context, the rows that a GPU gets from
     * the host, and the shared keys and values.
     */
    long carriedBytesPerToken() {
        return contextWidth() * (FP32 + (model.hasNf4Base() ? matmulBytes : 0)) + matmulBytes * sharedKeyWidth();
    }

    /** The fp32 sums of their gradients. An adapter needs none for the context. */
    long carriedGradientBytesPerToken() {
        return FP32 * (sharedKeyWidth() + (model.hasLora() ? 0 : contextWidth()));
    }

    /** The temporaries of the context's projection and norm, which no layer runs beside. */
    long contextTemporaryBytesPerToken() {
        return 3L * FP32 * contextWidth();
    }

    private long sharedKeyWidth() {
        return IntStream.range(0, model.layers())
                .filter(model::sharesKeys)
                .mapToLong(layer -> 2 * model.attentionOf(layer).kvWidth())
                .sum();
    }

    /**
     * The bytes of attention's graph for each token, which a CPU keeps unless a window cuts the rows. Rows that share a
     * prefix keep none.
     */
    long keptGraphBytesPerToken(int layer, PassShape shape) {
        Block mixer = Block.of(model, layer).get(0);
        int window = model.windowOf(layer);
        boolean sharesPrompts = shape.tokens() < (long) shape.rows() * shape.length();
        if (mixer.core() != Block.Core.ATTENTION || sharesPrompts || (window != 0 && shape.length() > window)) {
            return 0;
        }
        AttentionSpec attention = model.attentionOf(layer);
        long normed = attention.qkNorm() ? attention.queryWidth() + attention.kvWidth() : 0;
        // the queries, keys, values and result for all query heads, and the gate with its product
        return FP32 * (normed + attention.queryWidth() * (isGated(mixer, attention) ? 6 : 4));
    }

    private static boolean isGated(Block block, AttentionSpec attention) {
        return block.inputWidth() > attention.queryWidth() + 2 * attention.kvWidth();
    }

    /** The largest temporaries of any block's backward pass: one core with its graph, and the frame's gradients. */
    long backwardBytes(PassShape shape, boolean onGpu) {
        long frameBytes = shape.tokens() * model.hiddenSize() * (3L * FP32 + 3L * matmulBytes);
        long coreBytes = 0;
        for (int layer = 0; layer < model.layers(); layer++) {
            for (Block block : Block.of(model, layer)) {
                long keys = block.core() == Block.Core.ATTENTION ? keyBytes(layer, shape) : 0;
                coreBytes = Math.max(
                        coreBytes,
                        shape.tokens() * coreBytesPerToken(layer, block)
                                + keys
                                + paddingBytes(layer, block, shape, onGpu));
            }
        }
        return frameBytes + coreBytes;
    }

    /** What a mixer needs for the padding of its groups of examples, and for the padded copy of its input. */
    private long paddingBytes(int layer, Block block, PassShape shape, boolean onGpu) {
        if (!shape.hasExamples() || block.core() == Block.Core.GATED_MLP) {
            return 0;
        }
        long padding = Math.min(shape.tokens(), shape.tokens() / 8 + (onGpu ? GPU_PADDING : 0));
        return padding * coreBytesPerToken(layer, block)
                + (shape.tokens() + padding) * matmulBytes * block.inputWidth();
    }

    /** The largest temporaries of any block's forward pass for each token, without the keys that attention reads. */
    long forwardBytesPerToken() {
        long bytes = contextTemporaryBytesPerToken();
        for (int layer = 0; layer < model.layers(); layer++) {
            for (Block block : Block.of(model, layer)) {
                // Without a graph and gradients, about half of a core's tensors exist at once.
                bytes = Math.max(bytes, matmulBytes * block.inputWidth() + coreBytesPerToken(layer, block) / 2);
            }
        }
        return bytes + carriedBytesPerToken() + 6L * FP32 * model.hiddenSize();
    }

    /** The number of weights in the linear modules of the largest block. */
    long maxBlockWeights() {
        return blocks().stream()
                .mapToLong(block -> block.linears().stream()
                        .mapToLong(Block.Linear::weights)
                        .sum())
                .max()
                .orElseThrow();
    }

    private List<Block> blocks() {
        return IntStream.range(0, model.layers())
                .boxed()
                .flatMap(layer -> Block.of(model, layer).stream())
                .toList();
    }

    /** What autograd saves of a core, and the gradients that exist beside it. */
    private long coreBytesPerToken(int layer, Block block) {
        long width = block.output().inFeatures();
        long widenedInput = matmulBytes == FP32 ? 0 : block.inputWidth();
        return switch (block.core()) {
            // the result, its gradient, and the gradients of both inputs before and after they are joined
            case GATED_MLP -> 6 * width * matmulBytes;
            case ATTENTION -> attentionBytesPerToken(block, model.attentionOf(layer));
            // the product, its padded copy, the convolution, the result, and their gradients
            case CONVOLUTION -> FP32 * (widenedInput + 9 * width);
            case DELTA_RULE -> FP32 * (widenedInput + deltaRuleElements());
        };
    }

    private long attentionBytesPerToken(Block block, AttentionSpec attention) {
        long queries = attention.queryWidth();
        long normElements = attention.qkNorm() ? queries + attention.kvWidth() : 0;
        // the queries, the result in two layouts, and the gradients of the result, queries, keys and values
        return FP32 * normElements + matmulBytes * queries * (isGated(block, attention) ? 9 : 7);
    }

    /** The keys and values for all query heads, and the masks. Each answer has a copy of a shared prompt's keys. */
    private long keyBytes(int layer, PassShape shape) {
        int window = model.windowOf(layer);
        boolean cuts = window != 0 && shape.length() > window;
        long visibleKeys = cuts ? Math.min(shape.length(), window + window / 4L) : shape.length() / 2;
        long keys = (long) shape.rows() * shape.length() * (cuts ? WINDOW_KEY_COPIES : 1);
        return matmulBytes * (2 * keys * model.attentionOf(layer).queryWidth() + shape.tokens() * visibleKeys);
    }

    private long deltaRuleElements() {
        BlockSpec.DeltaRule rule = Objects.requireNonNull(model.blocks().deltaRule());
        long convolution = 3 * rule.channels();
        long queriesAndKeys = 5L * rule.valueHeads() * rule.keySize();
        // the writes, the results, their norm and gate, and the gradients of all chunks
        long values = 16 * rule.valueWidth();
        // A chunk has ten square matrices for each head, and the memory with which it starts.
        long chunks = 10L * DELTA_CHUNK * rule.valueHeads() + rule.keySize() * rule.valueWidth() / DELTA_CHUNK;
        return convolution + queriesAndKeys + values + chunks;
    }
}
