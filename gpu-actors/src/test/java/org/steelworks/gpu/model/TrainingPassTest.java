package org.steelworks.gpu.model;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.nio.ByteBuffer;
import java.nio.FloatBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.steelworks.core.model.ParameterTable;
import org.steelworks.core.spec.TrainSpec;
import org.steelworks.core.tensor.HostTensor;
import org.steelworks.gpu.fixture.GoldenFiles;
import org.steelworks.gpu.fixture.OnDevice;
import org.steelworks.gpu.fixture.TestVectors;
import org.steelworks.gpu.fixture.TinyModels;
import org.steelworks.gpu.kernel.KernelLibrary;
import org.steelworks.gpu.objective.CausalLmLoss;
import org.steelworks.gpu.tensor.FlatVectors;
import org.steelworks.gpu.tensor.Placement;

class TrainingPassTest {
    private static final String VARIANT = "raw_raw_gqa2";
    private static final CausalLmLoss LOSS = CausalLmLoss.plain(500);

    private final ParameterTable table = TinyModels.table(VARIANT);
    private final FlatVectors weights = TinyModels.weights(VARIANT);
    private final MicroBatch batch = TinyModels.batch(VARIANT);

    /** The placement under test. */
    Placement placement() {
        return Placement.HOST;
    }

    private void onDevice(OnDevice.Body body) {
        OnDevice.run(placement(), body);
    }

    private MicroBatchLoss forwardBackward(SteelDecoder decoder, FlatVectors gradient) {
        return decoder.forwardBackward(batch, weights, LOSS, gradient, 0, SectionListener.NONE, () -> false);
    }

    /** Accumulates gradients over one forward and backward pass for each loss scale in {@code lossScales}. */
    private FlatVectors accumulateGradients(SteelDecoder decoder, double... lossScales) {
        FlatVectors gradient = FlatVectors.zeros(table);
        try (DeviceVectors deviceWeights = decoder.bind(weights);
                DeviceVectors deviceGradient = placement().sharesHostMemory()
                        ? decoder.bindWithoutLoading(gradient)
                        : decoder.deviceOnlyGradient()) {
            for (int i = 0; i < lossScales.length; i++) {
                GradientTarget target = new GradientTarget(deviceGradient, i > 0, lossScales[i]);
                decoder.forwardBackward(batch, deviceWeights, LOSS, target, 0, SectionListener.NONE, () -> false);
            }
            for (int section = 0; section < table.sections(); section++) {
                deviceGradient.store(section, gradient);
            }
        }
        return gradient;
    }

    private FlatVectors nanFilled() {
        FlatVectors vectors = FlatVectors.zeros(table);
        for (int i = 0; i < table.vectors().size(); i++) {
            FloatBuffer floats = vectors.bytes(i).asFloatBuffer();
            while (floats.hasRemaining()) {
                floats.put(Float.NaN);
            }
        }
        return vectors;
    }

    @Test
    void shouldOverwriteTheWholeGradient() {
        onDevice(library -> {
            try (SteelDecoder decoder = new SteelDecoder(library, table, TrainSpec.Precision.FP32)) {
                FlatVectors clean = FlatVectors.zeros(table);
                FlatVectors nanFilled = nanFilled();
                forwardBackward(decoder, clean);
                forwardBackward(decoder, nanFilled);
                assertSameBits(nanFilled, clean);
            }
        });
    }

    @Test
    void accumulatingTwiceDoublesTheGradient() {
        onDevice(library -> {
            try (SteelDecoder decoder = new SteelDecoder(library, table, TrainSpec.Precision.FP32)) {
                FlatVectors once = accumulateGradients(decoder, 1);
                FlatVectors twice = accumulateGradients(decoder, 1, 1);
                // g + g is exact, but the LM head and embedding gradients accumulate row by row, which adds rounding
                // error.
                assertClose(twice, once, 2, 1e-6);
            }
        });
    }

    @Test
    void powerOfTwoLossScaleIsExact() {
        onDevice(library -> {
            try (SteelDecoder decoder = new SteelDecoder(library, table, TrainSpec.Precision.FP32)) {
                FlatVectors unscaled = accumulateGradients(decoder, 1);
                FlatVectors half = accumulateGradients(decoder, 0.5);
                assertClose(half, unscaled, 0.5, 0);
            }
        });
    }

    @Test
    void activationCheckpointingIsBitwiseIdentical() {
        onDevice(library -> {
            try (SteelDecoder decoder = new SteelDecoder(library, table, TrainSpec.Precision.FP32)) {
                FlatVectors baseline = FlatVectors.zeros(table);
                double loss = forwardBackward(decoder, baseline).value();
                for (int layers = 1; layers <= table.spec().layers(); layers++) {
                    FlatVectors recomputed = FlatVectors.zeros(table);
                    MicroBatchLoss recomputedLoss = decoder.forwardBackward(
                            batch, weights, LOSS, recomputed, layers, SectionListener.NONE, () -> false);
                    assertThat(recomputedLoss.value()).isEqualTo(loss);
                    assertSameBits(recomputed, baseline);
                }
            }
        });
    }

    @Test
    void shouldNotReadASectionBeforeItsForwardHook() {
        onDevice(library -> {
            try (SteelDecoder decoder = new SteelDecoder(library, table, TrainSpec.Precision.FP32)) {
                FlatVectors expected = FlatVectors.zeros(table);
                forwardBackward(decoder, expected);
                FlatVectors lazyWeights = FlatVectors.zeros(table);
                FlatVectors gradient = FlatVectors.zeros(table);
                List<Integer> sections = new ArrayList<>();
                SectionListener loadWeightsHook = new SectionListener() {
                    @Override
                    public void onGradient(int section) {}

                    @Override
                    public void beforeForward(int section) {
                        sections.add(section);
                        table.vectors().stream()
                                .filter(vector -> vector.section() == section)
                                .forEach(vector ->
                                        lazyWeights.bytes(vector.ordinal()).put(weights.bytes(vector.ordinal())));
                    }
                };
                decoder.forwardBackward(batch, lazyWeights, LOSS, gradient, 1, loadWeightsHook, () -> false);
                assertThat(sections)
                        .isEqualTo(java.util.stream.IntStream.range(0, table.sections())
                                .boxed()
                                .toList());
                assertSameBits(gradient, expected);
            }
        });
    }

    @Test
    void sectionGradientIsCompleteWhenItsHookFires() {
        onDevice(library -> {
            try (SteelDecoder decoder = new SteelDecoder(library, table, TrainSpec.Precision.FP32)) {
                FlatVectors expected = FlatVectors.zeros(table);
                forwardBackward(decoder, expected);
                FlatVectors gradient = FlatVectors.zeros(table);
                List<Integer> sections = new ArrayList<>();
                decoder.forwardBackward(
                        batch,
                        weights,
                        LOSS,
                        gradient,
                        0,
                        section -> {
                            sections.add(section);
                            table.vectors().stream()
                                    .filter(vector -> vector.section() == section)
                                    .forEach(vector -> assertThat(gradient.bytes(vector.ordinal()))
                                            .isEqualTo(expected.bytes(vector.ordinal())));
                        },
                        () -> false);
                assertThat(sections).containsExactly(4, 3, 2, 1, 0);
            }
        });
    }

    @Test
    void tiedWeightGradientSumsEmbeddingAndLmHeadGradients() {
        ParameterTable tiedTable = ParameterTable.of(TinyModels.tied(table.spec()));
        Map<String, HostTensor> stateDict = new HashMap<>(weights.tensors());
        HostTensor embedding = stateDict.get("model.embed_tokens.weight");
        stateDict.put("lm_head.weight", embedding);
        FlatVectors untiedWeights = TestVectors.of(table, stateDict);
        FlatVectors tiedWeights = TestVectors.of(tiedTable, stateDict);
        onDevice(library -> {
            FlatVectors untied = FlatVectors.zeros(table);
            FlatVectors tied = FlatVectors.zeros(tiedTable);
            double untiedLoss = gradient(library, table, untiedWeights, untied);
            assertThat(gradient(library, tiedTable, tiedWeights, tied)).isEqualTo(untiedLoss);
            float[] input = GoldenFiles.floats(untied.tensors().get("model.embed_tokens.weight"));
            float[] output = GoldenFiles.floats(untied.tensors().get("lm_head.weight"));
            float[] both = GoldenFiles.floats(tied.tensors().get("model.embed_tokens.weight"));
            for (int i = 0; i < both.length; i++) {
                // With tied weights, embedding rows accumulate onto the LM head's gradient instead of zero. This adds a
                // few fp32 roundings of values below 0.1.
                assertThat((double) both[i]).isCloseTo((double) input[i] + output[i], within(1e-7));
            }
            assertThat(GoldenFiles.floats(tied.tensors().get("model.layers.0.mlp.up_proj.weight")))
                    .isEqualTo(GoldenFiles.floats(untied.tensors().get("model.layers.0.mlp.up_proj.weight")));
        });
    }

    private double gradient(KernelLibrary library, ParameterTable model, FlatVectors weights, FlatVectors gradient) {
        try (SteelDecoder decoder = new SteelDecoder(library, model, TrainSpec.Precision.FP32)) {
            return decoder.forwardBackward(batch, weights, LOSS, gradient, 0, SectionListener.NONE, () -> false)
                    .value();
        }
    }

    @Test
    void allIgnoredTargetsGiveNanLossAndZeroGradient() {
        onDevice(library -> {
            try (SteelDecoder decoder = new SteelDecoder(library, table, TrainSpec.Precision.FP32)) {
                long[] ids = new long[2 * 48];
                long[] targets = new long[ids.length];
                Arrays.fill(targets, 500);
                FlatVectors gradient = nanFilled();
                MicroBatchLoss loss = decoder.forwardBackward(
                        MicroBatch.of(ids, targets, 2), weights, LOSS, gradient, 0, SectionListener.NONE, () -> false);
                assertThat(loss.value()).isNaN();
                assertThat(loss.targetCount()).isZero();
                assertClose(gradient, FlatVectors.zeros(table), 1, 0);
            }
        });
    }

    @Test
    void cancellingAtAnyPointFreesEverything() {
        onDevice(library -> {
            try (SteelDecoder decoder = new SteelDecoder(library, table, TrainSpec.Precision.FP32)) {
                FlatVectors target = FlatVectors.zeros(table);
                forwardBackward(decoder, target);
                long openTensorsBefore = library.memory().openTensors();
                // There are 8 cancellation checks: 3 forward layers, 1 LM head chunk, 3 backward layers and the
                // embedding.
                for (int calls = 0; calls < 8; calls++) {
                    int[] remainingChecks = {calls};
                    assertThatThrownBy(() -> decoder.forwardBackward(
                                    batch,
                                    weights,
                                    LOSS,
                                    target,
                                    1,
                                    SectionListener.NONE,
                                    () -> remainingChecks[0]-- == 0))
                            .isInstanceOf(ComputeCancelled.class);
                    assertThat(library.memory().openTensors()).isEqualTo(openTensorsBefore);
                }
                int[] remainingChecks = {8};
                decoder.forwardBackward(
                        batch, weights, LOSS, target, 1, SectionListener.NONE, () -> remainingChecks[0]-- == 0);
            }
        });
    }

    @Test
    void shouldRejectOutOfVocabularyIdsWithTheirPosition() {
        onDevice(library -> {
            try (SteelDecoder decoder = new SteelDecoder(library, table, TrainSpec.Precision.FP32)) {
                long[] ids = new long[8];
                long[] targets = new long[8];
                ids[5] = 512;
                assertThatThrownBy(() -> decoder.forwardBackward(
                                MicroBatch.of(ids, targets, 2),
                                weights,
                                LOSS,
                                FlatVectors.zeros(table),
                                0,
                                SectionListener.NONE,
                                () -> false))
                        .hasMessage("token id 512 of sequence 1, position 1 is outside the vocabulary of 512");
            }
        });
    }

    @Test
    void repeatedPassesDoNotLeakMemory() {
        onDevice(library -> {
            try (SteelDecoder decoder = new SteelDecoder(library, table, TrainSpec.Precision.FP32)) {
                FlatVectors target = FlatVectors.zeros(table);
                for (int i = 0; i < 50; i++) {
                    forwardBackward(decoder, target);
                }
                long openTensorsBefore = library.memory().openTensors();
                long before = ProcessMemory.residentBytes();
                for (int i = 0; i < 200; i++) {
                    forwardBackward(decoder, target);
                }
                assertThat(library.memory().openTensors()).isEqualTo(openTensorsBefore);
                // One pass allocates over 1 MB of native tensors, so 200 leaked passes would exceed this bound. The
                // Java heap varies by less.
                assertThat(ProcessMemory.residentBytes() - before).isLessThan(64L << 20);
            }
        });
    }

    private static org.assertj.core.data.Offset<Double> within(double bound) {
        return org.assertj.core.api.Assertions.within(bound);
    }

    private void assertSameBits(FlatVectors actual, FlatVectors expected) {
        for (int i = 0; i < table.vectors().size(); i++) {
            ByteBuffer bytes = actual.bytes(i);
            assertThat(bytes.mismatch(expected.bytes(i)))
                    .as("flat vector %d", i)
                    .isEqualTo(-1);
        }
    }

    /** Asserts actual = factor x expected, within {@code tolerance} relative to each vector's largest magnitude. */
    private void assertClose(FlatVectors actual, FlatVectors expected, double factor, double tolerance) {
        for (int v = 0; v < table.vectors().size(); v++) {
            FloatBuffer a = actual.bytes(v).asFloatBuffer();
            FloatBuffer b = expected.bytes(v).asFloatBuffer();
            double largest = 0;
            double difference = 0;
            for (int i = 0; i < a.limit(); i++) {
                largest = Math.max(largest, Math.abs(factor * b.get(i)));
                difference = Math.max(difference, Math.abs(a.get(i) - factor * b.get(i)));
            }
            assertThat(difference).as("flat vector %d", v).isLessThanOrEqualTo(tolerance * largest);
        }
    }
}
