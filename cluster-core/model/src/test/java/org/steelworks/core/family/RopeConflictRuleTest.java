package org.steelworks.core.family;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.node.ObjectNode;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.steelworks.core.digest.CanonicalJson;
import org.steelworks.core.spec.ModelSpec;
import org.steelworks.core.spec.RopeSpec;

/** Each verdict follows from the {@code rope_parameters} that transformers 5.27.1 derives from the keys. */
class RopeConflictRuleTest {
    private static final String SAVED = "{'rope_type': 'default', 'rope_theta': 3e5}";
    private static final String BY_TYPE = "{'full_attention': " + SAVED + ", 'sliding_attention': " + SAVED + "}";
    private static final String LINEAR = "{'rope_type': 'linear', 'factor': 8}";
    private static final String COMPLETE = "{'rope_type': 'linear', 'factor': 8, 'rope_theta': 3e5}";
    private static final String LINEAR_BY_TYPE = "{'full_attention': " + LINEAR + ", 'sliding_attention': {}}";

    private static ObjectNode json(String text) {
        return (ObjectNode) CanonicalJson.read(text.replace('\'', '"'), "config.json");
    }

    /** @param type a model type, or a wrapper and its text model with a slash between them */
    private static ObjectNode config(String type, String parameters, String scaling, String theta) {
        String[] types = type.split("/");
        ObjectNode text = json("{'model_type': '%s', 'num_hidden_layers': 6, 'rope_parameters': %s, 'rope_scaling': %s}"
                .formatted(types[types.length - 1], parameters, scaling));
        if (theta != null) {
            text.put("rope_theta", Double.parseDouble(theta));
        }
        return types.length == 1 ? text : json("{}").put("model_type", types[0]).set(WrapperFamily.TEXT, text);
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            quoteCharacter = '"',
            value = {
                "llama|" + SAVED + "|" + LINEAR + "|",
                "qwen2|" + SAVED + "|{'type': 'linear', 'factor': 8}|",
                "qwen3|" + SAVED + "|" + LINEAR + "|7e4",
                "qwen3|" + BY_TYPE + "|" + LINEAR + "|",
                "mistral3/mistral|" + SAVED + "|" + LINEAR + "|",
                "smollm3|" + SAVED + "|" + LINEAR + "|",
                "olmo2|" + SAVED + "|" + LINEAR + "|",
                "lfm2|" + SAVED + "|" + LINEAR + "|",
                "granite|" + COMPLETE + "|{'factor': 8}|3e5",
                "qwen3_5/qwen3_5_text|{'rope_theta': 3e5, 'partial_rotary_factor': 1}|" + LINEAR + "|",
                "qwen3_5_text|{'partial_rotary_factor': 1}|" + LINEAR + "|3e5",
                "lfm3|" + BY_TYPE + "|" + LINEAR_BY_TYPE + "|",
                "gemma3/gemma3_text|" + BY_TYPE + "|{'type': 'linear', 'factor': 8}|",
                "gemma3_text|" + SAVED + "|" + LINEAR + "|",
                "olmo3|" + BY_TYPE + "|" + LINEAR_BY_TYPE + "|"
            })
    void shouldNameAnEditThatKeepsTheSavedBaseAndTheAddedScaling(
            String type, String parameters, String scaling, String theta) {
        String conflict = ModelFamilies.ropeConflict(config(type, parameters, scaling, theta))
                .orElseThrow();

        String prefix = type.contains("/") ? "text_config." : "";
        String edit = "Remove " + prefix + "rope_scaling, and set " + prefix + "rope_parameters to ";
        assertThat(conflict).contains(edit);
        String edited = conflict.substring(conflict.indexOf(edit) + edit.length());
        assertThat(ModelFamilies.read(config(type, edited, "null", theta)).rope())
                .isEqualTo(RopeSpec.linear(3e5, 8));
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            quoteCharacter = '"',
            value = {
                "llama|" + SAVED + "|null|",
                "llama|" + SAVED + "|{}|7e4",
                "llama|null|" + LINEAR + "|3e5",
                "llama|" + COMPLETE + "|" + COMPLETE + "|",
                "llama|{'rope_type': 'default', 'rope_theta': 1e4}|" + LINEAR + "|",
                "qwen3|" + SAVED + "|" + COMPLETE + "|7e4",
                "qwen3|" + SAVED + "|" + LINEAR + "|3e5",
                "qwen2|{'rope_type': 'yarn', 'factor': 2, 'beta_fast': 9}|" + COMPLETE + "|",
                "qwen3_5/qwen3_5_text|{'mrope_section': [11, 11, 10]}|" + COMPLETE + "|",
                "smollm3|{'rope_theta': 2e6}|" + LINEAR + "|",
                "lfm3|" + BY_TYPE + "|" + BY_TYPE + "|",
                "gemma3/gemma3_text|" + BY_TYPE + "|" + LINEAR + "|",
                "gemma3_text|" + BY_TYPE + "|" + BY_TYPE + "|",
                "olmo3|" + BY_TYPE + "|" + LINEAR + "|7e4"
            })
    void shouldAcceptKeysThatLoseNothingAndTheirExport(String type, String parameters, String scaling, String theta) {
        ObjectNode config = config(type, parameters, scaling, theta);
        ModelSpec model = ModelFamilies.read(config);

        assertThat(ModelFamilies.ropeConflict(config)).isEmpty();
        assertThat(ModelFamilies.ropeConflict(ModelFamilies.of(model).exportConfig(model)))
                .isEmpty();
    }
}
