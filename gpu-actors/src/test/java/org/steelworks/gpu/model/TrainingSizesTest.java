package org.steelworks.gpu.model;

import static org.assertj.core.api.Assertions.assertThat;
import static org.steelworks.gpu.fixture.WholeResults.assertClose;

import java.nio.ByteBuffer;
import java.nio.FloatBuffer;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;
import org.steelworks.core.example.MarkedToken;
import org.steelworks.core.generation.Arithmetic;
import org.steelworks.core.model.ParameterTable;
import org.steelworks.core.spec.BlockSpec;
import org.steelworks.core.spec.LayerType;
import org.steelworks.core.spec.LoraSpec;
import org.steelworks.core.spec.ModelSpec;
import org.steelworks.core.spec.TrainSpec;
import org.steelworks.core.tensor.AlignedBuffers;
import org.steelworks.core.tensor.DType;
import org.steelworks.gpu.fixture.BlockModels;
import org.steelworks.gpu.fixture.BoundModel;
import org.steelworks.gpu.fixture.CpuLogits;
import org.steelworks.gpu.fixture.Examples;
import org.steelworks.gpu.fixture.LayerModels;
import org.steelworks.gpu.fixture.OnDevice;
import org.steelworks.gpu.fixture.PlainModel;
import org.steelworks.gpu.fixture.Tape.Value;
import org.steelworks.gpu.fixture.TestVectors;
import org.steelworks.gpu.fixture.WholeResults;
import org.steelworks.gpu.objective.CausalLmLoss;
import org.steelworks.gpu.objective.TokenObjective;
import org.steelworks.gpu.tensor.FlatVectors;

/** Compares whole results of the training pass with {@link PlainModel}, at sizes that take its loops through three rounds. */
class TrainingSizesTest {
    /** A chunk takes decays as differences of their fp32 sums, which reach 3,000 here and then err by 2e-4. */
    private static final double DECAY_TOLERANCE = 2e-3;

    private final Random random = new Random(1);

    private int[] tokens(int count) {
        return random.ints(count, 0, LayerModels.VOCABULARY).toArray();
    }

    private static ModelSpec narrow(int window, LayerType... layers) {
        return LayerModels.of(layers).toBuilder()
                .hiddenSize(8)
                .heads(2, 1)
                .maxPositions(8192)
                .window(window)
                .build();
    }

    private static ModelSpec llama() {
        return narrow(0, LayerType.FULL_ATTENTION).toBuilder()
                .blocks(BlockSpec.STANDARD)
                .build();
    }

    private static ModelSpec withAdapter(ModelSpec spec, boolean lora) {
        return lora ? spec.withLora(LoraSpec.allLinear(spec, 3, 5)) : spec;
    }

    private static Map<String, double[]> plainGradients(PlainModel plain, List<int[]> examples) {
        examples.forEach(example -> plain.backward(plain.logProb(example).times(-1)));
        return plain.gradients();
    }

    /** A window of 70 has the groups 70, 128, 128 and 7. The delta rule has six chunks of 56, with three idle tokens. */
    @ParameterizedTest
    @EnumSource
    void shouldTrainEveryMechanismOnALongRow(BlockModels kind) {
        int[] example = Examples.of(tokens(1), tokens(332));
        MicroBatch batch = MicroBatch.ofRows(example, 1);
        OnDevice.run(library -> {
            for (boolean lora : new boolean[] {false, true}) {
                ModelSpec spec = withAdapter(kind.spec(), lora);
                PlainModel plain = PlainModel.of(spec);
                try (BoundModel model = BoundModel.of(library, spec)) {
                    assertClose("logits", model.logits(batch), WholeResults.flat(plain.logits(example)));
                    assertClose("gradient", model.gradients(1, batch), plainGradients(plain, List.of(example)));
                }
            }
        });
    }

    /**
     * After the prefix of 150 tokens, the spans end on both sides of the window, of the delta rule's chunks and of the
     * groups of queries. The shortest are shorter than a convolution's tail.
     */
    @ParameterizedTest
    @CsvSource({"false, false", "false, true", "true, false", "true, true"})
    void shouldTrainLongExamplesInEveryLayout(boolean general, boolean lora) {
        ModelSpec spec = withAdapter(general ? narrow(64, LayerType.values()) : llama(), lora);
        int[] prefix = tokens(151);
        List<int[]> examples = IntStream.of(300, 1, 2, 64, 65, 128, 129)
                .mapToObj(length -> Examples.of(prefix, tokens(length)))
                .toList();
        List<int[]> packed = List.of(
                Examples.concat(examples.subList(0, 3).toArray(int[][]::new)),
                Examples.concat(examples.subList(3, 7).toArray(int[][]::new)));
        Map<String, double[]> expected = plainGradients(PlainModel.of(spec), examples);

        OnDevice.run(library -> {
            try (BoundModel model = BoundModel.of(library, spec)) {
                MicroBatch rows = MicroBatch.ofRows(Examples.padded(examples), examples.size());
                MicroBatch[] alone = examples.stream()
                        .map(example -> MicroBatch.ofExamples(example, 1))
                        .toArray(MicroBatch[]::new);
                assertClose("rows", model.gradients(0, rows), expected);
                assertClose("one row", model.gradients(0, rows.packIntoOneRow()), expected);
                assertClose("packed", model.gradients(1, MicroBatch.ofRows(Examples.padded(packed), 2)), expected);
                assertClose("shared", model.gradients(0, MicroBatch.ofExamples(Examples.padded(packed), 2)), expected);
                assertClose("accumulated", model.gradients(0, alone), expected);
            }
        });
    }

    /** A row at the length of a window keeps the graph of its attention, and one more token needs a mask. */
    @Test
    void shouldTrainRowsOnBothSidesOfEachThreshold() {
        OnDevice.run(library -> {
            ModelSpec mistral = llama().toBuilder().window(64).build();
            for (ModelSpec spec : List.of(narrow(64, LayerType.values()), mistral)) {
                try (BoundModel model = BoundModel.of(library, spec)) {
                    for (int length : new int[] {3, 63, 64, 65, 127, 128, 129, 192, 193, 257, 513}) {
                        int[] block = tokens(length + 1);
                        int[] example = Examples.of(Arrays.copyOf(block, 1), Arrays.copyOfRange(block, 1, length + 1));
                        assertClose(
                                length + " tokens",
                                model.gradients(0, MicroBatch.ofBlocks(block, 1, length)),
                                plainGradients(PlainModel.of(spec), List.of(example)));
                    }
                }
            }
        });
    }

    /** After a prefix, queries go in groups of a quarter of the window, or of 1,024 for full attention. */
    @ParameterizedTest
    @CsvSource({"FULL_ATTENTION, 0, 2100", "SLIDING_ATTENTION, 600, 1000", "SLIDING_ATTENTION, 2, 300"})
    void shouldTrainThreeGroupsOfQueriesAfterASharedPrefix(LayerType type, int window, int length) {
        ModelSpec spec = narrow(window, type);
        int[] prefix = tokens(100);
        List<int[]> examples = List.of(Examples.of(prefix, tokens(5)), Examples.of(prefix, tokens(length)));
        MicroBatch batch = MicroBatch.ofExamples(Examples.padded(examples), 2);
        assertThat(SharedPrompts.ofExamples(batch).sourceIndices()).hasSize(99 + 5 + length);

        OnDevice.run(library -> {
            try (BoundModel model = BoundModel.of(library, spec)) {
                assertClose("gradient", model.gradients(0, batch), plainGradients(PlainModel.of(spec), examples));
            }
        });
    }

    /** A quarter of this window exceeds the largest group, which has 1,024 queries. */
    @Test
    void shouldComputeThreeGroupsOfQueriesBeyondALongWindow() {
        ModelSpec spec = narrow(4104, LayerType.SLIDING_ATTENTION).toBuilder()
                .heads(1, 1)
                .build();
        int[] ids = tokens(4104 + 2 * 1024 + 9);
        OnDevice.run(library -> {
            try (BoundModel model = BoundModel.of(library, spec)) {
                assertClose(
                        "logits",
                        model.logits(MicroBatch.ofRows(ids, 1)),
                        WholeResults.flat(PlainModel.of(spec).logits(ids)));
            }
        });
    }

    /**
     * The heads forget within a thousand tokens, a chunk, half a chunk and one token. The last two reach the floor of
     * the decay. The step of the fifth is around the limit of softplus.
     */
    @Test
    void shouldComputeTheDeltaRuleAtEveryRateOfDecay() {
        ModelSpec linear = narrow(0, LayerType.LINEAR_ATTENTION);
        ParameterTable table = ParameterTable.of(linear.toBuilder()
                .blocks(linear.blocks().toBuilder()
                        .deltaRule(new BlockSpec.DeltaRule(1, 5, 32, 4))
                        .build())
                .build());
        FlatVectors weights = BlockModels.weights(table);
        weights.bytes(table.find("model.layers.0.linear_attn.A_log"))
                .asFloatBuffer()
                .put(new float[] {-7, -2, 1, 4.3f, -6});
        weights.bytes(table.find("model.layers.0.linear_attn.dt_bias"))
                .asFloatBuffer()
                .put(4, 20);
        int[] example = Examples.of(tokens(1), tokens(189));
        PlainModel plain = new PlainModel(weights, weights);
        double[] logits = WholeResults.flat(plain.logits(example));
        Map<String, double[]> expected = plainGradients(plain, List.of(example));

        assertClose("CPU decoder", CpuLogits.of(weights, weights, example), logits, DECAY_TOLERANCE);
        OnDevice.run(library -> {
            try (BoundModel model = BoundModel.of(library, weights, weights, TrainSpec.Precision.FP32)) {
                MicroBatch batch = MicroBatch.ofRows(example, 1);
                assertClose("logits", model.logits(batch), logits, DECAY_TOLERANCE);
                model.gradients(0, batch)
                        .forEach((name, values) -> assertClose(name, values, expected.get(name), DECAY_TOLERANCE));
            }
        });
    }

    /** The 2,240 positions and their 2,100 targets both take three chunks, and the head has three blocks. */
    @ParameterizedTest
    @CsvSource({"false, false, false", "true, true, false", "true, false, true"})
    void shouldTrainTheHeadInThreeChunks(boolean onlyTargets, boolean tied, boolean lora) {
        ModelSpec spec = withAdapter(llama().toBuilder().tied(tied).build(), lora);
        List<int[]> examples = Stream.generate(() -> Examples.of(tokens(2), tokens(30)))
                .limit(70)
                .toList();
        MicroBatch batch = onlyTargets
                ? MicroBatch.ofExamples(Examples.padded(examples), 70)
                : MicroBatch.ofRows(Examples.padded(examples), 70);
        CausalLmLoss loss =
                new CausalLmLoss(MicroBatch.IGNORE_INDEX, TrainSpec.Loss.Normalize.MICRO_BATCH, 0.01, 0.1, 1.5);
        PlainModel plain = PlainModel.of(spec);
        double expected = examples.stream()
                .mapToDouble(example -> plain.backward(plain.sumOverTargets(
                                example, (i, logits) -> smoothedLoss(logits.times(1.5), MarkedToken.id(example[i])))
                        .times(1.0 / 2100)))
                .sum();

        OnDevice.run(library -> {
            try (BoundModel model = BoundModel.of(library, ParameterTable.of(spec, 9L * spec.hiddenSize()))) {
                Map<String, double[]> gradients = model.gradients(buffers -> {
                    for (GradientTarget target : List.of(
                            new GradientTarget(buffers, false, 0.25), new GradientTarget(buffers, true, 0.75))) {
                        MicroBatchLoss result = model.decoder()
                                .forwardBackward(
                                        batch, model.weights(), loss, target, 0, SectionListener.NONE, () -> false);
                        assertClose("loss", result.value(), expected);
                    }
                });
                assertClose("gradient", gradients, plain.gradients());
            }
        });
    }

    private static Value smoothedLoss(Value logits, int target) {
        Value logProbs = logits.logSoftmax();
        return logProbs.at(target)
                .times(-0.9)
                .plus(logProbs.sum().times(-0.1 / logits.size()))
                .plus(logits.logSumExp().times(logits.logSumExp()).times(0.01));
    }

    @Test
    void shouldScoreEveryPositionOfThreeChunks() {
        List<int[]> blocks = Stream.generate(() -> tokens(32)).limit(70).toList();
        MicroBatch batch = MicroBatch.ofBlocks(Examples.padded(blocks), 70, 31);
        PlainModel plain = PlainModel.of(llama());
        double[][] logits = blocks.stream()
                .flatMap(block -> Stream.of(plain.logits(Arrays.copyOf(block, 31))))
                .toArray(double[][]::new);
        double[] logProbs = new double[logits.length];
        double[] entropies = new double[logits.length];
        for (int i = 0; i < logits.length; i++) {
            Value row = plain.constant(logits[i]).logSoftmax();
            logProbs[i] = row.values()[blocks.get(i / 31)[i % 31 + 1]];
            entropies[i] = -row.times(row.exp()).sum().values()[0];
        }

        OnDevice.run(library -> {
            try (BoundModel model = BoundModel.of(library, ParameterTable.of(llama(), 9L * 8))) {
                SteelDecoder decoder = model.decoder();
                ByteBuffer out = AlignedBuffers.allocate(DType.F32, logits.length);
                decoder.logProbs(batch, model.weights(), out, () -> false);
                TokenObjective.TokenScores scores = decoder.tokenScores(batch, model.weights(), true, 1, () -> false);
                double loss = decoder.loss(batch, model.weights(), BoundModel.SUM, () -> false)
                        .sum();

                assertClose("logits", model.logits(batch), WholeResults.flat(logits));
                assertClose("log-probabilities", TestVectors.doubles(out.asFloatBuffer()), logProbs);
                assertClose("scores", TestVectors.doubles(FloatBuffer.wrap(scores.logProbs())), logProbs);
                assertClose("entropies", TestVectors.doubles(FloatBuffer.wrap(scores.entropies())), entropies);
                assertClose("loss", loss, -Arrays.stream(logProbs).sum());
            }
        });
    }

    /** The bits of stored runs depend on these sizes. The tests above rely on the first. */
    @ParameterizedTest
    @CsvSource({"23, 1024", "16384, 1024", "16385, 768", "21846, 512", "32768, 512", "32769, 256", "151936, 256"})
    void shouldKeepTheRowsOfTheHeadsChunks(int vocabSize, int rows) {
        assertThat(SteelDecoder.headChunkRows(vocabSize, TrainSpec.Device.CPU, Arithmetic.V6))
                .isEqualTo(rows);
        assertThat(SteelDecoder.headChunkRows(vocabSize, TrainSpec.Device.CPU, Arithmetic.V7))
                .isEqualTo(rows);
    }

    /** The fp32 logits of a new run's chunk take at most 2.5 GiB, unless that leaves fewer than 256 rows. */
    @ParameterizedTest
    @CsvSource({
        "23, 4096",
        "151936, 4096",
        "163840, 4096",
        "163841, 2048",
        "262144, 2048",
        "327681, 1024",
        "16777216, 256"
    })
    void shouldSizeAGpusChunksByTheVocabularyOnlyInNewRuns(int vocabSize, int rows) {
        for (Arithmetic version : Arithmetic.values()) {
            assertThat(SteelDecoder.headChunkRows(vocabSize, TrainSpec.Device.CUDA, version))
                    .as("%s", version)
                    .isEqualTo(version == Arithmetic.V7 ? rows : 4096);
        }
    }

    /** The bits of stored runs depend on this threshold. Two examples share one token, of 32 or 33. */
    @ParameterizedTest
    @CsvSource({"15, 31", "16, 33"})
    void shouldShareAPrefixThatSavesOneTokenInThirtyTwo(int secondAnswer, int computed) {
        int[] prompt = tokens(2);
        List<int[]> examples = List.of(Examples.of(prompt, tokens(15)), Examples.of(prompt, tokens(secondAnswer)));

        assertThat(SharedPrompts.ofExamples(MicroBatch.ofExamples(Examples.padded(examples), 2))
                        .sourceIndices())
                .hasSize(computed);
    }
}
