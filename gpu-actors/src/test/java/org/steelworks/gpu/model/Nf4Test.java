package org.steelworks.gpu.model;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.ByteBuffer;
import java.nio.FloatBuffer;
import java.util.Map;
import java.util.Random;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.steelworks.core.model.FlatVector;
import org.steelworks.core.model.ParameterTable;
import org.steelworks.core.model.VectorKind;
import org.steelworks.core.recipe.ModelConfigReader;
import org.steelworks.core.tensor.AlignedBuffers;
import org.steelworks.core.tensor.DType;
import org.steelworks.core.tensor.HostTensor;
import org.steelworks.core.tensor.Nf4;
import org.steelworks.gpu.fixture.GoldenFiles;
import org.steelworks.gpu.fixture.OnDevice;
import org.steelworks.gpu.fixture.TestVectors;
import org.steelworks.gpu.fixture.TinyModels;
import org.steelworks.gpu.tensor.DeviceTensor;
import org.steelworks.gpu.tensor.FlatVectors;
import org.steelworks.gpu.tensor.Placement;

/** Tests the 4-bit format. {@code tools/make_lora_cases.py} records the values of bitsandbytes. */
class Nf4Test {
    @Test
    void shouldRoundExactlyAsBitsandbytesDoes() {
        Map<String, HostTensor> golden = GoldenFiles.tensors("lora/expected.safetensors");
        float[] values = GoldenFiles.floats(golden.get("nf4_original"));

        Nf4.round(FloatBuffer.wrap(values));

        assertThat(values).containsExactly(GoldenFiles.floats(golden.get("nf4_rounded")));
    }

    /** The first model has biases and incomplete blocks. The second has layers that take several chunks. */
    @ParameterizedTest
    @CsvSource({
        "qwen2, 18, 35, HOST, F32",
        "qwen2, 18, 35, HOST_APART, BF16",
        "llama, 192, 700, HOST, BF16",
        "llama, 192, 700, HOST_APART, F32"
    })
    void shouldExpandEachLayerToItsRoundedValues(
            String family, int width, int innerSize, Placement placement, DType type) {
        ParameterTable table = ParameterTable.of(ModelConfigReader.read(
                """
                {"model_type": "%s", "vocab_size": 19, "hidden_size": %d, "intermediate_size": %d,
                 "num_hidden_layers": 2, "num_attention_heads": 3, "num_key_value_heads": 1}
                """
                        .formatted(family, width, innerSize),
                "config.json"));
        FlatVectors original = TinyModels.weightsSeededByName(table);
        FlatVectors rounded = TinyModels.weightsSeededByName(table);
        table.parameters().stream()
                .filter(parameter -> parameter.name().endsWith("proj.weight"))
                .forEach(matrix -> Nf4.round(rounded.bytes(matrix).asFloatBuffer()));
        FlatVectors expected = type == DType.BF16 ? TestVectors.withBf16Matrices(rounded) : rounded;

        OnDevice.run(placement, library -> {
            long openBefore = library.memory().openTensors();
            try (DeviceVectors weights =
                    Nf4Loader.load(library, table, type, inPieces(original), Nf4Loader.Storage.PRIVATE)) {
                for (int section = 1; section <= 2; section++) {
                    FlatVector vector = table.vector(section, VectorKind.MATMUL);
                    ByteBuffer actual = AlignedBuffers.allocate(type, vector.length());
                    try (DeviceTensor expanded =
                                    weights.quantized(section).orElseThrow().expand();
                            DeviceTensor view = library.view(actual, type, vector.length())) {
                        library.kernel("copy_into").run(view, expanded);
                    }
                    assertThat(actual.mismatch(expected.bytes(vector.ordinal())))
                            .isEqualTo(-1);
                }
            }
            assertThat(library.memory().openTensors()).isEqualTo(openBefore);
        });
    }

    /** The pieces have no relation to blocks or matrices. */
    private static Nf4Loader.Source inPieces(FlatVectors weights) {
        Random random = new Random(1);
        return (vector, sink) -> {
            ByteBuffer all = weights.bytes(vector.ordinal());
            for (int from = 0; from < all.limit(); ) {
                int bytes = Math.min(all.limit() - from, Float.BYTES * (1 + random.nextInt(300)));
                sink.accept(all.slice(from, bytes));
                from += bytes;
            }
        };
    }
}
