package org.steelworks.core.family;

import java.util.ArrayList;
import java.util.EnumMap;
import java.util.EnumSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.steelworks.core.spec.LayerType;
import org.steelworks.core.spec.ModelSpec;
import org.steelworks.core.spec.ModuleRole;

/**
 * What a GGUF export must know about the llama.cpp architecture that computes a model. The export refuses a model that
 * needs a {@link Feature} which its architecture lacks. A family builds a new mapping for each model.
 */
public final class GgufMapping {

    /** What only some architectures have. */
    public enum Feature {
        /** RoPE rotates adjacent elements of a head. Transformers pairs the head's two halves instead. */
        ADJACENT_PAIRS,
        /** The attention's output projection may have a bias. */
        ATTENTION_BIAS,
        MLP_BIAS,
        /** The heads together may be wider or narrower than the residual stream. */
        CUSTOM_HEAD_DIM,
        /** The MLP's gate and up projections are one matrix. */
        FUSED_MLP,
        /** The file must have the head's matrix even if it equals the embedding. */
        SEPARATE_HEAD,
        /** The multipliers of the embedding, the blocks, the attention scores and the logits come from the file. */
        MULTIPLIERS,
        /** Layers may have a sliding window. Without this feature, the file's context ends at the window. */
        WINDOWS,
        /**
         * The file lists the layers with a window in any order, and gives them their own head size. It also states the
         * shared keys, the layers' inputs and the cap on logits.
         */
        LAYER_SIZES,
        /** Ollama splits text by the merges, even if the tokenizer is of SentencePiece's kind. */
        MERGES,
        /** Ollama writes the prompts with code of its own, and ignores a Modelfile's template. */
        OLLAMA_RENDERS,
        /** The file may have a divisor for each RoPE frequency, as Llama 3's and proportional scaling need. */
        ROPE_DIVISORS,
        /** The file must have those divisors even if all are 1. */
        REQUIRED_ROPE_DIVISORS,
        /** If some layers have a window, the others lack RoPE. The model's one RoPE applies, with its scaling. */
        ROPE_FOLLOWS_WINDOWS,
        PARTIAL_ROPE,
        LONGROPE,
        /** RoPE can be turned off for all layers together. */
        OPTIONAL_ROPE,
        /** The frequencies are shared out among the three axes of an image's positions. */
        ROPE_SECTIONS,
        /** The family's added tokens remove the whitespace next to them, so that is no reason to refuse a tokenizer. */
        STRIPPING_TOKENS,
        /** The llama.cpp against which exports are tested lacks the architecture. */
        RECENT,
        /** Ollama takes YaRN's attention factor from {@code mscale} and {@code mscale_all_dim}. */
        YARN_MSCALE
    }

    private final String architecture;
    private final Set<Feature> features = EnumSet.noneOf(Feature.class);
    private final Map<ModuleRole, String> names = new EnumMap<>(ModuleRole.class);
    private final List<String> unsupported = new ArrayList<>();
    private Set<String> printedTokens = Set.of();
    private int noRopeInterval;
    private int windowPeriod;
    private double queryFactor = 1;

    /** Takes the value of {@code general.architecture}. */
    GgufMapping(String architecture, Feature... features) {
        this.architecture = architecture;
        this.features.addAll(List.of(features));
    }

    /** The architecture {@code llama}, which also computes Mistral and Qwen2. */
    static GgufMapping llama() {
        return new GgufMapping(
                "llama",
                Feature.ADJACENT_PAIRS,
                Feature.ATTENTION_BIAS,
                Feature.MLP_BIAS,
                Feature.CUSTOM_HEAD_DIM,
                Feature.ROPE_DIVISORS);
    }

    /** An architecture that llama.cpp derives from {@link #llama}. */
    static GgufMapping likeLlama(String architecture, Feature... more) {
        GgufMapping mapping = new GgufMapping(architecture, more);
        mapping.features.addAll(llama().features);
        return mapping;
    }

    /** Replaces the usual name of a module. */
    GgufMapping name(ModuleRole role, String name) {
        names.put(role, name);
        return this;
    }

    /** Refuses the model if the condition holds. The text names the setting of {@code config.json}. */
    GgufMapping refuseIf(boolean condition, String setting) {
        if (condition) {
            unsupported.add(setting);
        }
        return this;
    }

    /** Refuses a model that lacks one of these layer types. */
    GgufMapping needsLayers(ModelSpec spec, LayerType... types) {
        for (LayerType type : types) {
            refuseIf(!spec.hasLayer(type), "layer_types without " + type.key());
        }
        return this;
    }

    /** Declares that the architecture leaves out RoPE in the last layer of each group of this size. */
    GgufMapping noRopeEvery(int layers) {
        noRopeInterval = layers;
        return this;
    }

    /** Declares that, by default, only the last layer of each group of this size has no window. */
    GgufMapping fullAttentionEvery(int layers) {
        windowPeriod = layers;
        return this;
    }

    /** Declares that the architecture divides attention scores by the root of this number. The model needs QK-norm. */
    GgufMapping fixedQueryScalar(ModelSpec spec, int scalar) {
        queryFactor = spec.attentionScale() * StrictMath.sqrt(scalar);
        return this;
    }

    /** Names the special tokens that llama.cpp must print, because its parser of answers looks for them. */
    GgufMapping printing(String... tokens) {
        printedTokens = Set.of(tokens);
        return this;
    }

    /** Whether llama.cpp must print a special token. */
    public boolean prints(String token) {
        return printedTokens.contains(token);
    }

    public String architecture() {
        return architecture;
    }

    public boolean has(Feature feature) {
        return features.contains(feature);
    }

    /** The settings of the model that its family has refused. */
    public List<String> unsupported() {
        return List.copyOf(unsupported);
    }

    /** Whether the architecture applies RoPE in an attention layer. */
    public boolean rotates(int layer) {
        return noRopeInterval == 0 || (layer + 1) % noRopeInterval != 0;
    }

    /** The default distance between the layers without a window, or 0 if the architecture has none. */
    public int windowPeriod() {
        return windowPeriod;
    }

    /** The factor for the gain of the query norm, which makes up for a fixed scale of the attention scores. */
    public double queryFactor() {
        return queryFactor;
    }

    /** The name of a module in a GGUF file, without the layer's prefix. */
    public String name(ModuleRole role) {
        return names.getOrDefault(role, usualName(role));
    }

    private static String usualName(ModuleRole role) {
        return switch (role) {
            case MIXER_PRE_NORM -> "attn_norm";
            case MIXER_POST_NORM -> "post_attention_norm";
            case MLP_PRE_NORM -> "ffn_norm";
            case MLP_POST_NORM -> "post_ffw_norm";
            case QUERY -> "attn_q";
            case KEY -> "attn_k";
            case VALUE -> "attn_v";
            case QUERY_KEY_VALUE, DELTA_QUERY_KEY_VALUE -> "attn_qkv";
            case HEAD_GATE, DELTA_GATE -> "attn_gate";
            case ATTENTION_OUT -> "attn_output";
            case QUERY_NORM -> "attn_q_norm";
            case KEY_NORM -> "attn_k_norm";
            case GATE -> "ffn_gate";
            case UP, GATE_UP -> "ffn_up";
            case DOWN -> "ffn_down";
            case CONV_IN -> "shortconv.in_proj";
            case CONV_TAPS -> "shortconv.conv";
            case CONV_OUT -> "shortconv.out_proj";
            case DELTA_STRENGTH -> "ssm_beta";
            case DELTA_STEP -> "ssm_alpha";
            case DELTA_TAPS -> "ssm_conv1d";
            case DELTA_LOG_RATE -> "ssm_a";
            case DELTA_STEP_BIAS -> "ssm_dt.bias";
            case DELTA_NORM -> "ssm_norm";
            case DELTA_OUT -> "ssm_out";
            case FINAL_NORM -> "output_norm";
            case LAYER_INPUT_GATE -> "inp_gate";
            case LAYER_INPUT_OUT -> "proj";
            case LAYER_INPUT_POST_NORM -> "post_norm";
            case LAYER_SCALAR -> "layer_output_scale";
        };
    }
}
