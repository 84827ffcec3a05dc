package org.steelworks.ops.cli.model;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.steelworks.checkpoint.gguf.GgufContents;
import org.steelworks.ops.cli.Steel;

/** Compares {@code q4_k_m} exports with the files of {@code llama-quantize}. The short form is {@code QuantizationTest}. */
@Tag("long")
@Timeout(600)
class LlamaQuantizeSystemTest {

    private static final int F16 = 1;
    private static final int BF16 = 30;
    /** Where llama-quantize falls back to f16 for these matrices, the export writes bf16, which cannot overflow. */
    private static final String UNBOUNDED_INPUT = ".*\\.(ffn_down|shortconv\\.out_proj|ssm_out|proj)\\.weight";

    @TempDir
    private Path folder;

    /** The test changes the number of layers, and EXAONE 4 with a window must have 64. */
    static Stream<String> families() {
        return LlamaCppSystemTest.families().filter(keys -> !keys.contains("\"exaone4\", \"num_hidden_layers\": 64"));
    }

    @ParameterizedTest
    @MethodSource("families")
    void shouldWriteTheTensorsOfLlamaQuantizeForEveryFamily(String keys) throws Exception {
        assertSameTensors(resized(keys, 256, 256, 7, false));
        assertSameTensors(resized(keys, 64, 40, 17, true));
        // llama.cpp infers a model's size from its layers
        assertSameTensors(resized(keys, 64, 32, 80, true));
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "'model_type': 'llama', 'num_hidden_layers': 80, 'hidden_size': 256, 'head_dim': 16, 'intermediate_size': 32",
                "'model_type': 'llama', 'num_hidden_layers': 80, 'num_key_value_heads': 2",
                "'model_type': 'qwen2', 'num_hidden_layers': 80, 'num_key_value_heads': 2",
                "'model_type': 'llama', 'num_hidden_layers': 79",
                "'model_type': 'llama', 'head_dim': 20",
                "'model_type': 'llama', 'num_hidden_layers': 8, 'num_attention_heads': 8",
                "'model_type': 'qwen3_5_text', 'num_hidden_layers': 4, 'head_dim': 32, 'linear_num_key_heads': 1,"
                        + " 'linear_num_value_heads': 1, 'linear_key_head_dim': 256, 'linear_value_head_dim': 256"
            })
    void shouldWriteTheTensorsOfLlamaQuantizeForSpecialShapes(String keys) throws Exception {
        assertSameTensors(keys.replace('\'', '"'));
    }

    @Test
    void shouldWriteTheTensorsOfLlamaQuantizeIfLayersShareKeys() throws Exception {
        assertSameTensors(resized(LlamaCppSystemTest.GEMMA4_SHARED, 256, 256, 12, true)
                .replace("\"hidden_size_per_layer_input\":32", "\"hidden_size_per_layer_input\":64"));
    }

    @Test
    void shouldAnswerInLlamaServerLikeTheFileOfLlamaQuantize() throws Exception {
        Path model = write(resized(PrintableModel.LLAMA, 256, 96, 2, false));

        List<JsonNode> answers = answers(model, export(model, "q4_k_m"));

        assertThat(answers)
                .isNotEmpty()
                .allSatisfy(
                        answer -> assertThat(answer.path("content").asText()).isNotEmpty())
                .isEqualTo(answers(model, quantize(export(model, "f32"))));
    }

    /** Many tokens of a random model are about equally likely, so 4 bits change many of its choices. */
    @ParameterizedTest
    @CsvSource({"64, 2, false", "256, 2, true", "256, 8, false"})
    void shouldPassTheCheckOfItsOwnModelOnly(int width, int layers, boolean tied) throws Exception {
        String keys = resized(PrintableModel.LLAMA, width, 256, layers, tied) + ", \"initializer_range\": "
                + 1.6 / Math.sqrt(width);
        Path model = write(keys);
        Path other = PrintableModel.write(folder.resolve("other"), keys, 99);

        try (LlamaServer server = LlamaServer.start(export(model, "q4_k_m"))) {
            assertThat(CheckCommandTest.check(model, server.url()).path("causes"))
                    .isEmpty();
            assertThat(CheckCommandTest.check(other, server.url())
                            .path("causes")
                            .findValuesAsText("cause"))
                    .containsExactly("weights");
        }
    }

    private static List<JsonNode> answers(Path model, Path file) throws IOException {
        try (LlamaServer server = LlamaServer.start(file)) {
            return CheckCommandTest.check(model, server.url()).path("requests").findValues("server");
        }
    }

    private static String resized(String keys, int width, int innerWidth, int layers, boolean tied) throws IOException {
        ObjectNode config = (ObjectNode) Steel.JSON.readTree("{" + keys + "}");
        config.put("hidden_size", width)
                .put("intermediate_size", innerWidth)
                .put("num_hidden_layers", layers)
                .put("tie_word_embeddings", tied);
        if (config.has("shared_intermediate_size")) {
            config.put("shared_intermediate_size", innerWidth);
        }
        JsonNode pattern = config.get("layer_types");
        if (pattern != null) {
            ArrayNode types = config.putArray("layer_types");
            for (int layer = 0; layer < layers; layer++) {
                types.add(pattern.get(layer % pattern.size()));
            }
        }
        String json = config.toString();
        return json.substring(1, json.length() - 1);
    }

    private void assertSameTensors(String keys) throws IOException, InterruptedException {
        Path model = write(keys);
        GgufContents expected = GgufContents.read(quantize(export(model, "f32")));

        GgufContents actual = GgufContents.read(export(model, "Q4_K_M"));

        assertThat(actual.metadata())
                .containsEntry("general.file_type", expected.metadata().get("general.file_type"));
        assertThat(actual.tensors()).hasSameSizeAs(expected.tensors());
        expected.tensors().forEach((name, tensor) -> {
            if (tensor.typeCode() == F16 && name.matches(UNBOUNDED_INPUT)) {
                assertThat(actual.tensors().get(name).typeCode())
                        .as("%s of %s", name, keys)
                        .isEqualTo(BF16);
                return;
            }
            assertThat(actual.tensors().get(name).typeCode())
                    .as("%s of %s", name, keys)
                    .isEqualTo(tensor.typeCode());
            assertThat(Arrays.mismatch(actual.bytes(name), expected.bytes(name)))
                    .as("%s of %s", name, keys)
                    .isEqualTo(-1);
        });
    }

    private Path write(String keys) throws IOException {
        return PrintableModel.write(Files.createTempDirectory(folder, "model").resolve("model"), keys, 1);
    }

    private static Path export(Path model, String type) {
        Path file = model.resolveSibling(type + ".gguf");
        Steel.ok("export", model, "--format=gguf", "--dtype", type, "--out", file);
        return file;
    }

    private static Path quantize(Path source) throws IOException, InterruptedException {
        Path file = source.resolveSibling("expected.gguf");
        Process process = new ProcessBuilder(
                        LlamaServer.program("llama-quantize"), source.toString(), file.toString(), "Q4_K_M", "1")
                .redirectErrorStream(true)
                .start();
        String log = new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
        assertThat(process.waitFor()).as(log).isZero();
        return file;
    }
}
