package org.steelworks.ops.cli.model;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import org.steelworks.ops.cli.Steel;

/** Exports models as GGUF, serves them with llama.cpp, and checks them. The short form is {@code CheckCommandTest}. */
@Tag("long")
@Timeout(600)
class LlamaCppSystemTest {
    private static final String GEMMA3 =
            """
            "model_type": "gemma3_text", "num_hidden_layers": 12, "head_dim": 32, "query_pre_attn_scalar": 32,
            "sliding_window": 8, "tie_word_embeddings": true""";

    /** The pinned llama.cpp lacks LFM3, and Steel-LLM's variants have no GGUF form. */
    static Stream<String> families() {
        return Stream.of(
                        PrintableModel.LLAMA,
                        "'model_type': 'mistral', 'sliding_window': null",
                        "'model_type': 'qwen2'",
                        "'model_type': 'qwen3', 'head_dim': 32",
                        "'model_type': 'qwen3_5_text', 'num_hidden_layers': 4, 'head_dim': 32, 'linear_num_key_heads': 2,"
                                + " 'linear_num_value_heads': 4, 'linear_key_head_dim': 16, 'linear_value_head_dim': 16",
                        GEMMA3,
                        "'model_type': 'olmo2'",
                        "'model_type': 'olmo3', 'num_hidden_layers': 4, 'sliding_window': 8",
                        "'model_type': 'phi3'",
                        "'model_type': 'phi3', 'partial_rotary_factor': 0.75, 'tie_word_embeddings': true",
                        "'model_type': 'ministral3', 'head_dim': 32, 'rope_parameters': {'rope_type': 'yarn', 'factor': 64.0,"
                                + " 'original_max_position_embeddings': 16, 'rope_theta': 500.0, 'llama_4_scaling_beta': 0.1,"
                                + " 'mscale': 1.0, 'mscale_all_dim': 1.0}",
                        "'model_type': 'granite', 'embedding_multiplier': 3.0, 'residual_multiplier': 0.4, 'attention_multiplier': 0.1, 'logits_scaling': 2.5",
                        "'model_type': 'granitemoehybrid', 'layer_types': ['attention', 'attention'], 'num_local_experts': 0,"
                                + " 'shared_intermediate_size': 96, 'position_embedding_type': 'rope', 'attention_multiplier': 0.1",
                        "'model_type': 'smollm3', 'num_hidden_layers': 4",
                        "'model_type': 'lfm2', 'layer_types': ['conv', 'full_attention'], 'norm_eps': 1e-6, 'block_multiple_of': 32")
                .map(keys -> keys.replace('\'', '"'));
    }

    @TempDir
    private Path folder;

    private Path export(Path model, Object... options) throws IOException {
        Path file = Files.createTempDirectory(folder, "gguf").resolve("model.gguf");
        Steel.ok(Stream.concat(Stream.of("export", model, "--format=gguf", "--out", file), Stream.of(options))
                .toArray());
        return file;
    }

    private static JsonNode check(Path model, Path file, String... serverOptions) throws IOException {
        try (LlamaServer server = LlamaServer.start(file, serverOptions)) {
            return CheckCommandTest.check(model, server.url());
        }
    }

    @ParameterizedTest
    @MethodSource("families")
    void shouldPassEveryFamily(String keys) throws IOException {
        Path model = PrintableModel.write(folder.resolve("model"), keys, 1);

        JsonNode report = check(model, export(model));

        assertThat(report.path("causes")).as(report.toString()).isEmpty();
        assertThat(report.path("requests"))
                .allSatisfy(request -> assertThat(request.path("tokens").asInt())
                        .as(request.toString())
                        .isPositive());
    }

    @Test
    void shouldAcceptQuantizationAndNameOtherWeightsTemplatesAndPenalties() throws IOException {
        Path model = PrintableModel.write(folder.resolve("model"), PrintableModel.LLAMA, 1);
        Path other = PrintableModel.write(folder.resolve("other"), PrintableModel.LLAMA, 2);
        Path file = export(model, "--dtype=q8_0");

        JsonNode quantized = check(model, file);

        assertThat(quantized.path("causes")).as(quantized.toString()).isEmpty();
        assertThat(quantized.path("bits_per_weight").asDouble()).isBetween(8.5, 9.0);
        assertCause(check(other, file), "weights");
        assertCause(
                check(model, file, "--chat-template", PrintableModel.CHAT_ML.replace("assistant", "companion")),
                "template");
        assertCause(check(model, file, "--repeat-penalty", "1.3"), "sampling");
        assertCause(check(model, file, "--override-kv", "tokenizer.ggml.add_bos_token=bool:true"), "bos");
    }

    /** This llama.cpp gives full attention to every sixth layer, whatever the file says. */
    @Test
    void shouldFailAPrunedModelWhoseLayersLlamaCppMistakes() throws IOException {
        Path model = PrintableModel.write(folder.resolve("model"), GEMMA3, 1);
        Path pruned = folder.resolve("pruned");
        Steel.ok("export", model, "--layers=0-2,5-11", "--out", pruned);

        assertCause(check(pruned, export(pruned)), "weights");
    }

    private static void assertCause(JsonNode report, String cause) {
        assertThat(report.path("causes").findValuesAsText("cause"))
                .as(report.toString())
                .containsExactly(cause);
    }
}
