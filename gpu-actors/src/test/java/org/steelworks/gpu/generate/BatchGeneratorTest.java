package org.steelworks.gpu.generate;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.within;

import java.io.IOException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.steelworks.core.spec.TrainSpec;
import org.steelworks.gpu.fixture.OnDevice;
import org.steelworks.gpu.fixture.TinyModels;
import org.steelworks.gpu.model.ComputeCancelled;
import org.steelworks.gpu.model.DeviceVectors;
import org.steelworks.gpu.model.SteelDecoder;
import org.steelworks.gpu.vector.PackedWeights;
import org.steelworks.gpu.vector.VectorModel;

class BatchGeneratorTest {
    private static final int BATCH_SIZE = 4;
    private static final long CACHE_BYTES = 1 << 28;

    /** Records the events of one sequence. */
    private static class Recorder implements GenerationListener {
        private final List<String> exactOutput = new ArrayList<>();
        private final List<TopLogProbs> prompt = new ArrayList<>();
        private final List<Integer> ids = new ArrayList<>();
        private Completion.FinishReason finishReason;
        private RuntimeException failure;

        @Override
        public void onPrompt(List<TopLogProbs> scores) {
            prompt.addAll(scores);
            scores.forEach(score -> exactOutput.add(exactOutput(score)));
        }

        @Override
        public boolean onToken(Completion.Token token) {
            ids.add(token.id());
            exactOutput.add(token.id() + " "
                    + token.alternatives().map(Recorder::exactOutput).orElse(""));
            return true;
        }

        private static String exactOutput(TopLogProbs score) {
            return score.logProb() + Arrays.toString(score.ids()) + Arrays.toString(score.logProbs());
        }

        @Override
        public void onEnd(Completion.FinishReason reason) {
            finishReason = reason;
        }

        @Override
        public void onFailure(RuntimeException cause) {
            failure = cause;
        }
    }

    /** A test body that uses a model. */
    @FunctionalInterface
    private interface Body {
        void run(SteelDecoder decoder, DeviceVectors weights);
    }

    private static void withModel(String variant, Body body) {
        OnDevice.run(library -> {
            try (SteelDecoder decoder = new SteelDecoder(library, TinyModels.table(variant), TrainSpec.Precision.FP32);
                    DeviceVectors weights = decoder.bind(TinyModels.weights(variant))) {
                long openTensorsBefore = library.memory().openTensors();
                body.run(decoder, weights);
                assertThat(library.memory().openTensors()).isEqualTo(openTensorsBefore);
            }
        });
    }

    /**
     * Prompts of 1 to 200 tokens, some with a common prefix. The last has different chunk boundaries from the longer
     * ones.
     */
    private static List<int[]> prompts() {
        Random random = new Random(7);
        int[] common = random.ints(150, 0, 500).toArray();
        List<int[]> prompts = new ArrayList<>();
        for (int length : new int[] {3, 64, 65, 1, 130, 200, 17, 120}) {
            int[] prompt = random.ints(length, 0, 500).toArray();
            System.arraycopy(common, 0, prompt, 0, length > 100 ? Math.min(length, 130) : 0);
            prompts.add(prompt);
        }
        return prompts;
    }

    private static Generator.Request request(int promptIndex, int promptTopLogProbs) {
        Sampling sampling = promptIndex % 2 == 0 ? Sampling.GREEDY : new Sampling(1.2, 40, 0.95, 1.1, promptIndex);
        return new Generator.Request(5 + 3 * promptIndex, sampling, Set.of(), 2, promptTopLogProbs);
    }

    private static List<Recorder> generate(BatchGenerator<?> generator, int promptTopLogProbs, int... promptIndices) {
        List<int[]> prompts = prompts();
        List<Recorder> recorded = new ArrayList<>();
        for (int promptIndex : promptIndices) {
            Recorder recorder = new Recorder();
            recorded.add(recorder);
            generator.add(prompts.get(promptIndex), request(promptIndex, promptTopLogProbs), recorder, () -> false);
        }
        while (generator.activeCount() > 0) {
            generator.advance();
        }
        return recorded;
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "raw_raw",
                "raw_raw_gqa2",
                "raw_senet",
                "softmoe_v1_raw",
                "softmoe_v2_raw_slots2",
                "softmoe_v3_senet"
            })
    void shouldBeBitExactRegardlessOfOtherSequences(String variant) {
        withModel(variant, (decoder, weights) -> {
            List<List<String>> unbatched = new ArrayList<>();
            for (int promptIndex = 0; promptIndex < prompts().size(); promptIndex++) {
                try (BatchGenerator<?> generator =
                        new BatchGenerator<>(new TorchDecoder(decoder, weights, 0), BATCH_SIZE)) {
                    Recorder recorded = generate(generator, 1, promptIndex).get(0);
                    assertThat(recorded.failure).isNull();
                    assertThat(recorded.finishReason).isEqualTo(Completion.FinishReason.LENGTH);
                    assertThat(recorded.ids).hasSize(5 + 3 * promptIndex);
                    unbatched.add(recorded.exactOutput);
                }
            }
            // use a different order and a prefix cache, which the second round hits
            try (BatchGenerator<?> generator =
                    new BatchGenerator<>(new TorchDecoder(decoder, weights, CACHE_BYTES), BATCH_SIZE)) {
                int[] order = {6, 2, 5, 4, 0, 7, 3, 1};
                for (int round = 0; round < 2; round++) {
                    List<Recorder> batched = generate(generator, 1, order);
                    for (int i = 0; i < order.length; i++) {
                        assertThat(batched.get(i).exactOutput).isEqualTo(unbatched.get(order[i]));
                    }
                }
            }
        });
    }

    @ParameterizedTest
    @ValueSource(ints = {-1, 1})
    void shouldBeBitExactOnCpuRegardlessOfBatchingThreadsAndPrefixCache(int promptTopLogProbs) throws IOException {
        PackedWeights weights = new PackedWeights(TinyModels.table("raw_raw_gqa2"), false);
        weights.fill(PackedWeights.Source.of(TinyModels.weights("raw_raw_gqa2")));
        try (VectorModel oneThread = new VectorModel(weights, 1);
                VectorModel threeThreads = new VectorModel(weights, 3)) {
            List<Recorder> unbatched = IntStream.range(0, prompts().size())
                    .mapToObj(promptIndex -> generate(
                                    new BatchGenerator<>(new VectorDecoder(oneThread, 0), 1),
                                    promptTopLogProbs,
                                    promptIndex)
                            .get(0))
                    .toList();
            BatchGenerator<?> generator = new BatchGenerator<>(new VectorDecoder(threeThreads, CACHE_BYTES), 5);
            int[] order = {6, 2, 5, 5, 4, 0, 7, 3, 1, 7};
            for (int round = 0; round < 2; round++) {
                List<Recorder> batched = generate(generator, promptTopLogProbs, order);
                for (int i = 0; i < order.length; i++) {
                    assertThat(batched.get(i).ids).hasSize(5 + 3 * order[i]);
                    assertThat(batched.get(i).prompt)
                            .hasSize(promptTopLogProbs < 0 ? 0 : prompts().get(order[i]).length - 1);
                    assertThat(batched.get(i).exactOutput).isEqualTo(unbatched.get(order[i]).exactOutput);
                }
            }
        }
    }

    @Test
    void shouldScoreAPromptLikeASingleForwardPass() {
        withModel("raw_raw_gqa2", (decoder, weights) -> {
            SequenceScores scores = new SequenceScores(decoder, weights);
            try (BatchGenerator<?> generator =
                    new BatchGenerator<>(new TorchDecoder(decoder, weights, CACHE_BYTES), BATCH_SIZE)) {
                List<Recorder> recorded = generate(generator, 1, 5, 4);
                for (int i = 0; i < recorded.size(); i++) {
                    int[] prompt = prompts().get(5 - i);
                    float[] expected =
                            scores.logProbs(List.of(prompt), () -> false).get(0);
                    assertThat(recorded.get(i).prompt).hasSize(prompt.length - 1);
                    for (int t = 0; t < expected.length; t++) {
                        TopLogProbs score = recorded.get(i).prompt.get(t);
                        // the matmul shapes differ, and the logit noise in the goldens is below 1e-4
                        assertThat(score.logProb()).isCloseTo(expected[t], within(1e-4));
                        assertThat(score.logProbs()[0]).isGreaterThanOrEqualTo(score.logProb());
                        assertThat(score.ids()[0] == prompt[t + 1]).isEqualTo(score.logProbs()[0] == score.logProb());
                    }
                }
            }
        });
    }

    @Test
    void shouldGiveTheSameLogitsWithAPrefixCache() {
        withModel("raw_raw_gqa2", (decoder, weights) -> {
            SequenceScores singlePass = new SequenceScores(decoder, weights);
            List<float[]> unbatched = new ArrayList<>();
            for (int[] prompt : prompts()) {
                unbatched.add(new TorchDecoder(decoder, weights, 0)
                        .prefillAll(prompt, -1, () -> false)
                        .logits());
                float[] expected = singlePass.nextTokenLogits(prompt, () -> false);
                for (int id = 0; id < expected.length; id++) {
                    assertThat((double) unbatched.get(unbatched.size() - 1)[id]).isCloseTo(expected[id], within(1e-4));
                }
            }
            TorchDecoder cached = new TorchDecoder(decoder, weights, CACHE_BYTES);
            for (int promptIndex : new int[] {4, 5, 7, 0, 4, 2, 7, 5, 1, 3, 6}) {
                assertThat(cached.prefillAll(prompts().get(promptIndex), -1, () -> false)
                                .logits())
                        .isEqualTo(unbatched.get(promptIndex));
            }
            cached.clear();
        });
    }

    @Test
    void shouldFinishAShortSequenceBeforeLongOnes() {
        withModel("raw_raw", (decoder, weights) -> {
            List<Integer> finished = new ArrayList<>();
            try (BatchGenerator<?> generator = new BatchGenerator<>(new TorchDecoder(decoder, weights, 0), 2)) {
                for (int promptIndex = 0; promptIndex < 6; promptIndex++) {
                    int length = promptIndex == 5 ? 4 : 100;
                    int sequenceId = promptIndex;
                    Recorder recorded = new Recorder() {
                        @Override
                        public void onEnd(Completion.FinishReason reason) {
                            finished.add(sequenceId);
                        }
                    };
                    generator.add(
                            new int[] {promptIndex + 1},
                            new Generator.Request(length, Sampling.GREEDY, Set.of()),
                            recorded,
                            () -> false);
                }
                int rounds = 0;
                while (finished.isEmpty()) {
                    generator.advance();
                    rounds++;
                }
                assertThat(finished).containsExactly(5);
                // With six sequences and a batch size of 2, each sequence gets a token every third round.
                assertThat(rounds).isLessThan(6 + 4 * 3 + 1);
            }
        });
    }

    @Test
    void shouldCancelASequenceWithoutAffectingOthers() {
        withModel("raw_raw", (decoder, weights) -> {
            try (BatchGenerator<?> generator = new BatchGenerator<>(new TorchDecoder(decoder, weights, 0), 2)) {
                Recorder cancelled = new Recorder();
                Recorder continuing = new Recorder();
                Generator.Request request = new Generator.Request(20, Sampling.GREEDY, Set.of());
                generator.add(new int[] {1, 2}, request, cancelled, () -> cancelled.ids.size() >= 5);
                generator.add(new int[] {3}, request, continuing, () -> false);
                while (generator.activeCount() > 0) {
                    generator.advance();
                }
                assertThat(cancelled.ids).hasSize(5);
                assertThat(cancelled.failure).isInstanceOf(ComputeCancelled.class);
                assertThat(continuing.ids).hasSize(20);
                Recorder unfinished = new Recorder();
                generator.add(new int[] {3}, request, unfinished, () -> false);
                generator.advance();
                generator.close();
                assertThat(unfinished.failure).isInstanceOf(ComputeCancelled.class);
            }
        });
    }

    @Test
    void shouldApplyBiasAndPenalties() {
        withModel("raw_raw", (decoder, weights) -> {
            int[] plain = generate(decoder, weights, LogitAdjustments.NONE);
            int[] forced = generate(decoder, weights, new LogitAdjustments(0, 0, Map.of(17, 100.0)));
            int[] penalized = generate(decoder, weights, new LogitAdjustments(0, 100, Map.of(17, 90.0)));
            assertThat(plain).isNotEqualTo(forced);
            assertThat(forced).containsOnly(17);
            assertThat(penalized[0]).isEqualTo(17);
            assertThat(IntStream.of(penalized).distinct().count()).isEqualTo(penalized.length);
        });
    }

    private static int[] generate(SteelDecoder decoder, DeviceVectors weights, LogitAdjustments adjustments) {
        return new Generator(new TorchDecoder(decoder, weights, 0))
                .generate(
                        new int[] {5, 17, 17},
                        new Generator.Request(12, new Sampling(0, 0, 1, 1, 0, adjustments), Set.of()),
                        Generator.TokenListener.NEVER_STOP,
                        () -> false)
                .ids();
    }
}
