package org.steelworks.core.family;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.fasterxml.jackson.databind.node.ObjectNode;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.MethodSource;
import org.steelworks.core.model.ParameterTable;
import org.steelworks.core.recipe.ModelConfigReader;
import org.steelworks.core.spec.ModelSpec;
import org.steelworks.core.spec.SpecDigestTest;

class ModelFamiliesTest {
    private static ModelSpec read(String configEntries) {
        return ModelConfigReader.read("{" + configEntries.replace('\'', '"') + "}", "config.json");
    }

    /** The expected values are the defaults of the transformers config classes. */
    @ParameterizedTest
    @CsvSource({
        "llama,   32000,  11008, 32, 2048,   2048,  1,  2",
        "mistral, 32000,  14336, 8,  131072, 4096,  1,  2",
        "qwen2,   151936, 22016, 32, 32768,  32768, -1, -1",
        "qwen3,   151936, 22016, 32, 32768,  32768, -1, -1"
    })
    void shouldUseTransformersDefaultsForMissingKeys(
            String type,
            int vocabSize,
            int intermediateSize,
            int kvHeads,
            int maxPositionEmbeddings,
            int maxPositions,
            int bos,
            int eos) {
        ModelSpec spec = read("'model_type': '" + type + "'");

        assertThat(List.of(
                        spec.vocabSize(),
                        spec.feedForward().innerSize(),
                        spec.attention().kvHeads(),
                        spec.maxPositionEmbeddings(),
                        spec.maxPositions(),
                        spec.bosId(),
                        spec.eosId()))
                .containsExactly(vocabSize, intermediateSize, kvHeads, maxPositionEmbeddings, maxPositions, bos, eos);
    }

    @Test
    void shouldIgnoreIrrelevantConfigKeys() {
        ModelSpec spec = read(
                """
                'model_type': 'llama', 'architectures': ['LLaMAForCausalLM'], 'pretraining_tp': 2, 'is_llama_config': true,
                'rope_interleaved': false, 'transformers.js_config': {'kv_cache_dtype': {'fp16': 'float16'}}, 'dtype': 'bfloat16',
                'layer_types': ['full_attention'], 'eos_token_id': [2, 7], 'rope_scaling': null, 'head_dim': null
                """);

        assertThat(spec).isEqualTo(read("'model_type': 'llama'"));
    }

    static List<String> models() {
        return List.of(
                "'model_type': 'llama'",
                "'model_type': 'llama', 'bos_token_id': null, 'eos_token_id': null",
                "'model_type': 'llama', 'attention_bias': true",
                "'model_type': 'llama', 'mlp_bias': true",
                "'model_type': 'llama', 'head_dim': 64",
                "'model_type': 'llama', 'rope_scaling': {'type': 'linear', 'factor': 2}",
                "'model_type': 'llama', 'rope_scaling': {'type': 'linear', 'factor': 3}",
                "'model_type': 'llama', 'rope_parameters': {'rope_type': 'llama3', 'factor': 8, 'low_freq_factor': 1, 'high_freq_factor': 4}",
                "'model_type': 'mistral'",
                "'model_type': 'mistral', 'sliding_window': null",
                "'model_type': 'qwen2'",
                "'model_type': 'qwen2', 'head_dim': 64",
                "'model_type': 'qwen2', 'rope_scaling': {'type': 'yarn', 'factor': 4}",
                "'model_type': 'qwen2', 'rope_scaling': {'type': 'yarn', 'factor': 4, 'truncate': false}",
                "'model_type': 'qwen3'",
                "'model_type': 'qwen3', 'attention_bias': true, 'hidden_size': 1000");
    }

    @ParameterizedTest
    @MethodSource("models")
    void shouldRoundTripTheConfigThroughCheckpointsAndExports(String configEntries) {
        ModelSpec spec = read(configEntries);
        ObjectNode exported = ModelFamilies.of(spec).exportConfig(spec);

        assertThat(ModelFamilies.read(ModelConfigReader.write(spec))).isEqualTo(spec);
        assertThat(ModelFamilies.read(exported)).isEqualTo(spec);
        assertThat(configEntries)
                .startsWith("'model_type': '" + exported.get("model_type").asText() + "'");
    }

    @Test
    void shouldGiveEachModelItsOwnDigest() {
        assertThat(models().stream().map(configEntries -> SpecDigestTest.digestOf(read(configEntries))))
                .doesNotHaveDuplicates();
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            quoteCharacter = '`',
            value = {
                "'model_type': 'gemma2'|key model_type is \"gemma2\": the supported types are llama, mistral, qwen2, qwen3, steel",
                "'model_type': 'qwen3_moe'|key model_type is \"qwen3_moe\"",
                "'hidden_size': 64|key model_type is missing: the supported types are llama",
                "'model_type': 'llama', 'architectures': ['LlamaForSequenceClassification']|is LlamaForCausalLM",
                "'model_type': 'llama', 'hidden_act': 'gelu'|key hidden_act is \"gelu\": the supported activation is silu",
                "'model_type': 'llama', 'quantization_config': {'bits': 4}|key quantization_config",
                "'model_type': 'llama', 'partial_rotary_factor': 0.5|key partial_rotary_factor is 0.5",
                "'model_type': 'llama', 'rope_scaling': {'rope_type': 'longrope'}|default, linear, llama3, yarn",
                "'model_type': 'llama', 'head_dim': 7|must be even",
                "'model_type': 'mistral', 'sliding_window': 0|key sliding_window is 0",
                "'model_type': 'qwen3', 'use_sliding_window': true|key use_sliding_window is true"
            })
    void shouldReportUnsupportedConfigValues(String configEntries, String message) {
        assertThatThrownBy(() -> read(configEntries))
                .hasMessageStartingWith("config.json: ")
                .hasMessageContaining(message);
    }

    /** The shape and the published parameter count of Qwen2-7B. */
    @Test
    void shouldSplitALargeEmbeddingAndLmHeadAtRowBoundaries() {
        ParameterTable table = ParameterTable.of(
                read(
                        """
                'model_type': 'qwen2', 'vocab_size': 152064, 'hidden_size': 3584, 'intermediate_size': 18944,
                'num_hidden_layers': 28, 'num_attention_heads': 28, 'num_key_value_heads': 4
                """));

        assertThat(table.elements()).isEqualTo(7_615_616_512L);
        assertThat(table.vectors()).allMatch(vector -> vector.length() * Float.BYTES < Integer.MAX_VALUE);
        assertThat(table.pieces())
                .filteredOn(piece -> piece.first() > 0)
                .isNotEmpty()
                .allMatch(piece -> piece.first() % 3584 == 0);
    }
}
