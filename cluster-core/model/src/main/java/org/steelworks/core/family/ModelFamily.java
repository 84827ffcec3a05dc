package org.steelworks.core.family;

import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import java.util.List;
import java.util.Map;
import org.steelworks.core.spec.FeedForwardSpec;
import org.steelworks.core.spec.ModelSpec;

/**
 * Converts between {@code config.json} and {@link ModelSpec} for one Hugging Face {@code model_type}. Keys that affect
 * the computation are validated, absent keys take the transformers defaults, and other keys are ignored.
 * {@link ModelFamilies} lists the families.
 */
public abstract class ModelFamily {
    private final String modelType;
    private final String architecture;

    ModelFamily(String modelType, String architecture) {
        this.modelType = modelType;
        this.architecture = architecture;
    }

    /** The value of {@code model_type}. */
    public final String modelType() {
        return modelType;
    }

    /** Returns the transformers model class name, such as {@code LlamaForCausalLM}. */
    public final String architecture() {
        return architecture;
    }

    /** Whether exports of models trained from scratch declare the Apache-2.0 licence. */
    public boolean exportsLicence() {
        return false;
    }

    /** The other names that transformers gives some modules in its files. Each name has a dot on both sides. */
    public Map<String, String> storedModuleNames() {
        return Map.of();
    }

    /** Whether transformers saves and loads the text model alone with the tensor names that it has in a wrapper. */
    public boolean keepsWrappedNames() {
        return false;
    }

    /** Whether transformers needs the export's custom model code ({@code modeling_steel.py}) to load the model. */
    public boolean needsModellingFile() {
        return false;
    }

    /**
     * Parses a configuration. Throws an {@link IllegalArgumentException} naming the key if a setting is unsupported.
     */
    abstract ModelSpec read(ConfigKeys keys);

    /** Returns the configuration that checkpoints store. {@link ModelFamilies#read} restores {@code spec} from it. */
    public abstract ObjectNode write(ModelSpec spec);

    /**
     * Returns the spec obtained by reading back the {@link #exportConfig} of {@code spec}. Both compute the same function.
     */
    public ModelSpec exportedSpec(ModelSpec spec) {
        return spec;
    }

    /** Returns the {@code config.json} of an exported model that has no source, without the dtype. */
    public final ObjectNode exportConfig(ModelSpec spec) {
        ObjectNode config = JsonNodeFactory.instance.objectNode();
        writeClass(config);
        config.setAll(write(exportedSpec(spec)));
        config.put("attention_dropout", 0.0);
        addExportKeys(spec, config);
        completeExport(spec, config);
        config.put("use_cache", true);
        return config.has("pad_token_id") ? config : config.putNull("pad_token_id");
    }

    /** Writes the keys by which transformers finds the model's class. */
    final void writeClass(ObjectNode config) {
        config.put("model_type", modelType).putArray("architectures").add(architecture);
        if (needsModellingFile()) {
            config.putObject("auto_map")
                    .put("AutoConfig", "modeling_steel.SteelConfig")
                    .put("AutoModelForCausalLM", "modeling_steel.SteelForCausalLM");
        }
    }

    /** Describes llama.cpp's architecture for a model. By default there is none, and GGUF exports are refused. */
    public GgufMapping gguf(ModelSpec spec) {
        return new GgufMapping(modelType).refuseIf(true, "any settings");
    }

    /** Whether transformers adds {@code rope_scaling} to the RoPE of full attention, instead of replacing all of RoPE. */
    boolean addsRopeScalingToFullAttention() {
        return false;
    }

    /** Adds the keys that only other tools read, for a model that has no source. */
    void addExportKeys(ModelSpec spec, ObjectNode config) {}

    /** Adds what transformers or vLLM cannot load the model without, if an export's configuration lacks it. */
    void completeExport(ModelSpec spec, ObjectNode config) {}

    /**
     * The defaults of the transformers config class that differ between families.
     *
     * @param kvHeads the number of KV heads, or 0 to use the number of query heads
     * @param bosId the BOS token ID, or -1 for none
     * @param eosId the EOS token ID, or -1 for none
     */
    record Defaults(int vocabSize, int intermediateSize, int kvHeads, int maxPositions, int bosId, int eosId) {}

    /** Reads the keys that the families with Llama's layers share. */
    static ModelSpec.Builder readShared(ConfigKeys keys, Defaults defaults) {
        return readSizes(keys, defaults)
                .rope(RopeConfig.read(keys, keys.integer("max_position_embeddings", defaults.maxPositions)));
    }

    /** Reads the keys that all families share. */
    static ModelSpec.Builder readSizes(ConfigKeys keys, Defaults defaults) {
        if (!List.of("silu", "swish").contains(keys.text("hidden_act", "silu"))) {
            throw keys.invalid("hidden_act", "the supported activation is silu");
        }
        Unsupported.checkCommonKeys(keys);
        int heads = keys.integer("num_attention_heads", 32);
        int maxPositions = keys.integer("max_position_embeddings", defaults.maxPositions);
        int kvHeads = keys.integer("num_key_value_heads", defaults.kvHeads == 0 ? heads : defaults.kvHeads);
        ModelSpec.Builder model = ModelSpec.builder()
                .vocabSize(keys.integer("vocab_size", defaults.vocabSize))
                .hiddenSize(keys.integer("hidden_size", 4096))
                .layers(keys.integer("num_hidden_layers", 32))
                .heads(heads, keys.isNull("num_key_value_heads") ? heads : kvHeads)
                .maxPositions(maxPositions)
                .initializerRange(keys.number("initializer_range", 0.02))
                .rmsNormEps(keys.number("rms_norm_eps", 1e-6))
                .tied(keys.bool("tie_word_embeddings", false))
                .feedForward(FeedForwardSpec.swiGlu(keys.integer("intermediate_size", defaults.intermediateSize)))
                .tokenIds(keys.tokenId("bos_token_id", defaults.bosId), keys.tokenId("eos_token_id", defaults.eosId));
        return keys.has("head_dim") ? model.headSize(keys.integer("head_dim", 0)) : model;
    }

    /** Writes {@code model_type} and every key that {@link #readShared} reads, so that no default applies. */
    final ObjectNode writeShared(ModelSpec spec) {
        ObjectNode config = writeSizes(spec);
        RopeConfig.write(spec.rope(), config);
        return config;
    }

    /** Writes {@code model_type} and every key that {@link #readSizes} reads. */
    final ObjectNode writeSizes(ModelSpec spec) {
        ObjectNode config = JsonNodeFactory.instance.objectNode();
        config.put("model_type", modelType)
                .put("vocab_size", spec.vocabSize())
                .put("hidden_size", spec.hiddenSize())
                .put("intermediate_size", spec.feedForward().innerSize())
                .put("num_hidden_layers", spec.layers())
                .put("num_attention_heads", spec.attention().heads())
                .put("num_key_value_heads", spec.attention().kvHeads())
                .put("head_dim", spec.attention().headSize())
                .put("hidden_act", "silu")
                .put("max_position_embeddings", spec.maxPositionEmbeddings())
                .put("initializer_range", spec.initializerRange())
                .put("rms_norm_eps", spec.rmsNormEps())
                .put("tie_word_embeddings", spec.tied())
                .put("bos_token_id", spec.bosId() < 0 ? null : Integer.valueOf(spec.bosId()))
                .put("eos_token_id", spec.eosId() < 0 ? null : Integer.valueOf(spec.eosId()));
        return config;
    }
}
