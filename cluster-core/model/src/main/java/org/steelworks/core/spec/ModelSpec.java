package org.steelworks.core.spec;

import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * The model's architecture: the keys of a Hugging Face {@code config.json} that affect the computation. Create one with
 * {@link #builder}.
 *
 * @param family the {@code model_type}; {@link #QWEN2} also for Steel-LLM's variants, which differ only in
 *     {@code feedForward}
 * @param vocabSize rows of the embedding and of the head
 * @param hiddenSize width of the residual stream
 * @param layers the number of decoder layers
 * @param maxPositionEmbeddings the configured context length; see {@link #maxPositions}
 * @param initializerRange the standard deviation of the initial linear and embedding weights
 * @param rmsNormEps the epsilon added to the mean square in RMSNorm
 * @param tied whether the head shares the embedding's weights
 * @param attention the attention; see {@link #attentionOf} for that of a layer
 * @param rope the rotary position embedding; see {@link #ropeOf} for that of a layer
 * @param feedForward the feed-forward block of every layer
 * @param bosId the BOS token id, or -1 if absent
 * @param eosId the EOS token id, or -1 if absent
 * @param padId the padding id of the shards that the model was pretrained on, or -1 if that is not recorded
 * @param otherEndIds further tokens that end a text, which the model inherited from its starting model
 * @param lora the adapter to train while all other weights are frozen, or null to train all weights
 * @param blocks how the layers differ from Llama's
 */
public record ModelSpec(
        String family,
        int vocabSize,
        int hiddenSize,
        int layers,
        int maxPositionEmbeddings,
        double initializerRange,
        double rmsNormEps,
        boolean tied,
        AttentionSpec attention,
        RopeSpec rope,
        FeedForwardSpec feedForward,
        int bosId,
        int eosId,
        int padId,
        List<Integer> otherEndIds,
        LoraSpec lora,
        BlockSpec blocks) {

    /** The default model family. */
    public static final String QWEN2 = "qwen2";

    public ModelSpec {
        otherEndIds = List.copyOf(otherEndIds);
        requirePositive("vocab_size", vocabSize);
        requirePositive("hidden_size", hiddenSize);
        requirePositive("num_hidden_layers", layers);
        requirePositive("max_position_embeddings", maxPositionEmbeddings);
    }

    static void requirePositive(String key, int value) {
        if (value <= 0) {
            throw new IllegalArgumentException(key + " is " + value + ", must be at least 1");
        }
    }

    /**
     * Returns a builder with Qwen2's defaults and untied embeddings. The sizes, head counts and feed-forward block must
     * be set.
     */
    public static Builder builder() {
        return new Builder();
    }

    /** Returns a builder initialized from this model. The head size is not recomputed if the hidden size changes. */
    public Builder toBuilder() {
        return builder()
                .family(family)
                .vocabSize(vocabSize)
                .hiddenSize(hiddenSize)
                .layers(layers)
                .maxPositions(maxPositionEmbeddings)
                .initializerRange(initializerRange)
                .rmsNormEps(rmsNormEps)
                .tied(tied)
                .heads(attention.heads(), attention.kvHeads())
                .headSize(attention.headSize())
                .attentionBias(attention.bias())
                .qkNorm(attention.qkNorm())
                .window(attention.window())
                .rope(rope)
                .feedForward(feedForward)
                .tokenIds(bosId, eosId)
                .recordedIds(padId, otherEndIds)
                .lora(lora)
                .blocks(blocks);
    }

    /** Whether the token ids were taken from the shards of a run, rather than from a {@code config.json}. */
    public boolean hasRecordedIds() {
        return padId >= 0;
    }

    /** Returns all tokens that end a text, the end of a document first. */
    public List<Integer> endIds() {
        return Stream.concat(Stream.of(eosId), otherEndIds.stream())
                .filter(id -> id >= 0)
                .toList();
    }

    /** Returns a copy with the token ids of another model, including its padding row. */
    public ModelSpec withTokenIdsOf(ModelSpec other) {
        return toBuilder()
                .tokenIds(other.bosId, other.eosId)
                .recordedIds(other.padId, other.otherEndIds)
                .blocks(blocks.withPaddingRow(other.blocks.paddingRow()))
                .build();
    }

    public boolean hasLora() {
        return lora != null;
    }

    /** Whether the model has an adapter, and stores its frozen matrices in 4 bits. */
    public boolean hasNf4Base() {
        return hasLora() && lora.base() == LoraSpec.BaseFormat.NF4;
    }

    /** Returns a copy with this LoRA adapter, or without an adapter if it is null. */
    public ModelSpec withLora(LoraSpec adapter) {
        return toBuilder().lora(adapter).build();
    }

    /** The model without its adapter. */
    public ModelSpec base() {
        return withLora(null);
    }

    /** The same model with this many layers and this vocabulary size. */
    public ModelSpec withSize(int layers, int vocabSize) {
        return toBuilder()
                .layers(layers)
                .vocabSize(vocabSize)
                .lora(hasLora() ? lora.inEveryLayer() : null)
                .build();
    }

    public LayerType layerType(int layer) {
        List<LayerType> types = blocks.layerTypes();
        if (types.isEmpty()) {
            return attention.window() == 0 ? LayerType.FULL_ATTENTION : LayerType.SLIDING_ATTENTION;
        }
        return types.get(layer % types.size());
    }

    /** Whether any layer has this type. */
    public boolean hasLayer(LayerType type) {
        return IntStream.range(0, layers).anyMatch(layer -> layerType(layer) == type);
    }

    /** The number of positions that a layer's attention sees, including the query's own, or 0 for all. */
    public int windowOf(int layer) {
        return layerType(layer) == LayerType.SLIDING_ATTENTION ? attention.window() : 0;
    }

    /** The attention of the layers of one type. */
    public AttentionSpec attentionOf(LayerType type) {
        return type == LayerType.FULL_ATTENTION && blocks.fullHeadSize() != 0
                ? attention.withHeadSize(blocks.fullHeadSize())
                : attention;
    }

    public AttentionSpec attentionOf(int layer) {
        return attentionOf(layerType(layer));
    }

    /** The layer whose keys and values this layer attends to. That is the layer itself, unless it is a reader. */
    public int keySource(int layer) {
        BlockSpec.SharedKeys shared = blocks.sharedKeys();
        int firstReader = layers - (shared == null ? 0 : shared.layers());
        if (layer >= firstReader && layerType(layer).isAttention()) {
            for (int source = firstReader - 1; source >= 0; source--) {
                if (layerType(source) == layerType(layer)) {
                    return source;
                }
            }
        }
        return layer;
    }

    /** Whether a layer attends to the keys and values of an earlier one. It then has no cache. */
    public boolean readsKeys(int layer) {
        return keySource(layer) != layer;
    }

    /** Whether later layers read this layer's keys and values. */
    public boolean sharesKeys(int layer) {
        return blocks.sharedKeys() != null
                && IntStream.range(layer + 1, layers).anyMatch(reader -> keySource(reader) == layer);
    }

    /** The inner width of a layer's MLP. */
    public int innerSizeOf(int layer) {
        BlockSpec.SharedKeys shared = blocks.sharedKeys();
        return feedForward.innerSize() * (shared != null && shared.widensMlp() && readsKeys(layer) ? 2 : 1);
    }

    /** The RoPE of a layer, or empty if the layer rotates nothing. */
    public Optional<RopeSpec> ropeOf(int layer) {
        LayerType type = layerType(layer);
        if (!type.isAttention() || blocks.layersWithoutRope().contains(layer)) {
            return Optional.empty();
        }
        return Optional.of(
                type == LayerType.SLIDING_ATTENTION && blocks.slidingRope() != null ? blocks.slidingRope() : rope);
    }

    /** The factor of the attention scores. */
    public double attentionScale() {
        double given = blocks.multipliers().attention();
        return given == 0 ? 1 / StrictMath.sqrt(attention.headSize()) : given;
    }

    /**
     * Whether sequences of this length need the general block. Otherwise the kernels of Llama's layer compute the
     * model, because a window has no effect within its length.
     */
    public boolean needsGeneralBlock(int positions) {
        return !blocks.equals(BlockSpec.STANDARD)
                || rope.rotarySize(attention.headSize()) != attention.headSize()
                || (attention.window() != 0 && positions > attention.window());
    }

    /** The name of the parameter of the norm before the head. */
    public String finalNormWeight() {
        return blocks.name(ModuleRole.FINAL_NORM) + ".weight";
    }

    /**
     * Returns the maximum supported sequence length. Beyond its original length, LongRoPE would change the frequencies
     * of all earlier positions, so the length is capped there.
     */
    public int maxPositions() {
        return rope.scaling() == RopeSpec.Scaling.LONGROPE
                ? Math.min(maxPositionEmbeddings, rope.originalPositions())
                : maxPositionEmbeddings;
    }

    /** Returns the config key that limits {@link #maxPositions}, for error messages. */
    public String maxPositionsKey() {
        return maxPositions() == maxPositionEmbeddings
                ? "max_position_embeddings"
                : "original_max_position_embeddings (LongRoPE's long factors are not supported)";
    }

    /** Returns whether {@code heads * head_dim} differs from the hidden size. */
    public boolean hasCustomHeadDim() {
        return attention.queryWidth() != hiddenSize;
    }

    /** Collects the values of a {@link ModelSpec}; {@link #build} checks them. */
    public static final class Builder {
        private String family = QWEN2;
        private int vocabSize;
        private int hiddenSize;
        private int layers;
        private int maxPositions;
        private double initializerRange = 0.02;
        private double rmsNormEps = 1e-6;
        private boolean tied;
        private int heads;
        private int kvHeads;
        private OptionalInt headSize = OptionalInt.empty();
        private AttentionSpec.Bias attentionBias = AttentionSpec.Bias.QKV;
        private boolean qkNorm;
        private int window;
        private RopeSpec rope = RopeSpec.unscaled(10_000);
        private FeedForwardSpec feedForward;
        private int bosId = -1;
        private int eosId = -1;
        private int padId = -1;
        private List<Integer> otherEndIds = List.of();
        private LoraSpec lora;
        private BlockSpec blocks = BlockSpec.STANDARD;

        private Builder() {}

        public Builder family(String family) {
            this.family = family;
            return this;
        }

        public Builder vocabSize(int vocabSize) {
            this.vocabSize = vocabSize;
            return this;
        }

        public Builder hiddenSize(int hiddenSize) {
            this.hiddenSize = hiddenSize;
            return this;
        }

        public Builder layers(int layers) {
            this.layers = layers;
            return this;
        }

        public Builder maxPositions(int maxPositions) {
            this.maxPositions = maxPositions;
            return this;
        }

        public Builder initializerRange(double initializerRange) {
            this.initializerRange = initializerRange;
            return this;
        }

        public Builder rmsNormEps(double rmsNormEps) {
            this.rmsNormEps = rmsNormEps;
            return this;
        }

        public Builder tied(boolean tied) {
            this.tied = tied;
            return this;
        }

        public Builder attentionBias(AttentionSpec.Bias attentionBias) {
            this.attentionBias = attentionBias;
            return this;
        }

        public Builder qkNorm(boolean qkNorm) {
            this.qkNorm = qkNorm;
            return this;
        }

        public Builder window(int window) {
            this.window = window;
            return this;
        }

        public Builder rope(RopeSpec rope) {
            this.rope = rope;
            return this;
        }

        public Builder feedForward(FeedForwardSpec feedForward) {
            this.feedForward = feedForward;
            return this;
        }

        public Builder heads(int heads, int kvHeads) {
            this.heads = heads;
            this.kvHeads = kvHeads;
            return this;
        }

        /** Defaults to the hidden size divided by the number of heads. */
        public Builder headSize(int headSize) {
            this.headSize = OptionalInt.of(headSize);
            return this;
        }

        public Builder tokenIds(int bosId, int eosId) {
            this.bosId = bosId;
            this.eosId = eosId;
            return this;
        }

        public Builder recordedIds(int padId, List<Integer> otherEndIds) {
            this.padId = padId;
            this.otherEndIds = otherEndIds;
            return this;
        }

        public Builder lora(LoraSpec lora) {
            this.lora = lora;
            return this;
        }

        public Builder blocks(BlockSpec blocks) {
            this.blocks = blocks;
            return this;
        }

        /** Throws {@link IllegalArgumentException} with the {@code config.json} key of a value that is not valid. */
        public ModelSpec build() {
            return new ModelSpec(
                    family,
                    vocabSize,
                    hiddenSize,
                    layers,
                    maxPositions,
                    initializerRange,
                    rmsNormEps,
                    tied,
                    new AttentionSpec(
                            heads, kvHeads, headSize.orElseGet(this::defaultHeadDim), attentionBias, qkNorm, window),
                    rope,
                    Objects.requireNonNull(feedForward, "feedForward"),
                    bosId,
                    eosId,
                    padId,
                    otherEndIds,
                    lora,
                    blocks);
        }

        private int defaultHeadDim() {
            requirePositive("hidden_size", hiddenSize);
            requirePositive("num_attention_heads", heads);
            if (hiddenSize % heads != 0) {
                throw new IllegalArgumentException(
                        "hidden_size " + hiddenSize + " must be a multiple of num_attention_heads " + heads);
            }
            return hiddenSize / heads;
        }
    }
}
