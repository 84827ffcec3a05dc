package org.steelworks.core.family;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import org.steelworks.core.spec.Keyed;
import org.steelworks.core.spec.ModelSpec;

/**
 * A multimodal model whose {@code text_config} describes a supported text model. Only that text model is computed. The
 * key of a constant is its {@code model_type}.
 */
public enum WrapperFamily implements Keyed {
    QWEN3_5("Qwen3_5ForConditionalGeneration", "qwen3_5_text"),
    GEMMA3("Gemma3ForConditionalGeneration", "gemma3_text"),
    GEMMA4("Gemma4ForConditionalGeneration", "gemma4_text"),
    MISTRAL3("Mistral3ForConditionalGeneration", "mistral ministral3");

    /** The key of the text model's configuration. */
    public static final String TEXT = "text_config";

    private static final String TYPE = "model_type";
    private static final String TIED = "tie_word_embeddings";

    private final String architecture;
    private final String textTypes;

    /** @param textTypes the types of the text model, separated by spaces. The first is the default */
    WrapperFamily(String architecture, String textTypes) {
        this.architecture = architecture;
        this.textTypes = textTypes;
    }

    /** Returns the wrapper that a {@code config.json} describes, or empty for any other model. */
    public static Optional<WrapperFamily> of(JsonNode config) {
        return Keyed.find(WrapperFamily.class, config.path(TYPE).asText());
    }

    /** Whether some wrapper can hold a model of this family. */
    public static boolean canHold(ModelSpec spec) {
        return Arrays.stream(values()).anyMatch(wrapper -> wrapper.textTypes().contains(spec.family()));
    }

    private List<String> textTypes() {
        return List.of(textTypes.split(" "));
    }

    /** Returns the configuration of the text model, completed by the keys that the wrapper decides. */
    ObjectNode textConfig(ConfigKeys keys) {
        Unsupported.checkCommonKeys(keys);
        String given = keys.get("architectures").path(0).asText(architecture);
        if (!given.equals(architecture)) {
            throw keys.invalid("architectures", "the supported class of model_type " + key() + " is " + architecture);
        }
        if (!keys.require(TEXT, "it describes the text model").get(TEXT).isObject()) {
            throw keys.invalid(TEXT, "an object is expected");
        }
        ConfigKeys nested = keys.nested(TEXT);
        // transformers reads the type only where it has a choice.
        String type = textTypes().size() == 1
                ? textTypes
                : nested.text(TYPE, textTypes().get(0));
        if (!textTypes().contains(type)) {
            throw nested.invalid(TYPE, "the supported types are " + String.join(", ", textTypes()));
        }
        ObjectNode text = nested.copy().put(TYPE, type);
        text.remove("architectures");
        if (keys.has(TIED)) {
            text.put(TIED, keys.bool(TIED, false));
        }
        for (String id : List.of("bos_token_id", "eos_token_id")) {
            if (!text.has(id) && keys.has(id)) {
                text.set(id, keys.get(id));
            }
        }
        return text;
    }
}
