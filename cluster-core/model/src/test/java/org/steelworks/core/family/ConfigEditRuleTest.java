package org.steelworks.core.family;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.node.ObjectNode;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.steelworks.core.digest.CanonicalJson;
import org.steelworks.core.spec.ModelSpec;

class ConfigEditRuleTest {
    private static ObjectNode json(String keys) {
        return (ObjectNode) CanonicalJson.read(("{" + keys + "}").replace('\'', '"'), "config.json");
    }

    /** Edits a source so that it describes the model that has these keys changed. */
    private static ObjectNode edit(String source, String changes, Integer... kept) {
        ModelSpec spec = ModelFamilies.read(json(source).setAll(json(changes)));
        ObjectNode edited = ConfigEditRule.apply(json(source), spec, List.of(kept));
        assertThat(ModelFamilies.read(edited)).isEqualTo(ModelFamilies.of(spec).exportedSpec(spec));
        return edited;
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "llama",
                "mistral",
                "qwen2",
                "qwen3",
                "qwen3_5_text",
                "gemma3_text",
                "olmo2",
                "olmo3",
                "exaone4",
                "phi3",
                "ministral3",
                "granite",
                "smollm3",
                "lfm3"
            })
    void anUnchangedModelKeepsItsKeysAndGetsNoOthers(String type) {
        String source = "'model_type': '" + type + "', 'eos_token_id': [1, 7], 'pad_token_id': 3, 'use_cache': false,"
                + " 'ignored': {'a': [1]}";

        assertThat(edit(source, "").<ObjectNode>without("architectures")).isEqualTo(json(source));
    }

    @Test
    void keysAboutTheSourcesOtherFilesAreRemoved() {
        ObjectNode edited = edit(
                "'model_type': 'llama', 'auto_map': {'AutoModel': 'a.B'}, 'quantization_config': null,"
                        + " 'transformers_weights': 'x.safetensors', '_name_or_path': '/home/a'",
                "");

        assertThat(edited).isEqualTo(json("'model_type': 'llama', 'architectures': ['LlamaForCausalLM']"));
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            quoteCharacter = '"',
            value = {
                "qwen3|'layer_types': ['a', 'b', 'c', 'd']||'layer_types': ['a', 'c', 'd']",
                "qwen2|'max_window_layers': 4||'max_window_layers': 3",
                "llama|'widths': [5, 6, 7, 8], 'eos_token_id': [1, 2, 3, 4]||'widths': [5, 7, 8], 'eos_token_id': [1, 2, 3, 4]",
                "lfm2|'full_attn_idxs': [1, 3]|'full_attn_idxs': [2]|'full_attn_idxs': [2]",
                "smollm3|'no_rope_layer_interval': 2|'no_rope_layers': [1, 1, 0]|'no_rope_layers': [1, 1, 0]",
                "gemma3_text|'sliding_window_pattern': 1||'sliding_window_pattern': 1",
                "gemma3_text|'sliding_window_pattern': 4|'sliding_window_pattern': 3|'layer_types': ['sliding_attention', 'sliding_attention', 'full_attention']"
            })
    void keysAboutLayersFollowTheRemainingLayers(String type, String keys, String changes, String expected) {
        ObjectNode edited = edit(
                "'model_type': '" + type + "', 'num_hidden_layers': 4, " + keys,
                "'num_hidden_layers': 3" + (changes == null ? "" : ", " + changes),
                0,
                2,
                3);

        assertThat(edited.properties()).containsAll(json(expected).properties());
        assertThat(json(keys).fieldNames())
                .toIterable()
                .filteredOn(key -> !json(expected).has(key))
                .noneMatch(edited::has);
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            quoteCharacter = '"',
            value = {"'sliding_window_pattern': 'LG'|sliding_attention", "'sliding_window': null|full_attention"})
    void anExaoneModelListsTheLayersThatTransformersCannotDerive(String keys, String first) {
        String source = "'model_type': 'exaone4', 'num_hidden_layers': 2, " + keys;

        assertThat(List.of(edit(source, ""), edit(source, "", 0, 1)))
                .allSatisfy(edited ->
                        assertThat(edited.path("layer_types")).hasToString("[\"" + first + "\",\"full_attention\"]"));
    }

    @Test
    void aLongerContextKeepsTheOriginalLengthOfYarn() {
        ObjectNode edited = edit(
                "'model_type': 'llama', 'max_position_embeddings': 64, 'eos_token_id': [1, 7],"
                        + " 'rope_scaling': {'rope_type': 'yarn', 'factor': 2}",
                "'max_position_embeddings': 128,"
                        + " 'rope_scaling': {'rope_type': 'yarn', 'factor': 2, 'original_max_position_embeddings': 64}");

        assertThat(edited.at("/rope_scaling/original_max_position_embeddings").asInt())
                .isEqualTo(64);
        assertThat(edited.path("eos_token_id")).hasToString("[1,7]");
    }

    @Test
    void transformers4FindsTheRopeThatVersion5Saved() {
        ObjectNode edited = edit(
                "'model_type': 'llama', 'rope_parameters': {'rope_type': 'linear', 'factor': 2, 'rope_theta': 500}",
                "");

        assertThat(edited.path("rope_theta").asDouble()).isEqualTo(500);
        assertThat(edited.at("/rope_scaling/factor").asDouble()).isEqualTo(2);
        assertThat(edited.has("rope_parameters")).isTrue();
    }

    @Test
    void anLfm2ModelHasTheKeysOfVllmWithOrWithoutASource() {
        String source = "'model_type': 'lfm2', 'hidden_size': 64";
        ModelSpec spec = ModelFamilies.read(json(source));

        assertThat(List.of(edit(source, ""), ModelFamilies.of(spec).exportConfig(spec)))
                .allSatisfy(config -> assertThat(config.properties())
                        .containsAll(json("'block_dim': 64, 'conv_dim': 64").properties()));
    }

    @Test
    void aSteelLlmSourceNamesTheExportsCode() {
        ObjectNode edited = edit(
                "'model_type': 'qwen2', 'FFN_type': 'softmoe_v3', 'mlp_type': 'senet', 'mlp_div_ratio': 4,"
                        + " 'n_experts': 2, 'auto_map': {'AutoModel': 'modeling_steel_llm.SteelModel'}",
                "");

        assertThat(edited.path("model_type").asText()).isEqualTo("steel");
        assertThat(edited.path("auto_map")).allMatch(name -> name.asText().startsWith("modeling_steel."));
    }
}
