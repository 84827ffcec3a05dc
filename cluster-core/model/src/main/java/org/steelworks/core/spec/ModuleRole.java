package org.steelworks.core.spec;

/**
 * What a module of transformers does in a model, with its usual name inside a decoder layer. A family gives other names
 * in {@link BlockSpec#names}. A role with an empty name is absent, so the names also decide the structure.
 */
public enum ModuleRole implements Keyed {
    MIXER_PRE_NORM("input_layernorm"),
    MIXER_POST_NORM(""),
    MLP_PRE_NORM("post_attention_layernorm"),
    MLP_POST_NORM(""),

    QUERY("self_attn.q_proj"),
    KEY("self_attn.k_proj"),
    VALUE("self_attn.v_proj"),
    /** One matrix that replaces the three above. */
    QUERY_KEY_VALUE(""),
    /** One sigmoid gate for each head of the attention's output. */
    HEAD_GATE(""),
    ATTENTION_OUT("self_attn.o_proj"),
    QUERY_NORM("self_attn.q_norm"),
    KEY_NORM("self_attn.k_norm"),

    GATE("mlp.gate_proj"),
    UP("mlp.up_proj"),
    /** One matrix that replaces the two above. */
    GATE_UP(""),
    DOWN("mlp.down_proj"),

    CONV_IN("conv.in_proj"),
    CONV_TAPS("conv.conv"),
    CONV_OUT("conv.out_proj"),

    DELTA_QUERY_KEY_VALUE("linear_attn.in_proj_qkv"),
    DELTA_GATE("linear_attn.in_proj_z"),
    DELTA_STRENGTH("linear_attn.in_proj_b"),
    DELTA_STEP("linear_attn.in_proj_a"),
    DELTA_TAPS("linear_attn.conv1d"),
    /** A bare parameter, like the next one. Its name has no suffix {@code .weight}. */
    DELTA_LOG_RATE("linear_attn.A_log"),
    DELTA_STEP_BIAS("linear_attn.dt_bias"),
    DELTA_NORM("linear_attn.norm"),
    DELTA_OUT("linear_attn.out_proj"),

    /** The norm before the head. It is outside the layers, so its name is complete. */
    FINAL_NORM("model.norm"),

    /** The modules of the block of {@link BlockSpec.LayerInputs}. */
    LAYER_INPUT_GATE("per_layer_input_gate"),
    LAYER_INPUT_OUT("per_layer_projection"),
    LAYER_INPUT_POST_NORM("post_per_layer_input_norm"),
    /** One number that multiplies the layer's output, and is never trained. Its name has no suffix. */
    LAYER_SCALAR("");

    private final String usualName;

    ModuleRole(String usualName) {
        this.usualName = usualName;
    }

    String usualName() {
        return usualName;
    }
}
