package org.steelworks.eval.inference;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.within;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.BitSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.steelworks.checkpoint.huggingface.WeightSource;
import org.steelworks.core.model.Parameter;
import org.steelworks.core.model.ParameterInit;
import org.steelworks.core.model.ParameterTable;
import org.steelworks.core.spec.BlockSpec;
import org.steelworks.core.spec.FeedForwardSpec;
import org.steelworks.core.spec.LayerType;
import org.steelworks.core.spec.ModelSpec;
import org.steelworks.eval.score.Likelihood;
import org.steelworks.gpu.generate.LogitAdjustments;
import org.steelworks.gpu.generate.Sampling;
import org.steelworks.gpu.kernel.DeviceSettings;
import org.steelworks.gpu.kernel.DeviceThread;

/** Tests scoring and rounding at sizes that take their loops through three rounds. */
class InferenceSizesTest {
    private static final int VOCABULARY = 131;

    private final Random random = new Random(1);

    private static ModelSpec model(LayerType type) {
        return ModelSpec.builder()
                .vocabSize(VOCABULARY)
                .hiddenSize(10)
                .layers(2)
                .maxPositions(1024)
                .initializerRange(0.3)
                .heads(2, 1)
                .headSize(4)
                .window(70)
                .feedForward(FeedForwardSpec.swiGlu(9))
                .blocks(BlockSpec.builder()
                        .layerTypes(List.of(type, LayerType.FULL_ATTENTION))
                        .convTaps(3)
                        .deltaRule(new BlockSpec.DeltaRule(1, 2, 4, 4))
                        .build())
                .build();
    }

    /**
     * The continuations leave the first one in its first, second and third chunk, and have up to three chunks of their
     * own. The reference is libtorch's loss of a whole sequence in one pass.
     */
    @ParameterizedTest
    @EnumSource(names = {"FULL_ATTENTION", "SLIDING_ATTENTION", "LINEAR_ATTENTION"})
    void shouldScoreContinuationsOfSeveralChunks(LayerType type) throws IOException {
        checkContinuations(model(type));
    }

    /** The CPU decoder runs the last two layers only from the first scored token of a chunk. */
    @Test
    void shouldScoreContinuationsWithLayersThatReadKeys() throws IOException {
        checkContinuations(model(LayerType.SLIDING_ATTENTION).toBuilder()
                .layers(4)
                .blocks(BlockSpec.builder()
                        .layerTypes(List.of(LayerType.SLIDING_ATTENTION, LayerType.FULL_ATTENTION))
                        .sharedKeys(new BlockSpec.SharedKeys(2, true))
                        .layerInputs(new BlockSpec.LayerInputs(6, 0))
                        .with(BlockSpec.Option.GELU)
                        .logitCap(2)
                        .build())
                .build());
    }

    private void checkContinuations(ModelSpec spec) throws IOException {
        int[] first = random.ints(300, 0, VOCABULARY).toArray();
        List<Continuation> continuations = new ArrayList<>(List.of(new Continuation(first, 2)));
        for (int[] sharedAndLength :
                new int[][] {{0, 270}, {64, 400}, {128, 257}, {129, 130}, {256, 258}, {280, 570}}) {
            int[] ids = random.ints(sharedAndLength[1], 0, VOCABULARY).toArray();
            System.arraycopy(first, 0, ids, 0, sharedAndLength[0]);
            continuations.add(new Continuation(ids, Math.max(2, sharedAndLength[0] - 40)));
        }
        WeightSource weights = (parameter, from, out) -> ParameterInit.fill(parameter, 1, from, out.asFloatBuffer());

        try (LanguageModel model = LanguageModel.untrained(spec, 1, null, ModelDevice.cpu(1));
                DeviceThread device = DeviceThread.start(DeviceSettings.DEFAULT)) {
            List<Likelihood> scores = model.likelihoods(continuations, () -> false);
            device.call("compare", () -> {
                try (TorchBackend torch = TorchBackend.open(ParameterTable.of(spec), weights, ModelDevice.cpu(1))) {
                    List<Likelihood> torchScores = torch.likelihoods(continuations, () -> false);
                    for (int i = 0; i < continuations.size(); i++) {
                        int[] ids = continuations.get(i).ids();
                        int[] context = Arrays.copyOf(ids, continuations.get(i).firstScoredIndex());
                        double expected = torch.loss(context, -100, () -> false).sum()
                                - torch.loss(ids, -100, () -> false).sum();

                        // Each of up to 600 terms is rounded by 1e-6, and a wrong one errs by about 0.3.
                        assertThat(scores.get(i).logProb()).isCloseTo(expected, within(5e-3));
                        assertThat(torchScores.get(i).logProb()).isCloseTo(expected, within(5e-3));
                    }
                }
                return null;
            });
        }
    }

    /** Each matrix has at least three blocks of 32 weights, of which the last is incomplete. */
    @ParameterizedTest
    @ValueSource(ints = {4, 8})
    void shouldRoundEachBlockToItsOwnScale(int bits) throws IOException {
        ParameterTable table = ParameterTable.of(model(LayerType.FULL_ATTENTION));
        WeightSource original = (parameter, from, out) -> ParameterInit.fill(parameter, 1, from, out.asFloatBuffer());

        for (String name : List.of("lm_head.weight", "model.layers.1.mlp.up_proj.weight")) {
            float[] values = read(original, table.find(name));
            int levels = 1 << ((name.startsWith("lm_head") ? Math.max(6, bits) : bits) - 1);
            float[] expected = new float[values.length];
            for (int i = 0; i < values.length; i++) {
                double largest = IntStream.range(i / 32 * 32, Math.min(values.length, i / 32 * 32 + 32))
                        .mapToDouble(k -> Math.abs(values[k]))
                        .max()
                        .orElseThrow();
                float step = (float) largest / levels;
                expected[i] = (float) Math.rint(values[i] / step) * step;
            }

            assertThat(read(new RoundedWeights(table, original, bits), table.find(name)))
                    .isEqualTo(expected);
        }
    }

    private static float[] read(WeightSource source, Parameter parameter) throws IOException {
        float[] values = new float[(int) parameter.length()];
        ByteBuffer bytes = ByteBuffer.allocate(values.length * Float.BYTES).order(ByteOrder.LITTLE_ENDIAN);
        source.read(parameter, 0, bytes);
        bytes.clear().asFloatBuffer().get(values);
        return values;
    }

    /** Bit i of {@code given} says whether the request has option i. */
    @Test
    void shouldTakeEachSamplingOptionFromTheRequestOrElseFromTheModel() {
        GenerationDefaults defaults = new GenerationDefaults(true, 0.6, 20, 0.95, 0.01, 1.1);
        LogitAdjustments adjustments = new LogitAdjustments(0.4, 0.2, Map.of(1, 2.0));
        for (int given = 0; given < 32; given++) {
            BitSet has = BitSet.valueOf(new long[] {given});
            GenerationDefaults.Overrides overrides = new GenerationDefaults.Overrides(
                    Optional.of(1.5).filter(value -> has.get(0)),
                    Optional.of(7).filter(value -> has.get(1)),
                    Optional.of(0.5).filter(value -> has.get(2)),
                    Optional.of(0.2).filter(value -> has.get(3)),
                    Optional.of(1.3).filter(value -> has.get(4)));

            assertThat(defaults.sampling(overrides, 9, adjustments))
                    .isEqualTo(new Sampling(
                            has.get(0) ? 1.5 : 0.6,
                            has.get(1) ? 7 : 20,
                            has.get(2) ? 0.5 : 0.95,
                            has.get(3) ? 0.2 : 0.01,
                            has.get(4) ? 1.3 : 1.1,
                            9,
                            adjustments));
            Sampling ofGreedyModel = GenerationDefaults.GREEDY.sampling(overrides, 9, adjustments);
            assertThat(ofGreedyModel.greedy()).isEqualTo(given % 16 == 0);
            assertThat(ofGreedyModel.repetitionPenalty()).isEqualTo(has.get(4) ? 1.3 : 1);
            assertThat(ofGreedyModel.adjustments()).isEqualTo(adjustments);
        }
    }
}
