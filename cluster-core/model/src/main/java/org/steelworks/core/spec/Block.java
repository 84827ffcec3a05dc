package org.steelworks.core.spec;

import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.stream.Stream;
import org.steelworks.core.tensor.Shape;

/**
 * A part of a decoder layer: {@code h + multiplier * postNorm(output(core(inputs(preNorm(h)))))}. The first is the
 * mixer, whose core combines positions. The second is the MLP. {@link BlockSpec.LayerInputs} adds a third. All names
 * are those inside a layer.
 *
 * @param inputs the projections of the normalized input. The core gets their results side by side
 * @param carriedWidth the width of a tensor that comes from outside the block, and follows those results. It is the
 *     keys and values of an earlier layer, or the layer's own input. 0 if there is none
 * @param coreParameters the core's own parameters, which stay in fp32
 */
public record Block(
        Core core,
        Optional<Tensor> preNorm,
        List<Linear> inputs,
        long carriedWidth,
        List<Tensor> coreParameters,
        Linear output,
        Optional<Tensor> postNorm) {

    /** What a block computes between its projections. */
    public enum Core {
        /** The inputs are the gate and the values that it multiplies. */
        GATED_MLP,
        /** The inputs are queries, keys, values, and the gates of {@link ModuleRole#HEAD_GATE} if there are any. */
        ATTENTION,
        /** The inputs are b, c and x. The result is {@code c * convolution(b * x)}. */
        CONVOLUTION,
        /** The inputs are queries, keys, values, the output's gate, the strength of each write, and the step size. */
        DELTA_RULE
    }

    /** A linear module. */
    public record Linear(ModuleRole role, String name, long outFeatures, long inFeatures, boolean hasBias) {
        public long weights() {
            return outFeatures * inFeatures;
        }
    }

    /** A parameter that belongs to no linear module. Its name includes a suffix such as {@code .weight}. */
    public record Tensor(ModuleRole role, String name, Shape shape) {}

    /** The blocks of a layer. Steel-LLM's variants of the MLP are no block, so their layers have only the mixer. */
    public static List<Block> of(ModelSpec model, int layer) {
        List<Block> blocks = new ArrayList<>(List.of(mixer(model, layer)));
        if (model.feedForward().isSwiGlu()) {
            blocks.add(mlp(model, layer));
        }
        ofLayerInput(model, layer).ifPresent(blocks::add);
        return List.copyOf(blocks);
    }

    public static Block mixer(ModelSpec model, int layer) {
        Modules modules = new Modules(model, layer);
        return switch (model.layerType(layer)) {
            case FULL_ATTENTION, SLIDING_ATTENTION -> modules.attention();
            case LINEAR_ATTENTION -> modules.deltaRule();
            case CONV -> modules.convolution();
        };
    }

    public static Block mlp(ModelSpec model, int layer) {
        return new Modules(model, layer).mlp();
    }

    /** The block that gates the layer's own input, if the model has {@link BlockSpec.LayerInputs}. */
    public static Optional<Block> ofLayerInput(ModelSpec model, int layer) {
        return Optional.ofNullable(model.blocks().layerInputs())
                .map(inputs -> new Modules(model, layer).layerInput(inputs.size()));
    }

    /** The input projections, followed by the output projection. */
    public List<Linear> linears() {
        return Stream.concat(inputs.stream(), Stream.of(output)).toList();
    }

    /** The width of the core's input. */
    public long inputWidth() {
        return inputs.stream().mapToLong(Linear::outFeatures).sum() + carriedWidth;
    }

    /** Collects the modules of one block. */
    private static final class Modules {
        private final ModelSpec model;
        private final BlockSpec blocks;
        private final int layer;
        private final List<Linear> inputs = new ArrayList<>();
        private final List<Tensor> coreParameters = new ArrayList<>();

        private long carriedWidth;

        Modules(ModelSpec model, int layer) {
            this.layer = layer;
            this.model = model;
            this.blocks = model.blocks();
        }

        Block mlp() {
            FeedForwardSpec mlp = model.feedForward();
            int inner = model.innerSizeOf(layer);
            if (blocks.has(ModuleRole.GATE_UP)) {
                input(ModuleRole.GATE_UP, 2L * inner, mlp.bias());
            } else {
                input(ModuleRole.GATE, inner, mlp.bias());
                input(ModuleRole.UP, inner, mlp.bias());
            }
            return block(Core.GATED_MLP, ModuleRole.DOWN, inner, mlp.bias());
        }

        Block layerInput(int size) {
            input(ModuleRole.LAYER_INPUT_GATE, size, false);
            return new Block(
                    Core.GATED_MLP,
                    Optional.empty(),
                    List.copyOf(inputs),
                    size,
                    List.of(),
                    output(ModuleRole.LAYER_INPUT_OUT, size, false),
                    norm(ModuleRole.LAYER_INPUT_POST_NORM));
        }

        Block attention() {
            AttentionSpec attention = model.attentionOf(layer);
            boolean bias = attention.bias() != AttentionSpec.Bias.NONE;
            long queries = (blocks.has(BlockSpec.Option.GATED_QUERY) ? 2 : 1) * attention.queryWidth();
            if (model.readsKeys(layer)) {
                input(ModuleRole.QUERY, queries, bias);
                carriedWidth = 2 * attention.kvWidth();
            } else if (blocks.has(ModuleRole.QUERY_KEY_VALUE)) {
                input(ModuleRole.QUERY_KEY_VALUE, queries + 2 * attention.kvWidth(), bias);
            } else {
                input(ModuleRole.QUERY, queries, bias);
                input(ModuleRole.KEY, attention.kvWidth(), bias);
                input(ModuleRole.VALUE, attention.kvWidth(), bias);
            }
            if (blocks.has(ModuleRole.HEAD_GATE)) {
                input(ModuleRole.HEAD_GATE, attention.heads(), false);
            }
            if (attention.qkNorm()) {
                boolean wide = blocks.has(BlockSpec.Option.WIDE_QK_NORM);
                own(ModuleRole.QUERY_NORM, ".weight", wide ? attention.queryWidth() : attention.headSize());
                if (!model.readsKeys(layer)) {
                    own(ModuleRole.KEY_NORM, ".weight", wide ? attention.kvWidth() : attention.headSize());
                }
            }
            return block(
                    Core.ATTENTION,
                    ModuleRole.ATTENTION_OUT,
                    attention.queryWidth(),
                    attention.bias() == AttentionSpec.Bias.ALL);
        }

        Block convolution() {
            boolean bias = blocks.has(BlockSpec.Option.CONV_BIAS);
            input(ModuleRole.CONV_IN, 3L * model.hiddenSize(), bias);
            own(ModuleRole.CONV_TAPS, ".weight", model.hiddenSize(), 1, blocks.convTaps());
            if (bias) {
                own(ModuleRole.CONV_TAPS, ".bias", model.hiddenSize());
            }
            return block(Core.CONVOLUTION, ModuleRole.CONV_OUT, model.hiddenSize(), bias);
        }

        Block deltaRule() {
            BlockSpec.DeltaRule rule = Objects.requireNonNull(blocks.deltaRule(), "the sizes of linear attention");
            input(ModuleRole.DELTA_QUERY_KEY_VALUE, rule.channels(), false);
            input(ModuleRole.DELTA_GATE, rule.valueWidth(), false);
            input(ModuleRole.DELTA_STRENGTH, rule.valueHeads(), false);
            input(ModuleRole.DELTA_STEP, rule.valueHeads(), false);
            own(ModuleRole.DELTA_TAPS, ".weight", rule.channels(), 1, blocks.convTaps());
            own(ModuleRole.DELTA_LOG_RATE, "", rule.valueHeads());
            own(ModuleRole.DELTA_STEP_BIAS, "", rule.valueHeads());
            own(ModuleRole.DELTA_NORM, ".weight", rule.valueSize());
            return block(Core.DELTA_RULE, ModuleRole.DELTA_OUT, rule.valueWidth(), false);
        }

        private void input(ModuleRole role, long width, boolean bias) {
            inputs.add(new Linear(role, blocks.name(role), width, model.hiddenSize(), bias));
        }

        private void own(ModuleRole role, String suffix, long... shape) {
            coreParameters.add(new Tensor(role, blocks.name(role) + suffix, Shape.of(shape)));
        }

        private Block block(Core core, ModuleRole output, long coreWidth, boolean bias) {
            boolean mlp = core == Core.GATED_MLP;
            return new Block(
                    core,
                    norm(mlp ? ModuleRole.MLP_PRE_NORM : ModuleRole.MIXER_PRE_NORM),
                    List.copyOf(inputs),
                    carriedWidth,
                    List.copyOf(coreParameters),
                    output(output, coreWidth, bias),
                    norm(mlp ? ModuleRole.MLP_POST_NORM : ModuleRole.MIXER_POST_NORM));
        }

        private Linear output(ModuleRole role, long coreWidth, boolean bias) {
            return new Linear(role, blocks.name(role), model.hiddenSize(), coreWidth, bias);
        }

        private Optional<Tensor> norm(ModuleRole role) {
            return blocks.has(role)
                    ? Optional.of(new Tensor(role, blocks.name(role) + ".weight", Shape.of(model.hiddenSize())))
                    : Optional.empty();
        }
    }
}
