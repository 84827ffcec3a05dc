package org.steelworks.gpu.model;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.nio.ByteBuffer;
import java.nio.FloatBuffer;
import java.util.Arrays;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.steelworks.core.example.MarkedToken;
import org.steelworks.core.generation.Arithmetic;
import org.steelworks.core.model.Parameter;
import org.steelworks.core.model.ParameterTable;
import org.steelworks.core.spec.AttentionSpec;
import org.steelworks.core.spec.BlockSpec;
import org.steelworks.core.spec.LayerType;
import org.steelworks.core.spec.LoraSpec;
import org.steelworks.core.spec.ModelSpec;
import org.steelworks.core.spec.TrainSpec;
import org.steelworks.core.tensor.AlignedBuffers;
import org.steelworks.core.tensor.DType;
import org.steelworks.gpu.fixture.LayerModels;
import org.steelworks.gpu.fixture.OnDevice;
import org.steelworks.gpu.fixture.TinyModels;
import org.steelworks.gpu.kernel.KernelLibrary;
import org.steelworks.gpu.objective.CausalLmLoss;
import org.steelworks.gpu.tensor.FlatVectors;

/** Tests what must hold for the general block in any family. {@link ModelFamiliesGoldenTest} tests its values. */
class GeneralBlockTest {
    /** Two orders of the same fp32 sums differ by a few units of 1e-7. A wrong term differs by about 1. */
    private static final double ROUNDING = 2e-5;

    private static final int LENGTH = 16;

    private static ModelSpec llama(int window) {
        return LayerModels.of(LayerType.FULL_ATTENTION, LayerType.FULL_ATTENTION).toBuilder()
                .attentionBias(AttentionSpec.Bias.ALL)
                .window(window)
                .blocks(BlockSpec.STANDARD)
                .build();
    }

    @ParameterizedTest
    @ValueSource(strings = {"", "k_proj v_proj o_proj up_proj", "model.layers.1.mlp.down_proj"})
    void shouldGiveTheGradientsOfLlamasOwnKernels(String targets) {
        ModelSpec spec = llama(0).withLora(targets.isEmpty() ? null : new LoraSpec(2, 3, List.of(targets.split(" "))));
        MicroBatch batch = packed(LayerModels.tokens(1, 2 * LENGTH), 2, 0, 6, LENGTH);
        OnDevice.run(library -> assertClose(
                gradient(library, TinyModels.onGeneralBlock(spec), batch, 1), gradient(library, spec, batch, 1), 1));
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void shouldAddToTheGradientOfAnEarlierMicroBatch(boolean lora) {
        ModelSpec base = LayerModels.of(LayerType.values());
        ModelSpec spec = lora ? base.withLora(LoraSpec.allLinear(base, 2, 3)) : base;
        MicroBatch batch = packed(LayerModels.tokens(2, LENGTH), 1, 0, 6);
        OnDevice.run(library -> {
            long tensors = library.memory().openTensors();
            assertClose(gradient(library, spec, batch, 2), gradient(library, spec, batch, 1), 2);
            assertThat(library.memory().openTensors()).isEqualTo(tensors);
        });
    }

    @ParameterizedTest
    @EnumSource
    void shouldPassNothingFromOnePackedExampleToTheNext(LayerType type) {
        int secondStart = 7;
        int[] tokens = LayerModels.tokens(3, LENGTH);
        int[] changed = tokens.clone();
        Arrays.fill(changed, 0, secondStart, 1);
        int split = secondStart * LayerModels.VOCABULARY;
        OnDevice.run(library -> {
            FloatBuffer first = logits(library, LayerModels.of(type), packed(tokens, 1, 0, secondStart));
            FloatBuffer second = logits(library, LayerModels.of(type), packed(changed, 1, 0, secondStart));

            assertThat(second.slice(0, split)).isNotEqualTo(first.slice(0, split));
            assertThat(second.position(split)).isEqualTo(first.position(split));
        });
    }

    @Test
    void shouldKeepTheBitsAndTheKernelsOfMistralWithinItsWindow() {
        MicroBatch batch = packed(LayerModels.tokens(4, LENGTH), 1, 0);
        OnDevice.run(library -> {
            List<ByteBuffer> withoutWindow =
                    gradient(library, llama(0), batch, 1).buffers();

            assertThat(gradient(library, llama(LENGTH), batch, 1).buffers()).isEqualTo(withoutWindow);
            assertThat(gradient(library, llama(4), batch, 1).buffers()).isNotEqualTo(withoutWindow);
        });
        List<String> kernels = TrainingKernels.of(llama(0), null, Arithmetic.NEWEST, LENGTH);
        assertThat(TrainingKernels.of(llama(LENGTH), null, Arithmetic.NEWEST, LENGTH))
                .isEqualTo(kernels);
        assertThat(TrainingKernels.of(llama(4), null, Arithmetic.NEWEST, LENGTH))
                .contains("block_backward");
    }

    @Test
    void shouldRefuseACacheBeyondTheWindowInADecoderForShorterSequences() {
        ParameterTable table = ParameterTable.of(llama(LENGTH));
        OnDevice.run(library -> {
            try (SteelDecoder decoder =
                    new SteelDecoder(library, table, TrainSpec.Precision.FP32, Arithmetic.NEWEST, LENGTH)) {
                assertThat(decoder.decoding().usesGeneralBlock()).isFalse();
                assertThatThrownBy(() -> decoder.cache(LENGTH + 1)).hasMessageContaining("exceed the model's window");
            }
        });
    }

    @Test
    void shouldTurnSegmentsIntoSpans() {
        // Two rows of 10 tokens. The first has two examples and padding, and the second has one example.
        long[] examples = {0, 0, 3, 0, 3, 0, 3, 8, 3, 8, 1, 0, 10, 0, 10};
        // A prompt of 4 tokens with two answers, and then a sequence that shares nothing.
        long[] group = {0, 0, 4, 0, 4, 0, 4, 6, 4, 6, 0, 6, 9, 6, 9, 0, 4, 9, 0, 4, 0, 9, 12, 9, 12};

        assertThat(Spans.ofSegments(examples, 2, 10)).containsExactly(3, 0, 5, 0, 2, 1, 10, 0);
        assertThat(Spans.ofSegments(group, 1, 12)).containsExactly(4, 0, 2, 3, 3, 3, 3, 0);
        assertThat(Spans.ofCached(2, 5, 1)).containsExactly(1, 2, 1, 2, 3, 1);
    }

    private static MicroBatch packed(int[] ids, int rows, int... starts) {
        int[] tokens = Arrays.stream(ids).map(MarkedToken::target).toArray();
        for (int start : starts) {
            tokens[start] = MarkedToken.withExampleStart(MarkedToken.context(ids[start]));
        }
        return MicroBatch.ofRows(tokens, rows);
    }

    private static FloatBuffer logits(KernelLibrary library, ModelSpec spec, MicroBatch batch) {
        ParameterTable table = ParameterTable.of(spec);
        ByteBuffer out = AlignedBuffers.allocate(DType.F32, (long) batch.tokenCount() * spec.vocabSize());
        try (SteelDecoder decoder = new SteelDecoder(library, table, TrainSpec.Precision.FP32);
                DeviceVectors weights = decoder.bind(TinyModels.weightsSeededByName(table))) {
            decoder.logits(batch, weights, out, () -> false);
        }
        return out.asFloatBuffer();
    }

    /** Returns the sum of the gradients of several passes over the same batch. */
    private static FlatVectors gradient(KernelLibrary library, ModelSpec spec, MicroBatch batch, int passes) {
        ParameterTable table = ParameterTable.of(spec);
        FlatVectors gradient = FlatVectors.zeros(table);
        try (SteelDecoder decoder = new SteelDecoder(library, table, TrainSpec.Precision.FP32);
                DeviceVectors base = decoder.bind(TinyModels.weightsSeededByName(table.base()));
                DeviceVectors weights = decoder.bind(TinyModels.weightsSeededByName(table));
                DeviceVectors deviceGradient = decoder.bind(gradient)) {
            weights.attachToBase(base);
            for (int pass = 0; pass < passes; pass++) {
                decoder.forwardBackward(
                        batch,
                        weights,
                        CausalLmLoss.plain(MicroBatch.IGNORE_INDEX),
                        new GradientTarget(deviceGradient, pass > 0, 1),
                        0,
                        SectionListener.NONE,
                        () -> false);
            }
            OnDevice.store(deviceGradient, gradient);
        }
        return gradient;
    }

    private static void assertClose(FlatVectors actual, FlatVectors expected, int factor) {
        for (Parameter parameter : expected.table().parameters()) {
            FloatBuffer found = actual.bytes(parameter).asFloatBuffer();
            FloatBuffer wanted = expected.bytes(parameter).asFloatBuffer();
            double largest = IntStream.range(0, wanted.limit())
                    .mapToDouble(i -> Math.abs(factor * wanted.get(i)))
                    .max()
                    .orElseThrow();
            double difference = IntStream.range(0, wanted.limit())
                    .mapToDouble(i -> Math.abs(found.get(i) - factor * wanted.get(i)))
                    .max()
                    .orElseThrow();
            assertThat(difference / largest).as(parameter.name()).isLessThan(ROUNDING);
        }
    }
}
