package org.steelworks.checkpoint.gguf;

import java.util.ArrayList;
import java.util.List;
import java.util.stream.IntStream;
import org.steelworks.checkpoint.format.FormatException;
import org.steelworks.core.family.GgufMapping;
import org.steelworks.core.family.GgufMapping.Feature;
import org.steelworks.core.family.ModelFamilies;
import org.steelworks.core.spec.AttentionSpec;
import org.steelworks.core.spec.BlockSpec;
import org.steelworks.core.spec.FeedForwardKind;
import org.steelworks.core.spec.FeedForwardSpec;
import org.steelworks.core.spec.LayerType;
import org.steelworks.core.spec.MlpKind;
import org.steelworks.core.spec.ModelSpec;
import org.steelworks.core.spec.RopeSpec;

/** Describes a model to the llama.cpp architecture that its family names. Pure. */
public final class GgufArchitecture {

    /** The epsilon with which transformers normalizes the queries and keys of the delta rule. */
    private static final double DELTA_RULE_EPSILON = 1e-6;

    private final ModelSpec spec;
    private final GgufMapping mapping;
    private final GgufRope rope;
    private final GgufLayers layers;

    private GgufArchitecture(ModelSpec spec, GgufMapping mapping) {
        this.spec = spec;
        this.mapping = mapping;
        this.rope = new GgufRope(spec, mapping);
        this.layers = new GgufLayers(spec, mapping);
    }

    /**
     * Chooses the architecture.
     *
     * @throws FormatException if llama.cpp would compute the model differently; the message names the setting
     */
    public static GgufArchitecture of(ModelSpec spec) {
        FeedForwardSpec feedForward = spec.feedForward();
        rejectIf(
                feedForward.kind() != FeedForwardKind.RAW,
                "FFN_type " + feedForward.kind().key() + ", a mixture of experts of Steel-LLM");
        rejectIf(
                feedForward.mlp() != MlpKind.RAW,
                "mlp_type " + feedForward.mlp().key());
        GgufArchitecture architecture =
                new GgufArchitecture(spec, ModelFamilies.of(spec).gguf(spec));
        architecture.check();
        return architecture;
    }

    private static void rejectIf(boolean unsupported, String feature) {
        if (unsupported) {
            throw new FormatException("the model cannot be exported as GGUF because llama.cpp does not support "
                    + feature + ": export it without --format gguf, and run it with steel serve or transformers");
        }
    }

    private void check() {
        mapping.unsupported().forEach(setting -> refuseIf(true, setting));
        BlockSpec blocks = spec.blocks();
        refuseIf(
                spec.attention().bias() == AttentionSpec.Bias.ALL && !mapping.has(Feature.ATTENTION_BIAS),
                "attention_bias");
        refuseIf(spec.feedForward().bias() && !mapping.has(Feature.MLP_BIAS), "mlp_bias");
        refuseIf(
                spec.hasCustomHeadDim() && !mapping.has(Feature.CUSTOM_HEAD_DIM),
                "a head_dim other than hidden_size / num_attention_heads");
        if (spec.hasLayer(LayerType.CONV)) {
            refuseIf(blocks.has(BlockSpec.Option.CONV_BIAS), "conv_bias");
            refuseIf(blocks.convTaps() == 1, "conv_L_cache 1");
        }
        if (spec.hasLayer(LayerType.LINEAR_ATTENTION)) {
            refuseIf(
                    blocks.deltaRule().keySize() != blocks.deltaRule().valueSize(),
                    "a linear_value_head_dim other than linear_key_head_dim");
            refuseIf(blocks.convTaps() == 1, "linear_conv_kernel_dim 1");
            // llama.cpp has one epsilon for both kinds of norms
            refuseIf((float) spec.rmsNormEps() != (float) DELTA_RULE_EPSILON, "an rms_norm_eps other than 1e-6");
        }
        rope.check(this::refuseIf);
    }

    private void refuseIf(boolean unsupported, String setting) {
        rejectIf(unsupported, spec.family() + " with " + setting);
    }

    /** Returns what the user must know about the file's context length and layers, one sentence each. */
    public List<String> notes() {
        List<String> notes = new ArrayList<>();
        if (contextLength() < spec.maxPositions()) {
            notes.add("the file's context length is the sliding_window of " + contextLength()
                    + " tokens, because llama.cpp does not apply the window");
        }
        if (spec.rope().scaling() == RopeSpec.Scaling.LONGROPE) {
            notes.add("keep llama.cpp's context within the original_max_position_embeddings of "
                    + spec.rope().originalPositions() + " tokens: with a longer one, it uses LongRoPE's long factors"
                    + " even for short texts");
        }
        layers.warning().ifPresent(notes::add);
        return notes;
    }

    ModelSpec spec() {
        return spec;
    }

    GgufMapping mapping() {
        return mapping;
    }

    GgufRope rope() {
        return rope;
    }

    String name() {
        return mapping.architecture();
    }

    private int contextLength() {
        boolean ignoresWindow = spec.hasLayer(LayerType.SLIDING_ATTENTION) && !mapping.has(Feature.WINDOWS);
        return ignoresWindow ? Math.min(spec.maxPositions(), spec.attention().window()) : spec.maxPositions();
    }

    void writeMetadata(GgufHeader header) {
        String name = name();
        AttentionSpec attention = spec.attentionOf(LayerType.FULL_ATTENTION);
        header.putUint32(name + ".vocab_size", spec.vocabSize());
        header.putUint32(name + ".block_count", spec.layers());
        header.putUint32(name + ".context_length", contextLength());
        header.putUint32(name + ".embedding_length", spec.hiddenSize());
        List<Integer> innerSizes =
                IntStream.range(0, spec.layers()).mapToObj(spec::innerSizeOf).toList();
        if (innerSizes.stream().distinct().count() == 1) {
            header.putUint32(name + ".feed_forward_length", innerSizes.get(0));
        } else {
            header.putIntegers(name + ".feed_forward_length", innerSizes);
        }
        header.putUint32(name + ".attention.head_count", attention.heads());
        if (spec.hasLayer(LayerType.CONV)) {
            // llama.cpp recognizes a convolution layer by its lack of heads
            header.putIntegers(
                    name + ".attention.head_count_kv",
                    layers.layersOf(LayerType.CONV).stream()
                            .map(convolution -> convolution ? 0 : attention.kvHeads())
                            .toList());
            header.putUint32(name + ".shortconv.l_cache", spec.blocks().convTaps());
        } else {
            header.putUint32(name + ".attention.head_count_kv", attention.kvHeads());
        }
        header.putUint32(name + ".attention.key_length", attention.headSize());
        header.putUint32(name + ".attention.value_length", attention.headSize());
        header.putFloat(name + ".attention.layer_norm_rms_epsilon", spec.rmsNormEps());
        rope.writeMetadata(header);
        layers.writeMetadata(header);
        if (mapping.has(Feature.MULTIPLIERS)) {
            BlockSpec.Multipliers multipliers = spec.blocks().multipliers();
            header.putFloat(name + ".attention.scale", spec.attentionScale());
            header.putFloat(name + ".embedding_scale", multipliers.embedding());
            header.putFloat(name + ".residual_scale", multipliers.residual());
            header.putFloat(name + ".logit_scale", multipliers.logitDivisor());
        }
        if (spec.hasLayer(LayerType.LINEAR_ATTENTION)) {
            writeDeltaRule(header);
        }
        if (mapping.has(Feature.LAYER_SIZES)) {
            writeLayerSizes(header);
        }
    }

    private void writeLayerSizes(GgufHeader header) {
        String name = name();
        BlockSpec.SharedKeys shared = spec.blocks().sharedKeys();
        BlockSpec.LayerInputs inputs = spec.blocks().layerInputs();
        int headSize = spec.attentionOf(LayerType.SLIDING_ATTENTION).headSize();
        header.putUint32(name + ".attention.key_length_swa", headSize);
        header.putUint32(name + ".attention.value_length_swa", headSize);
        header.putUint32(name + ".rope.dimension_count_swa", headSize);
        header.putUint32(name + ".attention.shared_kv_layers", shared == null ? 0 : shared.layers());
        header.putUint32(name + ".embedding_length_per_layer_input", inputs == null ? 0 : inputs.size());
        // Without this key, llama.cpp caps at 30.
        header.putFloat(name + ".final_logit_softcapping", spec.blocks().logitCap());
    }

    private void writeDeltaRule(GgufHeader header) {
        String name = name();
        BlockSpec.DeltaRule rule = spec.blocks().deltaRule();
        header.putUint32(name + ".ssm.conv_kernel", spec.blocks().convTaps());
        header.putUint32(name + ".ssm.state_size", rule.keySize());
        header.putUint32(name + ".ssm.group_count", rule.keyHeads());
        header.putUint32(name + ".ssm.time_step_rank", rule.valueHeads());
        header.putUint32(name + ".ssm.inner_size", Math.toIntExact(rule.valueWidth()));
    }
}
