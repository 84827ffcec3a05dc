package org.steelworks.core.spec;

import java.util.Collections;
import java.util.EnumMap;
import java.util.EnumSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * How a model's layers differ from Llama's. {@link Block} derives the two halves of each layer from it.
 *
 * @param layerTypes the type of each layer. A deeper model repeats the list. If it is empty, all layers have attention
 *     with the {@link AttentionSpec#window}
 * @param layersWithoutRope the indices of the attention layers that do not rotate their queries and keys
 * @param slidingRope the RoPE of layers with a window, or null if they use {@link ModelSpec#rope}
 * @param names the modules whose names differ from the usual ones. An empty name removes a module
 * @param convTaps the length of the convolutions, or 0 if there is none
 * @param deltaRule the sizes of linear attention, or null if there is none
 * @param paddingRow the embedding's {@code padding_idx}, or -1. That row starts as zeros, and its lookups give it no
 *     gradient
 * @param fullHeadSize the head size of full attention, or 0 if it is {@link AttentionSpec#headSize}
 * @param sharedKeys the layers that have no keys and values of their own, or null if there are none
 * @param layerInputs the embedding that each layer has, or null if there is none
 * @param logitCap c, if the logits are {@code c * tanh(z / c)}, and otherwise 0
 */
public record BlockSpec(
        List<LayerType> layerTypes,
        List<Integer> layersWithoutRope,
        @Nullable RopeSpec slidingRope,
        Map<ModuleRole, String> names,
        List<Option> options,
        Multipliers multipliers,
        @Nullable QueryScale queryScale,
        int convTaps,
        @Nullable DeltaRule deltaRule,
        int paddingRow,
        int fullHeadSize,
        @Nullable SharedKeys sharedKeys,
        @Nullable LayerInputs layerInputs,
        double logitCap) {

    /** The layers of Llama, Mistral, Qwen2 and Qwen3. */
    public static final BlockSpec STANDARD = builder().build();

    /** A mechanism that a model has or lacks. */
    public enum Option implements Keyed {
        /** A norm with the parameter w multiplies by 1 + w. The norm of the delta rule never does. */
        GAIN_OFFSET,
        /** The MLP's activation is GELU in its tanh form, instead of SiLU. */
        GELU,
        /** In the query projection, each head is followed by a sigmoid gate for each element of its output. */
        GATED_QUERY,
        /** QK-norm covers all heads together, instead of each head alone. */
        WIDE_QK_NORM,
        /** A convolution layer has biases in its convolution and both projections. */
        CONV_BIAS,
        /** Each value head passes through a norm without a gain. */
        VALUE_NORM
    }

    /**
     * @param embedding multiplies the embedding's rows
     * @param residual multiplies the output of each block before it is added to the residual stream
     * @param attention multiplies the attention scores; 0 stands for 1 / sqrt(head size)
     * @param logitDivisor divides the logits
     */
    public record Multipliers(double embedding, double residual, double attention, double logitDivisor) {
        public static final Multipliers NONE = new Multipliers(1, 1, 0, 1);
    }

    /** Queries grow with their position, as in Llama 4. */
    public record QueryScale(double beta, int period) {
        public QueryScale {
            ModelSpec.requirePositive("original_max_position_embeddings", period);
        }

        /** The factor of the queries at a position. */
        public float at(int position) {
            int periods = position / period;
            return 1 + (float) beta * (float) StrictMath.log(1.0 + periods);
        }
    }

    /** The heads of the gated delta rule. Consecutive value heads share a query and key head. */
    public record DeltaRule(int keyHeads, int valueHeads, int keySize, int valueSize) {
        public DeltaRule {
            ModelSpec.requirePositive("linear_num_key_heads", keyHeads);
            ModelSpec.requirePositive("linear_num_value_heads", valueHeads);
            ModelSpec.requirePositive("linear_key_head_dim", keySize);
            ModelSpec.requirePositive("linear_value_head_dim", valueSize);
            if (valueHeads % keyHeads != 0) {
                throw new IllegalArgumentException("linear_num_value_heads " + valueHeads
                        + " must be a multiple of linear_num_key_heads " + keyHeads);
            }
        }

        public long keyWidth() {
            return (long) keyHeads * keySize;
        }

        public long valueWidth() {
            return (long) valueHeads * valueSize;
        }

        /** The channels of the convolution: queries, keys and values. */
        public long channels() {
            return 2 * keyWidth() + valueWidth();
        }
    }

    /**
     * The last layers read the keys and values of the latest earlier layer that has their type and its own keys.
     *
     * @param layers the number of these readers
     * @param widensMlp whether their MLP has twice the width
     */
    public record SharedKeys(int layers, boolean widensMlp) {
        public SharedKeys {
            ModelSpec.requirePositive("num_kv_shared_layers", layers);
        }
    }

    /**
     * Each layer ends with a third block, which gates an input of its own. That input is {@code (context + sqrt(size) *
     * row) / sqrt(2)}. The row is the token's in the layer's embedding. The context is the layer's slice of a
     * projection of the embedded token, divided by the root of the hidden size and normalized.
     *
     * @param size the width of a layer's input
     * @param spareRows the rows that these embeddings have beyond the vocabulary
     */
    public record LayerInputs(int size, int spareRows) {
        public LayerInputs {
            ModelSpec.requirePositive("hidden_size_per_layer_input", size);
        }
    }

    public BlockSpec {
        layerTypes = List.copyOf(layerTypes);
        layersWithoutRope = List.copyOf(layersWithoutRope);
        Map<ModuleRole, String> ordered = new EnumMap<>(ModuleRole.class);
        ordered.putAll(names);
        names = Collections.unmodifiableMap(ordered);
        options = options.stream().distinct().sorted().toList();
        if (layerTypes.contains(LayerType.CONV) || layerTypes.contains(LayerType.LINEAR_ATTENTION)) {
            ModelSpec.requirePositive("the length of the convolution", convTaps);
        }
    }

    public static Builder builder() {
        return new Builder();
    }

    /** Returns a builder initialized from these values. */
    public Builder toBuilder() {
        Builder builder = builder()
                .layerTypes(layerTypes)
                .layersWithoutRope(layersWithoutRope)
                .slidingRope(slidingRope)
                .multipliers(multipliers)
                .queryScale(queryScale)
                .convTaps(convTaps)
                .deltaRule(deltaRule)
                .paddingRow(paddingRow)
                .fullHeadSize(fullHeadSize)
                .sharedKeys(sharedKeys)
                .layerInputs(layerInputs)
                .logitCap(logitCap);
        names.forEach(builder::name);
        options.forEach(builder::with);
        return builder;
    }

    /** Returns a copy with another {@link #paddingRow}. */
    public BlockSpec withPaddingRow(int row) {
        return toBuilder().paddingRow(row).build();
    }

    public boolean has(Option option) {
        return options.contains(option);
    }

    public boolean has(ModuleRole role) {
        return !name(role).isEmpty();
    }

    /** The module's name inside a layer, or an empty string if the model lacks it. */
    public String name(ModuleRole role) {
        return names.getOrDefault(role, role.usualName());
    }

    /** What a norm adds to its parameter to get its gain. */
    public float gainOffset() {
        return has(Option.GAIN_OFFSET) ? 1 : 0;
    }

    /** Collects the values of a {@link BlockSpec}. It starts as {@link #STANDARD}. */
    public static final class Builder {
        private final Map<ModuleRole, String> names = new EnumMap<>(ModuleRole.class);
        private final Set<Option> options = EnumSet.noneOf(Option.class);
        private List<LayerType> layerTypes = List.of();
        private List<Integer> layersWithoutRope = List.of();
        private @Nullable RopeSpec slidingRope;
        private Multipliers multipliers = Multipliers.NONE;
        private @Nullable QueryScale queryScale;
        private int convTaps;
        private @Nullable DeltaRule deltaRule;
        private int paddingRow = -1;
        private int fullHeadSize;
        private @Nullable SharedKeys sharedKeys;
        private @Nullable LayerInputs layerInputs;
        private double logitCap;

        private Builder() {}

        public Builder layerTypes(List<LayerType> layerTypes) {
            this.layerTypes = layerTypes;
            return this;
        }

        public Builder layersWithoutRope(List<Integer> layersWithoutRope) {
            this.layersWithoutRope = layersWithoutRope;
            return this;
        }

        public Builder slidingRope(@Nullable RopeSpec slidingRope) {
            this.slidingRope = slidingRope;
            return this;
        }

        public Builder name(ModuleRole role, String name) {
            names.put(role, name);
            return this;
        }

        public Builder without(ModuleRole role) {
            return name(role, "");
        }

        public Builder with(Option option) {
            return with(option, true);
        }

        public Builder with(Option option, boolean present) {
            if (present) {
                options.add(option);
            }
            return this;
        }

        public Builder multipliers(Multipliers multipliers) {
            this.multipliers = multipliers;
            return this;
        }

        public Builder queryScale(@Nullable QueryScale queryScale) {
            this.queryScale = queryScale;
            return this;
        }

        public Builder convTaps(int convTaps) {
            this.convTaps = convTaps;
            return this;
        }

        public Builder deltaRule(@Nullable DeltaRule deltaRule) {
            this.deltaRule = deltaRule;
            return this;
        }

        public Builder paddingRow(int paddingRow) {
            this.paddingRow = paddingRow;
            return this;
        }

        public Builder fullHeadSize(int fullHeadSize) {
            this.fullHeadSize = fullHeadSize;
            return this;
        }

        public Builder sharedKeys(@Nullable SharedKeys sharedKeys) {
            this.sharedKeys = sharedKeys;
            return this;
        }

        public Builder layerInputs(@Nullable LayerInputs layerInputs) {
            this.layerInputs = layerInputs;
            return this;
        }

        public Builder logitCap(double logitCap) {
            this.logitCap = logitCap;
            return this;
        }

        public BlockSpec build() {
            return new BlockSpec(
                    layerTypes,
                    layersWithoutRope,
                    slidingRope,
                    names,
                    List.copyOf(options),
                    multipliers,
                    queryScale,
                    convTaps,
                    deltaRule,
                    paddingRow,
                    fullHeadSize,
                    sharedKeys,
                    layerInputs,
                    logitCap);
        }
    }
}
