package org.steelworks.core.family;

import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import org.steelworks.core.spec.FeedForwardSpec;
import org.steelworks.core.spec.ModelSpec;
import org.steelworks.core.spec.RopeSpec;

/**
 * Qwen1.5, Qwen2 and Qwen2.5. The query, key and value projections have a bias.
 *
 * <p>Stored manifests and evaluation journals depend on the keys that {@link #write} emits and on their order.
 */
class Qwen2Family extends ModelFamily {
    private static final Defaults DEFAULTS = new Defaults(151_936, 22_016, 0, 32_768, -1, -1);

    Qwen2Family() {
        this(ModelSpec.QWEN2, "Qwen2ForCausalLM");
    }

    Qwen2Family(String modelType, String architecture) {
        super(modelType, architecture);
    }

    @Override
    ModelSpec read(ConfigKeys keys) {
        rejectSlidingWindow(keys);
        return readShared(keys, DEFAULTS).build();
    }

    /** Rejects {@code use_sliding_window=true}. Qwen ignores {@code sliding_window} unless that flag is set. */
    static void rejectSlidingWindow(ConfigKeys keys) {
        if (keys.bool("use_sliding_window", false)) {
            throw keys.invalid(
                    "use_sliding_window", "only attention over the whole sequence is supported, set it to false");
        }
    }

    @Override
    public boolean exportsLicence() {
        return true;
    }

    @Override
    public ObjectNode write(ModelSpec spec) {
        FeedForwardSpec feedForward = spec.feedForward();
        ObjectNode config = JsonNodeFactory.instance.objectNode();
        config.put("vocab_size", spec.vocabSize())
                .put("hidden_size", spec.hiddenSize())
                .put("intermediate_size", feedForward.intermediateSize())
                .put("mlp_div_ratio", feedForward.divRatio())
                .put("num_hidden_layers", spec.layers())
                .put("num_attention_heads", spec.attention().heads())
                .put("num_key_value_heads", spec.attention().kvHeads())
                .put("hidden_act", "silu")
                .put("max_position_embeddings", spec.maxPositionEmbeddings())
                .put("initializer_range", spec.initializerRange())
                .put("rms_norm_eps", spec.rmsNormEps());
        RopeConfig.write(spec.rope(), config);
        config.put("tie_word_embeddings", spec.tied())
                .put("FFN_type", feedForward.kind().key())
                .put("mlp_type", feedForward.mlp().key())
                .put("n_experts", feedForward.experts())
                .put("slots_per_expert", feedForward.slotsPerExpert());
        if (spec.hasCustomHeadDim()) {
            config.put("head_dim", spec.attention().headSize());
        }
        if (spec.bosId() >= 0) {
            config.put("bos_token_id", spec.bosId());
        }
        if (spec.eosId() >= 0) {
            config.put("eos_token_id", spec.eosId());
        }
        return config;
    }

    /**
     * Divides {@code intermediate_size} by {@code mlp_div_ratio}, because transformers uses it directly as the MLP
     * width.
     */
    @Override
    public ModelSpec exportedSpec(ModelSpec spec) {
        return spec.toBuilder()
                .feedForward(FeedForwardSpec.swiGlu(spec.feedForward().innerSize()))
                .build();
    }

    @Override
    void addExportKeys(ModelSpec spec, ObjectNode config) {
        disableSlidingWindow(spec, config);
    }

    static void disableSlidingWindow(ModelSpec spec, ObjectNode config) {
        config.put("use_sliding_window", false).putNull("sliding_window").put("max_window_layers", spec.layers());
    }

    @Override
    public GgufMapping gguf(ModelSpec spec) {
        // llama.cpp's qwen2 supports neither head_dim nor Llama 3's scaling. Its llama supports both, and the biases.
        return spec.hasCustomHeadDim() || spec.rope().scaling() == RopeSpec.Scaling.LLAMA3
                ? GgufMapping.llama()
                : new GgufMapping("qwen2");
    }
}
