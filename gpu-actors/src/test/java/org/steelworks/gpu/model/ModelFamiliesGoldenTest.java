package org.steelworks.gpu.model;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.FloatBuffer;
import java.util.Arrays;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.steelworks.core.example.MarkedToken;
import org.steelworks.core.model.Parameter;
import org.steelworks.core.model.ParameterTable;
import org.steelworks.core.recipe.ModelConfigReader;
import org.steelworks.core.spec.ModelSpec;
import org.steelworks.core.spec.TrainSpec;
import org.steelworks.core.tensor.AlignedBuffers;
import org.steelworks.core.tensor.DType;
import org.steelworks.core.tensor.HostTensor;
import org.steelworks.gpu.cache.KvCache;
import org.steelworks.gpu.fixture.GoldenFiles;
import org.steelworks.gpu.fixture.OnDevice;
import org.steelworks.gpu.fixture.SharedPrefixPasses;
import org.steelworks.gpu.fixture.TinyModels;
import org.steelworks.gpu.kernel.KernelLibrary;
import org.steelworks.gpu.objective.CausalLmLoss;
import org.steelworks.gpu.tensor.DeviceTensor;
import org.steelworks.gpu.tensor.FlatVectors;
import org.steelworks.gpu.vector.PackedWeights;
import org.steelworks.gpu.vector.PagedCache;
import org.steelworks.gpu.vector.VectorModel;

/**
 * Tests the logits and gradients of a small model of each family against Hugging Face transformers.
 * {@code tools/make_family_cases.py} generates the cases.
 *
 * <p>Errors are relative to a tensor's largest magnitude. Each case records the error of transformers itself against
 * fp64, for each precision. The tolerance is ten times that error in fp32, and four times the much larger error in
 * bf16-mixed.
 */
public class ModelFamiliesGoldenTest {
    private static final String FOLDER = System.getProperty("steel.families", "families");
    private static final String CASE_PREFIX = System.getProperty("steel.families.case", "");
    private static final int BATCH_SIZE = 2;
    private static final int GRADIENT_SAMPLES = 24;

    @ParameterizedTest
    @EnumSource
    void shouldMatchTransformers(TrainSpec.Precision precision) {
        check(OnDevice.CPU, precision);
    }

    /** Checks every case whose head size the device supports, and returns their families. */
    public static Set<String> check(OnDevice.Target device, TrainSpec.Precision precision) {
        Set<String> families = new TreeSet<>();
        Map<String, HostTensor> expected = GoldenFiles.tensors(FOLDER + "/expected.safetensors");
        JsonNode cases = GoldenFiles.json(FOLDER + "/cases.json");
        assertThat(cases).isNotEmpty();
        device.run(library -> {
            for (Map.Entry<String, JsonNode> testCase : cases.properties()) {
                if (!testCase.getKey().startsWith(CASE_PREFIX)) {
                    continue;
                }
                ModelSpec spec =
                        ModelConfigReader.read(testCase.getValue().get("config").toString(), testCase.getKey());
                if (!OnDevice.supports(library, spec, precision)) {
                    continue;
                }
                families.add(spec.family());
                float[] goldenValues = GoldenFiles.floats(expected.get(testCase.getKey()));
                new Case(testCase.getKey(), ParameterTable.of(spec), testCase.getValue(), goldenValues, precision)
                        .check(library);
                // exercises the splitting of embeddings above 2 GiB, here with blocks of two rows
                ParameterTable splitTable = ParameterTable.of(spec, 4L * spec.hiddenSize());
                assertThat(splitTable.pieces())
                        .hasSizeGreaterThan(splitTable.parameters().size());
                new Case(testCase.getKey() + " in blocks", splitTable, testCase.getValue(), goldenValues, precision)
                        .check(library);
                if (!spec.needsGeneralBlock(testCase.getValue().get("ids").size() / BATCH_SIZE)) {
                    ParameterTable general = ParameterTable.of(TinyModels.onGeneralBlock(spec));
                    new Case(
                                    testCase.getKey() + " on the general block",
                                    general,
                                    testCase.getValue(),
                                    goldenValues,
                                    precision)
                            .check(library);
                }
            }
        });
        return families;
    }

    private static float[] floats(ByteBuffer bytes) {
        float[] values = new float[bytes.remaining() / Float.BYTES];
        bytes.asFloatBuffer().get(values);
        return values;
    }

    private static final class Case {
        private final String name;
        private final float[] expected;
        private final TrainSpec.Precision precision;
        private final ParameterTable table;
        private final List<Parameter> sortedParameters;
        private final int[] ids;
        private final int length;
        private final int vocabSize;
        private final double tolerance;

        Case(String name, ParameterTable table, JsonNode golden, float[] expected, TrainSpec.Precision precision) {
            this.name = name;
            this.expected = expected;
            this.precision = precision;
            this.table = table;
            this.sortedParameters = table.parameters().stream()
                    .filter(parameter -> !table.isBuffer(parameter))
                    .sorted(Comparator.comparing(Parameter::name))
                    .toList();
            this.ids = GoldenFiles.ints(golden.get("ids"));
            this.length = ids.length / BATCH_SIZE;
            this.vocabSize = table.spec().vocabSize();
            this.tolerance = golden.get("error").get(precision.key()).asDouble()
                    * (precision == TrainSpec.Precision.FP32 ? 10 : 4);
            String names = sortedParameters.stream().map(Parameter::name).collect(Collectors.joining(" "));
            assertThat(TinyModels.crc(names))
                    .as("%s has the parameters %s", name, names)
                    .isEqualTo(golden.get("parameters").asLong());
        }

        void check(KernelLibrary library) {
            FlatVectors weights = TinyModels.weightsSeededByName(table);
            try (SteelDecoder decoder = new SteelDecoder(library, table, precision);
                    DeviceVectors deviceWeights = decoder.bind(weights)) {
                ByteBuffer logits = AlignedBuffers.allocate(DType.F32, (long) ids.length * vocabSize);
                long[] longs = Arrays.stream(ids).asLongStream().toArray();
                decoder.logits(MicroBatch.of(longs, longs, BATCH_SIZE), deviceWeights, logits, () -> false);
                checkLogits("logits", floats(logits), 0);
                checkKvCacheDecoding(decoder, deviceWeights);
                checkStepsFromACachedPrefix(decoder, deviceWeights);
                checkCpuDecoder(weights);
                FlatVectors plain = gradient(decoder, weights, BATCH_SIZE, 0);
                checkGradient("gradient", plain);
                checkGradient(
                        "gradient with shared prefixes",
                        SharedPrefixPasses.run(decoder, deviceWeights, ids, length)
                                .getValue());
                checkGradient("gradient of a packed row", gradient(decoder, weights, 1, 0));
                checkGradient("gradient of uneven examples", gradient(decoder, weights, unevenExamples(), 0));
                assertThat(gradient(decoder, weights, BATCH_SIZE, table.spec().layers())
                                .buffers())
                        .as("%s: recomputed gradient", name)
                        .isEqualTo(plain.buffers());
            }
        }

        private FlatVectors gradient(SteelDecoder decoder, FlatVectors weights, int rows, int recomputeLayers) {
            int[] tokens = IntStream.range(0, ids.length)
                    .map(i -> i % length == 0
                            ? MarkedToken.withExampleStart(MarkedToken.context(ids[i]))
                            : MarkedToken.target(ids[i]))
                    .toArray();
            return gradient(decoder, weights, MicroBatch.ofRows(tokens, rows), recomputeLayers);
        }

        /** Packs each sequence as prefixes of very different lengths, which divide its targets, and then padding. */
        private MicroBatch unevenExamples() {
            IntStream.Builder tokens = IntStream.builder();
            for (int start = 0; start < ids.length; start += length) {
                int firstTarget = 1;
                for (int end : new int[] {2, 3, 7, 8, length}) {
                    tokens.add(MarkedToken.withExampleStart(MarkedToken.context(ids[start])));
                    for (int i = 1; i < end; i++) {
                        tokens.add(i < firstTarget ? ids[start + i] : MarkedToken.target(ids[start + i]));
                    }
                    firstTarget = end;
                }
                tokens.add(MarkedToken.padding(0)).add(MarkedToken.padding(0));
            }
            return MicroBatch.ofRows(tokens.build().toArray(), BATCH_SIZE);
        }

        private FlatVectors gradient(SteelDecoder decoder, FlatVectors weights, MicroBatch batch, int recomputeLayers) {
            FlatVectors gradient = FlatVectors.zeros(table);
            decoder.forwardBackward(
                    batch,
                    weights,
                    CausalLmLoss.plain(MicroBatch.IGNORE_INDEX),
                    gradient,
                    recomputeLayers,
                    SectionListener.NONE,
                    () -> false);
            return gradient;
        }

        /** Prefills a prompt in two chunks, then decodes one token for two sequences of different lengths. */
        private void checkKvCacheDecoding(SteelDecoder decoder, DeviceVectors weights) {
            ByteBuffer prefillLogits = AlignedBuffers.allocate(DType.F32, vocabSize);
            ByteBuffer stepLogits = AlignedBuffers.allocate(DType.F32, 3L * vocabSize);
            try (KvCache first = decoder.cache(length);
                    KvCache second = decoder.cache(length)) {
                decoder.prefill(Arrays.copyOfRange(ids, 0, 5), weights, first, () -> false)
                        .close();
                try (DeviceTensor h =
                        decoder.prefill(Arrays.copyOfRange(ids, 5, length - 1), weights, first, () -> false)) {
                    decoder.nextTokenLogits(h, weights, prefillLogits, () -> false);
                }
                decoder.prefill(Arrays.copyOfRange(ids, length, length + 7), weights, second, () -> false)
                        .close();
                decoder.decodeStep(
                        new int[] {ids[length - 1], ids[length + 7]},
                        weights,
                        List.of(first, second),
                        3,
                        stepLogits,
                        () -> false);
            }
            checkLogits("logits after a prompt", floats(prefillLogits), length - 2);
            checkLogits("logits of a step", Arrays.copyOfRange(floats(stepLogits), 0, vocabSize), length - 1);
            checkLogits(
                    "logits of a step's second row",
                    Arrays.copyOfRange(floats(stepLogits), vocabSize, 2 * vocabSize),
                    length + 7);
        }

        /** Decodes both sequences to their ends in one batch. The first continues a prefix that another cache had. */
        private void checkStepsFromACachedPrefix(SteelDecoder decoder, DeviceVectors weights) {
            int prefix = length / 2;
            ByteBuffer logits = AlignedBuffers.allocate(DType.F32, 2L * vocabSize);
            try (KvCache source = decoder.cache(length);
                    KvCache first = decoder.cache(length);
                    KvCache second = decoder.cache(length)) {
                decoder.prefill(Arrays.copyOf(ids, prefix), weights, source, () -> false)
                        .close();
                source.snapshot();
                decoder.prefill(new int[2], weights, source, () -> false).close();
                source.truncate(prefix);
                decoder.copyCachePrefix(source, first, prefix);
                while (second.length() < length) {
                    List<KvCache> rows = first.length() < length ? List.of(first, second) : List.of(second);
                    int[] positions = rows.stream()
                            .mapToInt(cache -> cache.length() + (cache.equals(first) ? 0 : length))
                            .toArray();
                    int[] next = Arrays.stream(positions).map(at -> ids[at]).toArray();
                    decoder.decodeStep(next, weights, rows, 2, logits, () -> false);
                    for (int row = 0; row < positions.length; row++) {
                        float[] actual = Arrays.copyOfRange(floats(logits), row * vocabSize, (row + 1) * vocabSize);
                        checkLogits("step at position " + positions[row], actual, positions[row]);
                    }
                }
            }
        }

        /** Prefills the first sequence in two chunks, batching the second chunk with the other sequence. */
        private void checkCpuDecoder(FlatVectors weights) {
            PackedWeights packed = new PackedWeights(table, false);
            try {
                packed.fill(PackedWeights.Source.of(weights));
            } catch (IOException e) {
                throw new UncheckedIOException(e);
            }
            try (VectorModel model = new VectorModel(packed, 2)) {
                PagedCache first = new PagedCache(table.spec());
                model.forward(List.of(new VectorModel.SequenceChunk(first, Arrays.copyOf(ids, 5))), () -> false);
                model.logits(0, 5, (logits, row) -> checkLogits("CPU decoder", logits, row));
                model.forward(
                        List.of(
                                new VectorModel.SequenceChunk(first, Arrays.copyOfRange(ids, 5, length)),
                                new VectorModel.SequenceChunk(
                                        new PagedCache(table.spec()), Arrays.copyOfRange(ids, length, 2 * length))),
                        () -> false);
                model.logits(0, 2 * length - 5, (logits, row) -> checkLogits("CPU decoder", logits, 5 + row));
            }
        }

        private void checkLogits(String label, float[] actual, int firstPosition) {
            double maxMagnitude = IntStream.range(0, ids.length * vocabSize)
                    .mapToDouble(i -> Math.abs(expected[i]))
                    .max()
                    .orElseThrow();
            double difference = IntStream.range(0, actual.length)
                    .mapToDouble(i -> Math.abs(actual[i] - expected[firstPosition * vocabSize + i]))
                    .max()
                    .orElseThrow();
            assertThat(difference / maxMagnitude).as("%s: %s", name, label).isLessThanOrEqualTo(tolerance);
        }

        /**
         * Compares gradients with the golden array. After the logits, the array holds each parameter's gradient norm,
         * maximum magnitude and evenly spaced sample elements.
         */
        private void checkGradient(String label, FlatVectors gradient) {
            FloatBuffer golden = FloatBuffer.wrap(expected).position(ids.length * vocabSize);
            for (Parameter parameter : sortedParameters) {
                float[] actual = new float[(int) parameter.length()];
                table.pieces().stream()
                        .filter(piece -> piece.parameter().equals(parameter))
                        .forEach(piece -> gradient.bytes(piece).asFloatBuffer().get(actual, (int) piece.first(), (int)
                                piece.length()));
                double norm = Math.sqrt(IntStream.range(0, actual.length)
                        .mapToDouble(i -> (double) actual[i] * actual[i])
                        .sum());
                double difference = Math.abs(norm / golden.get() - 1);
                float maxMagnitude = golden.get();
                int count = Math.min(GRADIENT_SAMPLES, actual.length);
                for (int i = 0; i < count; i++) {
                    float sample = actual[i * (actual.length - 1) / Math.max(1, count - 1)];
                    difference = Math.max(difference, Math.abs(sample - golden.get()) / maxMagnitude);
                }
                assertThat(difference)
                        .as("%s: %s of %s", name, label, parameter.name())
                        .isLessThanOrEqualTo(tolerance);
            }
            assertThat(golden.remaining()).isZero();
            assertThat(table.pieces())
                    .filteredOn(piece -> table.isBuffer(piece.parameter()))
                    .allMatch(piece -> gradient.bytes(piece).asFloatBuffer().get() == 0);
        }
    }
}
