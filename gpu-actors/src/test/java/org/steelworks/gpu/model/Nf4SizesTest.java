package org.steelworks.gpu.model;

import static org.assertj.core.api.Assertions.assertThat;
import static org.steelworks.gpu.fixture.WholeResults.assertClose;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.FloatBuffer;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.steelworks.core.model.FlatVector;
import org.steelworks.core.model.MergedAdapter;
import org.steelworks.core.model.Parameter;
import org.steelworks.core.model.ParameterTable;
import org.steelworks.core.model.VectorKind;
import org.steelworks.core.spec.BlockSpec;
import org.steelworks.core.spec.FeedForwardSpec;
import org.steelworks.core.spec.LoraSpec;
import org.steelworks.core.spec.ModelSpec;
import org.steelworks.core.spec.TrainSpec;
import org.steelworks.core.tensor.AlignedBuffers;
import org.steelworks.core.tensor.DType;
import org.steelworks.core.tensor.Nf4;
import org.steelworks.gpu.fixture.BlockModels;
import org.steelworks.gpu.fixture.BoundModel;
import org.steelworks.gpu.fixture.Examples;
import org.steelworks.gpu.fixture.OnDevice;
import org.steelworks.gpu.fixture.PlainModel;
import org.steelworks.gpu.fixture.TestVectors;
import org.steelworks.gpu.fixture.TinyModels;
import org.steelworks.gpu.fixture.WholeResults;
import org.steelworks.gpu.kernel.KernelLibrary;
import org.steelworks.gpu.plan.Nf4Plan;
import org.steelworks.gpu.tensor.DeviceTensor;
import org.steelworks.gpu.tensor.FlatVectors;
import org.steelworks.gpu.tensor.Placement;
import org.steelworks.gpu.vector.PackedWeights;

/** Loads matrices that take three reads and three expansions, and compares every value with a plain loop. */
class Nf4SizesTest {
    /**
     * With an odd inner size, each matrix of the MLP ends in an incomplete block, its biases take three copies, and a row
     * of its last matrix is longer than a chunk. Otherwise the MLP's matrices are expanded together.
     */
    private static ModelSpec model(int width, int innerSize, int layers) {
        return ModelSpec.builder()
                .vocabSize(19)
                .hiddenSize(width)
                .layers(layers)
                .maxPositions(16)
                .heads(2, 1)
                .headSize(6)
                .feedForward(FeedForwardSpec.swiGlu(innerSize, true))
                .build();
    }

    /** Neighbouring blocks get different scales, and every 50th block has only zeros. */
    private static FlatVectors weights(ParameterTable table) {
        FlatVectors weights = TinyModels.weightsSeededByName(table);
        for (Parameter matrix : matrices(table)) {
            FloatBuffer values = weights.bytes(matrix).asFloatBuffer();
            for (int i = 0; i < values.limit(); i++) {
                values.put(i, (i / 64 + 1) % 50 == 0 ? 0 : values.get(i) * ((i / 64 + 1) % 50) / 50);
            }
        }
        return weights;
    }

    private static List<Parameter> matrices(ParameterTable table) {
        return table.parameters().stream()
                .filter(parameter -> parameter.name().endsWith("proj.weight"))
                .toList();
    }

    private static FlatVectors rounded(ParameterTable table) {
        FlatVectors weights = weights(table);
        for (Parameter matrix : matrices(table)) {
            FloatBuffer values = weights.bytes(matrix).asFloatBuffer();
            for (int from = 0; from < values.limit(); from += 64) {
                roundBlock(values.slice(from, Math.min(64, values.limit() - from)));
            }
        }
        return weights;
    }

    /** As in bitsandbytes, only a complete block is multiplied by the reciprocal of its scale. */
    private static void roundBlock(FloatBuffer block) {
        float scale = 0;
        for (int i = 0; i < block.limit(); i++) {
            scale = Math.max(scale, Math.abs(block.get(i)));
        }
        for (int i = 0; scale > 0 && i < block.limit(); i++) {
            float normalized = block.limit() == 64 ? block.get(i) * (1 / scale) : block.get(i) / scale;
            int code = 0;
            while (code < 15 && normalized > (Nf4.level(code) + Nf4.level(code + 1)) / 2) {
                code++;
            }
            block.put(i, Nf4.level(code) * scale);
        }
    }

    private static DeviceVectors load(
            KernelLibrary library, FlatVectors weights, DType type, MergedAdapter.Reader adapters) throws IOException {
        Nf4Loader.Source source = Nf4Loader.Source.of(weights.table(), PackedWeights.Source.of(weights)::read);
        return Nf4Loader.load(library, weights.table(), type, source, adapters, Nf4Loader.Storage.PRIVATE);
    }

    private static ByteBuffer expanded(KernelLibrary library, DeviceVectors weights, FlatVector vector, DType type) {
        ByteBuffer bytes = AlignedBuffers.allocate(type, vector.length());
        try (DeviceTensor expanded =
                        weights.quantized(vector.section()).orElseThrow().expand();
                DeviceTensor view = library.view(bytes, type, vector.length())) {
            library.kernel("copy_into").run(view, expanded);
        }
        return bytes;
    }

    @ParameterizedTest
    @CsvSource({
        "3, 270001, HOST, F32",
        "3, 270001, HOST_APART, BF16",
        "64, 8300, HOST, BF16",
        "64, 8300, HOST_APART, F32"
    })
    void shouldExpandEveryValue(int width, int innerSize, Placement placement, DType type) {
        ParameterTable table = ParameterTable.of(model(width, innerSize, 1));
        FlatVector vector = table.vector(1, VectorKind.MATMUL);
        FlatVectors expected = type == DType.BF16 ? TestVectors.withBf16Matrices(rounded(table)) : rounded(table);
        assertThat((long) width * innerSize).isGreaterThan(2 * Nf4Plan.chunkElements(TrainSpec.Device.CPU));

        OnDevice.run(placement, library -> {
            try (DeviceVectors weights = load(library, weights(table), type, matrix -> Optional.empty())) {
                assertThat(expanded(library, weights, vector, type).mismatch(expected.bytes(vector.ordinal())))
                        .isEqualTo(-1);
            }
        });
    }

    /** Without its adapter, each value is on a level, so rounding keeps it. */
    @ParameterizedTest
    @CsvSource({"3, 270001", "70, 7600"})
    void shouldAddMergedAdaptersToEveryRow(int width, int innerSize) {
        ParameterTable table = ParameterTable.of(model(width, innerSize, 1));
        FlatVector vector = table.vector(1, VectorKind.MATMUL);
        FlatVectors merged = rounded(table);
        Map<Parameter, MergedAdapter> adapters = new HashMap<>();
        for (Parameter matrix : matrices(table)) {
            FloatBuffer values = merged.bytes(matrix).asFloatBuffer();
            adapters.put(
                    matrix,
                    Nf4Test.addRandomAdapter(values, (int) matrix.shape().extent(1), 1 + adapters.size() % 3));
        }

        OnDevice.run(library -> {
            try (DeviceVectors weights =
                    load(library, merged, DType.F32, matrix -> Optional.of(adapters.get(matrix)))) {
                assertClose(
                        "values",
                        TestVectors.doubles(
                                expanded(library, weights, vector, DType.F32).asFloatBuffer()),
                        TestVectors.doubles(merged.bytes(vector.ordinal()).asFloatBuffer()));
            }
        });
    }

    /** The embedding and the head are not quantized, and take three reads each. */
    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void shouldTrainAnAdapterOnThreeLayersInFourBits(boolean general) {
        ModelSpec llama = model(72, 2500, 3).toBuilder().vocabSize(7400).build();
        ModelSpec base = general ? TinyModels.onGeneralBlock(llama) : llama;
        ParameterTable table =
                ParameterTable.of(base.withLora(LoraSpec.allLinear(base, 2, 1).withBase(LoraSpec.BaseFormat.NF4)));
        FlatVectors adapter = TinyModels.weightsSeededByName(table);
        int[] example = Examples.of(new int[] {7399, 2}, new int[] {4000, 7350, 9});
        MicroBatch batch = MicroBatch.ofExamples(example, 1);
        PlainModel plain = new PlainModel(rounded(table.base()), adapter);
        double[] logits = WholeResults.flat(plain.logits(example));
        plain.backward(plain.logProb(example).times(-1));

        OnDevice.run(library -> {
            try (BoundModel model = BoundModel.of(
                    new SteelDecoder(library, table, TrainSpec.Precision.FP32),
                    load(library, weights(table.base()), DType.F32, matrix -> Optional.empty()),
                    adapter)) {
                assertClose("logits", model.logits(batch), logits);
                assertClose("gradient", model.gradients(1, batch), plain.gradients());
            }
        });
    }

    @Test
    void shouldStreamThreeLayersThroughOneBuffer() {
        assertStreams(ParameterTable.of(model(72, 7400, 3)));
    }

    /** The embeddings of the six layers have 2.4 MB. */
    @Test
    void shouldStreamOnlyTheTokensRowsOfTheLayersEmbeddings() {
        ModelSpec model = BlockModels.CARRIED.spec();
        ParameterTable table = ParameterTable.of(model.toBuilder()
                .blocks(model.blocks().toBuilder()
                        .layerInputs(new BlockSpec.LayerInputs(10, 10_000))
                        .build())
                .build());

        assertThat(StreamedWeights.bytes(table)).isLessThan(100_000);
        assertStreams(table);
    }

    private static void assertStreams(ParameterTable table) {
        FlatVectors weights = weights(table);
        int[] ids = {3, 18, 0};
        ByteBuffer logits =
                AlignedBuffers.allocate(DType.F32, (long) table.spec().vocabSize() * ids.length);

        OnDevice.run(library -> {
            try (SteelDecoder decoder = new SteelDecoder(library, table, TrainSpec.Precision.FP32);
                    DeviceVectors streamed =
                            StreamedWeights.open(library, table, PackedWeights.Source.of(weights)::read)) {
                decoder.logits(MicroBatch.ofRows(ids, 1), streamed, logits, () -> false);
            }
        });

        assertClose(
                "logits",
                TestVectors.doubles(logits.asFloatBuffer()),
                WholeResults.flat(new PlainModel(weights, weights).logits(ids)));
    }
}
