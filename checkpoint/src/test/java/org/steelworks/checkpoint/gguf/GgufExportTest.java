package org.steelworks.checkpoint.gguf;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import java.util.zip.CRC32;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;
import org.steelworks.checkpoint.format.FormatException;
import org.steelworks.checkpoint.gguf.GgufVocabulary.Kind;
import org.steelworks.checkpoint.gguf.GgufVocabulary.Token;
import org.steelworks.checkpoint.huggingface.ModelLicence;
import org.steelworks.checkpoint.huggingface.WeightSource;
import org.steelworks.checkpoint.store.DirectoryStore;
import org.steelworks.checkpoint.testkit.RandomWeights;
import org.steelworks.core.model.ParameterTable;
import org.steelworks.core.spec.AttentionSpec;
import org.steelworks.core.spec.FeedForwardKind;
import org.steelworks.core.spec.FeedForwardSpec;
import org.steelworks.core.spec.MlpKind;
import org.steelworks.core.spec.ModelSpec;
import org.steelworks.core.spec.RopeSpec;

/**
 * Tests GGUF export against reference files. {@code tools/make_gguf_cases.py} generates them with Python's gguf
 * package.
 */
class GgufExportTest {

    private static final GgufVocabulary VOCABULARY = new GgufVocabulary(
            new GgufSegmentation.ByteLevel("qwen2", List.of("Ġ a")),
            List.of(
                    new Token("a", Kind.NORMAL),
                    new Token("Ġ", Kind.NORMAL),
                    new Token("Ġa", Kind.NORMAL),
                    new Token("<end>", Kind.CONTROL),
                    new Token("<think>", Kind.USER_DEFINED),
                    new Token("[PAD5]", Kind.UNUSED)),
            0,
            true,
            List.of(3, 4, 1, 2),
            "{{ messages }}");
    private static final RopeSpec LLAMA3 = RopeSpec.llama3(10_000, 8, 256, 1, 4);
    private static final WeightSource WEIGHTS = (parameter, first, out) -> {
        CRC32 name = new CRC32();
        name.update(parameter.name().getBytes(StandardCharsets.UTF_8));
        for (long index = first; out.hasRemaining(); index++) {
            float integerValue = (float) ((name.getValue() + index * index * 7919) % 8191 - 4095);
            out.putFloat(Math.scalb(integerValue, (int) (-8 - index / 32 % 10 * 3)));
        }
    };

    @TempDir
    private Path folder;

    @ParameterizedTest
    @EnumSource(names = {"F32", "F16", "BF16", "Q8_0"})
    void shouldMatchTheReferenceForLlamaWithBiasesAndRopeScaling(GgufType type) throws IOException {
        ModelSpec llama = tiny().family("llama")
                .attentionBias(AttentionSpec.Bias.ALL)
                .feedForward(new FeedForwardSpec(FeedForwardKind.RAW, MlpKind.RAW, 12, 2, 1, 1, true))
                .window(512)
                .rope(LLAMA3)
                .build();

        GgufExport.Report report = write(llama, type, WEIGHTS);

        assertThat(folder.resolve("out")).hasBinaryContent(expected("llama-" + type.key()));
        assertThat(report.f16FallbackCount()).isEqualTo(type == GgufType.Q8_0 ? 2 : 0);
    }

    @Test
    void shouldMatchTheReferenceForTiedQwen3WithYarn() throws IOException {
        write(qwen3().tied(true).rope(yarn(1, 32, true)).build(), GgufType.Q8_0, WEIGHTS);

        assertThat(folder.resolve("out")).hasBinaryContent(expected("qwen3-q8_0"));
    }

    @Test
    void shouldWriteTheChunksOfALargeMatrixInOrder() throws IOException {
        int rows = 25_001;
        write(qwen3().tied(true).vocabSize(rows).build(), GgufType.F32, (parameter, first, out) -> {
            for (long index = first; out.hasRemaining(); index++) {
                out.putFloat((float) index);
            }
        });

        // the embedding is the last tensor
        float[] stored = new float[rows * 32];
        byte[] file = Files.readAllBytes(folder.resolve("out"));
        ByteBuffer.wrap(file)
                .position(file.length - stored.length * Float.BYTES)
                .order(ByteOrder.LITTLE_ENDIAN)
                .asFloatBuffer()
                .get(stored);
        assertThat(IntStream.range(0, stored.length).filter(index -> (int) stored[index] != index))
                .isEmpty();
    }

    @ParameterizedTest
    @CsvSource({"F16, 65520", "F16, NaN", "Q8_0, 1e7", "Q8_0, NaN", "Q8_0, Infinity"})
    void aWeightOutOfRangeIsRefusedAndLeavesNoFile(GgufType type, float weight) {
        WeightSource constant = (parameter, first, out) -> {
            while (out.hasRemaining()) {
                out.putFloat(weight);
            }
        };

        assertThatThrownBy(() -> write(qwen3().build(), type, constant))
                .hasMessageContaining("blk.0.attn_k.weight has the weight " + weight)
                .hasMessageContaining("--dtype bf16");
        assertThat(folder).isEmptyDirectory();
    }

    @Test
    void shouldFallBackToTheLlamaArchitectureForOptionsThatQwen2Lacks() {
        assertThat(GgufArchitecture.of(tiny().headSize(16).build()).name()).isEqualTo("qwen2");
        assertThat(GgufArchitecture.of(tiny().build()).name()).isEqualTo("llama");
        assertThat(GgufArchitecture.of(tiny().headSize(16).rope(LLAMA3).build()).name())
                .isEqualTo("llama");
    }

    @Test
    void shouldRejectAndNameOptionsThatLlamaCppLacks() {
        Map.of(
                        "attention_bias", qwen3().attentionBias(AttentionSpec.Bias.ALL),
                        "rope_type llama3", qwen3().rope(LLAMA3),
                        "beta_slow", tiny().rope(yarn(2, 32, true)),
                        "beta_fast", tiny().rope(yarn(1, 16, true)),
                        "truncate", tiny().rope(yarn(1, 32, false)),
                        "FFN_type softmoe_v1", tiny().feedForward(variant(FeedForwardKind.SOFTMOE_V1, MlpKind.RAW, 2)),
                        "mlp_type senet", tiny().feedForward(variant(FeedForwardKind.RAW, MlpKind.SENET, 1)))
                .forEach((key, model) -> assertThatThrownBy(() -> GgufArchitecture.of(model.build()))
                        .isInstanceOf(FormatException.class)
                        .hasMessageContaining(key));
    }

    @ParameterizedTest
    @EnumSource(names = {"F32", "F16", "BF16", "Q8_0"})
    void shouldPadATensorOnlyAfterItsLastChunk(GgufType type) throws IOException {
        // In q8_0, the embedding has four chunks, and no chunk's size is a multiple of the alignment.
        ModelSpec spec =
                qwen3().vocabSize(11).feedForward(FeedForwardSpec.swiGlu(7)).build();
        write(spec, type, WEIGHTS);

        new GgufExport("tiny", ModelLicence.NONE, Map.of(), GgufArchitecture.of(spec), VOCABULARY, type)
                .write(WEIGHTS, new DirectoryStore(folder), "chunks", 3, 100);

        assertThat(folder.resolve("chunks")).hasSameBinaryContentAs(folder.resolve("out"));
    }

    @ParameterizedTest
    @EnumSource
    void shouldStreamAnyRangeOfTheWrittenFile(GgufType type) throws IOException {
        ModelSpec spec =
                qwen3().vocabSize(11).feedForward(FeedForwardSpec.swiGlu(7)).build();
        GgufExport.Report report = write(spec, type, WEIGHTS);
        byte[] written = Files.readAllBytes(folder.resolve("out"));

        for (int length : List.of(8, 1000, written.length)) {
            GgufExport.Streamed streamed = new GgufExport(
                            "tiny", ModelLicence.NONE, Map.of(), GgufArchitecture.of(spec), VOCABULARY, type)
                    .stream(WEIGHTS, "out", 3, 100);
            byte[] read = new byte[(int) streamed.file().size()];
            for (int at = (read.length - 1) / length * length; at >= 0; at -= length) {
                streamed.file().content().read(at, ByteBuffer.wrap(read, at, Math.min(length, read.length - at)));
            }

            assertThat(read).isEqualTo(written);
            assertThat(streamed.report()).isEqualTo(report);
        }
    }

    @Test
    void shouldInterleaveTheRowsOfEveryHead() throws IOException {
        ModelSpec spec = tiny().family("llama").heads(10, 5).build();
        RandomWeights weights = new RandomWeights(1);

        write(spec, GgufType.F32, weights);

        for (String matrix : List.of("q", "k")) {
            float[] original =
                    weights.values(ParameterTable.of(spec).find("model.layers.0.self_attn." + matrix + "_proj.weight"));
            float[] expected = new float[original.length];
            // llama.cpp's converter: reshape(heads, 2, 4, 32).swapaxes(1, 2)
            for (int row = 0; row < original.length / 32; row++) {
                System.arraycopy(original, row * 32, expected, (row / 8 * 8 + row % 4 * 2 + row % 8 / 4) * 32, 32);
            }
            assertThat(GgufContents.read(folder.resolve("out")).values("blk.0.attn_" + matrix + ".weight"))
                    .isEqualTo(expected);
        }
    }

    private GgufExport.Report write(ModelSpec spec, GgufType type, WeightSource weights) throws IOException {
        return new GgufExport("tiny", ModelLicence.NONE, Map.of(), GgufArchitecture.of(spec), VOCABULARY, type)
                .write(weights, new DirectoryStore(folder), "out");
    }

    private static byte[] expected(String name) throws IOException {
        try (InputStream in = GgufExportTest.class.getResourceAsStream("/gguf/" + name + ".gguf")) {
            return in.readAllBytes();
        }
    }

    private static FeedForwardSpec variant(FeedForwardKind kind, MlpKind mlp, int experts) {
        return new FeedForwardSpec(kind, mlp, 6, 1, experts, 1, false);
    }

    private static RopeSpec yarn(double betaSlow, double betaFast, boolean truncate) {
        return new RopeSpec(10_000, RopeSpec.Scaling.YARN, 4, 256, betaSlow, betaFast, 1.5, truncate);
    }

    private static ModelSpec.Builder qwen3() {
        return tiny().family("qwen3").qkNorm(true).attentionBias(AttentionSpec.Bias.NONE);
    }

    private static ModelSpec.Builder tiny() {
        return ModelSpec.builder()
                .vocabSize(6)
                .hiddenSize(32)
                .layers(1)
                .maxPositions(1024)
                .heads(2, 1)
                .headSize(8)
                .feedForward(FeedForwardSpec.swiGlu(6));
    }
}
