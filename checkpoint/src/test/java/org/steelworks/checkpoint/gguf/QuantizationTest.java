package org.steelworks.checkpoint.gguf;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;
import org.steelworks.checkpoint.format.FormatException;
import org.steelworks.checkpoint.huggingface.ModelLicence;
import org.steelworks.checkpoint.huggingface.WeightSource;
import org.steelworks.checkpoint.store.DirectoryStore;
import org.steelworks.core.spec.AttentionSpec;
import org.steelworks.core.spec.FeedForwardSpec;
import org.steelworks.core.spec.ModelSpec;

/**
 * Compares quantized tensors with those of {@code llama-quantize}. {@code tools/make_quantization_cases.py} records 37
 * rows, which the tests repeat. That number is prime, so a misplaced batch or chunk changes the bytes.
 */
class QuantizationTest {

    private static final GgufVocabulary VOCABULARY = new GgufVocabulary(
            new GgufSegmentation.ByteLevel("qwen2", List.of()), List.of(), 0, false, List.of(), null);
    private static final WeightSource UNREAD = (parameter, first, out) -> {
        throw new AssertionError("the types must not depend on the weights");
    };

    @TempDir
    private Path folder;

    @ParameterizedTest
    @EnumSource(names = {"Q4_K", "Q5_K", "Q6_K", "Q5_0", "Q5_1", "Q8_0"})
    void shouldWriteTheBlocksOfLlamaQuantize(TensorType type) throws IOException {
        int elements = 3 * 32 * SuperBlockQuantizer.BATCH_GROUPS + 5 * 256;
        ByteBuffer out = ByteBuffer.allocate((int) type.bytes(elements)).order(ByteOrder.LITTLE_ENDIAN);

        type.encode(ByteBuffer.wrap(repeated(TensorType.F32, elements)).order(ByteOrder.LITTLE_ENDIAN), out);

        assertThat(Arrays.mismatch(out.array(), repeated(type, elements))).isEqualTo(-1);
    }

    @Test
    void shouldWriteTheSameBlocksAcrossChunksWithAnyNumberOfThreads() throws IOException {
        // a chunk has 1,024 of these rows
        int rows = 3 * 1024 + 16;
        ModelSpec spec = qwen3().vocabSize(rows).tied(false).build();
        byte[] weights = repeated(TensorType.F32, rows * 256);
        WeightSource source = (parameter, first, out) -> out.put(weights, (int) first * Float.BYTES, out.remaining());

        write(spec, source, "one", 1);
        write(spec, source, "five", 5);

        assertThat(folder.resolve("five")).hasSameBinaryContentAs(folder.resolve("one"));
        GgufContents file = GgufContents.read(folder.resolve("five"));
        assertThat(file.metadata()).containsEntry("general.file_type", 15);
        assertThat(Arrays.mismatch(file.bytes("token_embd.weight"), repeated(TensorType.Q4_K, rows * 256)))
                .isEqualTo(-1);
        assertThat(Arrays.mismatch(file.bytes("output.weight"), repeated(TensorType.Q6_K, rows * 256)))
                .isEqualTo(-1);
    }

    @Test
    void shouldReportTheMeanBitsOfAllTensors() throws IOException {
        GgufExport.Report report =
                write(qwen3().build(), (parameter, first, out) -> out.put(new byte[out.remaining()]), "out", 1);

        // Q4_K: queries, keys, gate and up. Q6_K: values and embedding. Q5_0: attention's output. Q8_0: down. F32:
        // norms.
        double bits = 112 * 256 * 4.5 + 22 * 256 * 6.5625 + 32 * 256 * 5.5 + 32 * 256 * 8.5 + 800 * 32;
        assertThat(report.bitsPerWeight()).isEqualTo(bits / (198 * 256 + 800));
    }

    /** The layers are those that llama-quantize chose. {@code LlamaQuantizeSystemTest} asks it about every family. */
    @ParameterizedTest
    @CsvSource({"1, 0", "7, 2 5 6", "8, 0 3 6 7", "9, 0 3 6 7 8", "17, 0 1 4 7 10 13 14 15 16"})
    void shouldGiveMoreBitsToSomeLayers(int layers, String expected) {
        Map<String, TensorType> types = types(qwen3().layers(layers).feedForward(FeedForwardSpec.swiGlu(256)));

        for (String matrix : List.of("attn_v", "ffn_down")) {
            assertThat(IntStream.range(0, layers)
                            .filter(layer -> types.get("blk." + layer + "." + matrix + ".weight") == TensorType.Q6_K)
                            .mapToObj(Integer::toString))
                    .containsExactly(expected.split(" "));
        }
    }

    @ParameterizedTest
    @CsvSource({
        "qwen3, 256, Q6_K, Q4_K, Q4_K",
        "qwen3, 96, Q8_0, Q5_0, Q5_0",
        "qwen3, 40, F16, F16, F16",
        "llama, 256, Q6_K, Q4_K, Q5_K",
        "llama, 96, Q8_0, Q5_0, Q5_1"
    })
    void shouldChooseTypesThatFitTheRowsOfEightyLayers(
            String family, int width, TensorType head, TensorType queries, TensorType values) {
        assertThat(types(qwen3().family(family)
                        .qkNorm(family.equals("qwen3"))
                        .hiddenSize(width)
                        .layers(80)))
                .containsEntry("token_embd.weight", head)
                .containsEntry("blk.10.attn_q.weight", queries)
                .containsEntry("blk.10.attn_v.weight", values)
                .containsEntry("blk.10.attn_norm.weight", TensorType.F32);
    }

    @ParameterizedTest
    @CsvSource({
        "k_proj, blk.0.attn_k, NaN",
        "k_proj, blk.0.attn_k, -1e7",
        "k_proj, blk.0.attn_k, 1e8",
        "k_proj, blk.0.attn_k, 3e38",
        "o_proj, blk.0.attn_output, NaN",
        "o_proj, blk.0.attn_output, 2e6",
        "embed_tokens, token_embd, -Infinity",
        "embed_tokens, token_embd, 3e8",
        "embed_tokens, token_embd, 1e20",
        "input_layernorm, blk.0.attn_norm, NaN"
    })
    void shouldRefuseOneWeightOutOfRangeAndLeaveNoFile(String module, String tensor, float weight) {
        WeightSource source = (parameter, first, out) -> {
            for (long index = first; out.hasRemaining(); index++) {
                out.putFloat(index == 77 && parameter.name().contains(module) ? weight : 0.01f * (float) (index % 7));
            }
        };

        assertThatThrownBy(() -> write(qwen3().build(), source, "out", 3))
                .isInstanceOf(FormatException.class)
                .hasMessageContaining(tensor + ".weight has the weight " + weight + ", which q4_k_m cannot represent");
        assertThat(folder).isEmptyDirectory();
    }

    @ParameterizedTest
    @CsvSource({"NaN", "3e8"})
    void shouldNameAWeightOutOfRangeInTheLastBlockOfALargeMatrix(float weight) {
        // The last chunk has three batches of Q6_K and a partial one.
        int rows = 1024 + 3 * 64 + 5;
        WeightSource source = (parameter, first, out) -> {
            for (long index = first; out.hasRemaining(); index++) {
                out.putFloat(index == rows * 256L - 1 ? weight : 0);
            }
        };

        assertThatThrownBy(() -> write(qwen3().vocabSize(rows).build(), source, "out", 2))
                .hasMessageContaining("token_embd.weight has the weight " + weight);
    }

    private GgufExport.Report write(ModelSpec spec, WeightSource weights, String name, int cores) throws IOException {
        return new GgufExport(
                        "tiny", ModelLicence.NONE, Map.of(), GgufArchitecture.of(spec), VOCABULARY, GgufType.Q4_K_M)
                .write(weights, new DirectoryStore(folder), name, cores, GgufTensors.CHUNK_ELEMENTS);
    }

    private static Map<String, TensorType> types(ModelSpec.Builder model) {
        return GgufTensors.of(GgufArchitecture.of(model.build()), UNREAD, GgufType.Q4_K_M, GgufTensors.CHUNK_ELEMENTS)
                .stream()
                .collect(Collectors.toMap(GgufTensor::name, GgufTensor::type));
    }

    private static byte[] repeated(TensorType type, int elements) throws IOException {
        String resource = "/gguf/blocks/" + type.name().toLowerCase(Locale.ROOT) + ".bin";
        try (InputStream in = QuantizationTest.class.getResourceAsStream(resource)) {
            byte[] rows = in.readAllBytes();
            byte[] bytes = new byte[rows.length / 37 * (elements / 256)];
            for (int at = 0; at < bytes.length; at++) {
                bytes[at] = rows[at % rows.length];
            }
            return bytes;
        }
    }

    private static ModelSpec.Builder qwen3() {
        return ModelSpec.builder()
                .family("qwen3")
                .qkNorm(true)
                .attentionBias(AttentionSpec.Bias.NONE)
                .tied(true)
                .vocabSize(6)
                .hiddenSize(256)
                .layers(1)
                .maxPositions(1024)
                .heads(2, 1)
                .headSize(16)
                .feedForward(FeedForwardSpec.swiGlu(32));
    }
}
