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
    private static final int ROWS = 4;
    private static final long ENOUGH = 1 << 28;

    /** Records the events of one sequence. */
    private static class Heard implements WritingListener {
        private final List<String> bits = new ArrayList<>();
        private final List<TopLogProbs> prompt = new ArrayList<>();
        private final List<Integer> ids = new ArrayList<>();
        private Completion.End end;
        private RuntimeException failure;

        @Override
        public void onPrompt(List<TopLogProbs> scores) {
            prompt.addAll(scores);
            scores.forEach(score -> bits.add(bits(score)));
        }

        @Override
        public boolean onToken(Completion.Token token) {
            ids.add(token.id());
            bits.add(token.id() + " " + token.alternatives().map(Heard::bits).orElse(""));
            return true;
        }

        private static String bits(TopLogProbs score) {
            return score.logProb() + Arrays.toString(score.ids()) + Arrays.toString(score.logProbs());
        }

        @Override
        public void onEnd(Completion.End why) {
            end = why;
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

    private static void with(String variant, Body body) {
        OnDevice.run(library -> {
            try (SteelDecoder decoder = new SteelDecoder(library, TinyModels.table(variant), TrainSpec.Precision.FP32);
                    DeviceVectors weights = decoder.bind(TinyModels.weights(variant))) {
                long open = library.memory().openTensors();
                body.run(decoder, weights);
                assertThat(library.memory().openTensors()).isEqualTo(open);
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

    private static Generator.Request request(int number, int promptAlternatives) {
        Sampling sampling = number % 2 == 0 ? Sampling.GREEDY : new Sampling(1.2, 40, 0.95, 1.1, number);
        return new Generator.Request(5 + 3 * number, sampling, Set.of(), 2, promptAlternatives);
    }

    private static List<Heard> write(BatchGenerator<?> generator, int promptAlternatives, int... numbers) {
        List<int[]> prompts = prompts();
        List<Heard> heard = new ArrayList<>();
        for (int number : numbers) {
            Heard one = new Heard();
            heard.add(one);
            generator.begin(prompts.get(number), request(number, promptAlternatives), one, () -> false);
        }
        while (generator.open() > 0) {
            generator.advance();
        }
        return heard;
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
    void theBitsOfATextDoNotDependOnItsNeighbours(String variant) {
        with(variant, (decoder, weights) -> {
            List<List<String>> alone = new ArrayList<>();
            for (int number = 0; number < prompts().size(); number++) {
                try (BatchGenerator<?> generator = new BatchGenerator<>(new TorchDecoder(decoder, weights, 0), ROWS)) {
                    Heard heard = write(generator, 1, number).get(0);
                    assertThat(heard.failure).isNull();
                    assertThat(heard.end).isEqualTo(Completion.End.LENGTH);
                    assertThat(heard.ids).hasSize(5 + 3 * number);
                    alone.add(heard.bits);
                }
            }
            // use a different order and a prefix cache, which the second round hits
            try (BatchGenerator<?> generator = new BatchGenerator<>(new TorchDecoder(decoder, weights, ENOUGH), ROWS)) {
                int[] order = {6, 2, 5, 4, 0, 7, 3, 1};
                for (int round = 0; round < 2; round++) {
                    List<Heard> together = write(generator, 1, order);
                    for (int i = 0; i < order.length; i++) {
                        assertThat(together.get(i).bits).isEqualTo(alone.get(order[i]));
                    }
                }
            }
        });
    }

    @ParameterizedTest
    @ValueSource(ints = {-1, 1})
    void theCpuDecodersBitsDependNeitherOnNeighboursNorOnRowsThreadsOrCachedPrefixes(int scored) throws IOException {
        PackedWeights weights = new PackedWeights(TinyModels.table("raw_raw_gqa2"), false);
        weights.fill(PackedWeights.Source.of(TinyModels.weights("raw_raw_gqa2")));
        try (VectorModel one = new VectorModel(weights, 1);
                VectorModel three = new VectorModel(weights, 3)) {
            List<Heard> alone = IntStream.range(0, prompts().size())
                    .mapToObj(number -> write(new BatchGenerator<>(new VectorDecoder(one, 0), 1), scored, number)
                            .get(0))
                    .toList();
            BatchGenerator<?> generator = new BatchGenerator<>(new VectorDecoder(three, ENOUGH), 5);
            int[] order = {6, 2, 5, 5, 4, 0, 7, 3, 1, 7};
            for (int round = 0; round < 2; round++) {
                List<Heard> together = write(generator, scored, order);
                for (int i = 0; i < order.length; i++) {
                    assertThat(together.get(i).ids).hasSize(5 + 3 * order[i]);
                    assertThat(together.get(i).prompt)
                            .hasSize(scored < 0 ? 0 : prompts().get(order[i]).length - 1);
                    assertThat(together.get(i).bits).isEqualTo(alone.get(order[i]).bits);
                }
            }
        }
    }

    @Test
    void scoresOfAPromptAreThoseOfOnePass() {
        with("raw_raw_gqa2", (decoder, weights) -> {
            SequenceScores scores = new SequenceScores(decoder, weights);
            try (BatchGenerator<?> generator = new BatchGenerator<>(new TorchDecoder(decoder, weights, ENOUGH), ROWS)) {
                List<Heard> heard = write(generator, 1, 5, 4);
                for (int i = 0; i < heard.size(); i++) {
                    int[] prompt = prompts().get(5 - i);
                    float[] expected =
                            scores.logProbs(List.of(prompt), () -> false).get(0);
                    assertThat(heard.get(i).prompt).hasSize(prompt.length - 1);
                    for (int t = 0; t < expected.length; t++) {
                        TopLogProbs score = heard.get(i).prompt.get(t);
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
    void logitsOfAPromptDoNotDependOnWhatWasReadBefore() {
        with("raw_raw_gqa2", (decoder, weights) -> {
            SequenceScores whole = new SequenceScores(decoder, weights);
            List<float[]> alone = new ArrayList<>();
            for (int[] prompt : prompts()) {
                alone.add(new TorchDecoder(decoder, weights, 0)
                        .read(prompt, -1, () -> false)
                        .logits());
                float[] expected = whole.nextTokenLogits(prompt, () -> false);
                for (int id = 0; id < expected.length; id++) {
                    assertThat((double) alone.get(alone.size() - 1)[id]).isCloseTo(expected[id], within(1e-4));
                }
            }
            TorchDecoder cached = new TorchDecoder(decoder, weights, ENOUGH);
            for (int number : new int[] {4, 5, 7, 0, 4, 2, 7, 5, 1, 3, 6}) {
                assertThat(cached.read(prompts().get(number), -1, () -> false).logits())
                        .isEqualTo(alone.get(number));
            }
            cached.clear();
        });
    }

    @Test
    void aShortTextDoesNotWaitForLongOnes() {
        with("raw_raw", (decoder, weights) -> {
            List<Integer> finished = new ArrayList<>();
            try (BatchGenerator<?> generator = new BatchGenerator<>(new TorchDecoder(decoder, weights, 0), 2)) {
                for (int number = 0; number < 6; number++) {
                    int length = number == 5 ? 4 : 100;
                    int name = number;
                    Heard heard = new Heard() {
                        @Override
                        public void onEnd(Completion.End why) {
                            finished.add(name);
                        }
                    };
                    generator.begin(
                            new int[] {number + 1},
                            new Generator.Request(length, Sampling.GREEDY, Set.of()),
                            heard,
                            () -> false);
                }
                int rounds = 0;
                while (finished.isEmpty()) {
                    generator.advance();
                    rounds++;
                }
                assertThat(finished).containsExactly(5);
                // with six sequences and two rows, each gets a token every third round
                assertThat(rounds).isLessThan(6 + 4 * 3 + 1);
            }
        });
    }

    @Test
    void whoGoesLeavesTheOthersAlone() {
        with("raw_raw", (decoder, weights) -> {
            try (BatchGenerator<?> generator = new BatchGenerator<>(new TorchDecoder(decoder, weights, 0), 2)) {
                Heard leaving = new Heard();
                Heard staying = new Heard();
                Generator.Request request = new Generator.Request(20, Sampling.GREEDY, Set.of());
                generator.begin(new int[] {1, 2}, request, leaving, () -> leaving.ids.size() >= 5);
                generator.begin(new int[] {3}, request, staying, () -> false);
                while (generator.open() > 0) {
                    generator.advance();
                }
                assertThat(leaving.ids).hasSize(5);
                assertThat(leaving.failure).isInstanceOf(ComputeCancelled.class);
                assertThat(staying.ids).hasSize(20);
                Heard unfinished = new Heard();
                generator.begin(new int[] {3}, request, unfinished, () -> false);
                generator.advance();
                generator.close();
                assertThat(unfinished.failure).isInstanceOf(ComputeCancelled.class);
            }
        });
    }

    @Test
    void biasAndPenaltiesChangeWhatIsWritten() {
        with("raw_raw", (decoder, weights) -> {
            int[] plain = write(decoder, weights, Adjustments.NONE);
            int[] forced = write(decoder, weights, new Adjustments(0, 0, Map.of(17, 100.0)));
            int[] onceEach = write(decoder, weights, new Adjustments(0, 100, Map.of(17, 90.0)));
            assertThat(plain).isNotEqualTo(forced);
            assertThat(forced).containsOnly(17);
            assertThat(onceEach[0]).isEqualTo(17);
            assertThat(IntStream.of(onceEach).distinct().count()).isEqualTo(onceEach.length);
        });
    }

    private static int[] write(SteelDecoder decoder, DeviceVectors weights, Adjustments adjustments) {
        return new Generator(new TorchDecoder(decoder, weights, 0))
                .generate(
                        new int[] {5, 17, 17},
                        new Generator.Request(12, new Sampling(0, 0, 1, 1, 0, adjustments), Set.of()),
                        Generator.TokenListener.ALL,
                        () -> false)
                .ids();
    }
}
