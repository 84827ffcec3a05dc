package org.steelworks.gpu.generate;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.within;

import com.fasterxml.jackson.databind.JsonNode;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.steelworks.core.spec.TrainSpec;
import org.steelworks.core.tensor.HostTensor;
import org.steelworks.gpu.fixture.GoldenFiles;
import org.steelworks.gpu.fixture.OnDevice;
import org.steelworks.gpu.fixture.TinyModels;
import org.steelworks.gpu.model.DeviceVectors;
import org.steelworks.gpu.model.SteelDecoder;
import org.steelworks.gpu.tensor.Placement;

class GeneratorTest {
    private static final int NEW_TOKENS = 32;
    private static final int IM_END = 502;

    private final Map<String, HostTensor> golden = GoldenFiles.tensors("generation/generation.safetensors");
    private final JsonNode greedy = GoldenFiles.json("generation/greedy.json");

    /** A test body that uses a model. */
    @FunctionalInterface
    private interface Body {
        void run(SteelDecoder decoder, DeviceVectors weights);
    }

    private static void withModel(String variant, Body body) {
        withModel(Placement.HOST, variant, body);
    }

    private static void withModel(Placement placement, String variant, Body body) {
        OnDevice.run(placement, library -> {
            try (SteelDecoder decoder = new SteelDecoder(library, TinyModels.table(variant), TrainSpec.Precision.FP32);
                    DeviceVectors weights = decoder.bind(TinyModels.weights(variant))) {
                body.run(decoder, weights);
            }
        });
    }

    private int[] prompt(int number) {
        long[] ids = GoldenFiles.longs(golden.get("prompt." + number));
        return Arrays.stream(ids).mapToInt(Math::toIntExact).toArray();
    }

    @ParameterizedTest
    @ValueSource(strings = {"raw_raw", "raw_raw_gqa2"})
    void shouldMatchSteelLlmGreedyTokens(String variant) {
        checkGreedy(Placement.HOST, variant);
    }

    @Test
    void shouldGenerateTheSameTokensWithSeparateDeviceMemory() {
        checkGreedy(Placement.HOST_APART, "raw_raw_gqa2");
    }

    private void checkGreedy(Placement placement, String variant) {
        withModel(placement, variant, (decoder, weights) -> {
            Generator generator = new Generator(new TorchDecoder(decoder, weights, 0));
            for (int i = 0; i < greedy.get(variant).size(); i++) {
                JsonNode expected = greedy.get(variant).get(i);
                Completion fullCompletion = generator.generate(
                        prompt(i),
                        new Generator.Request(NEW_TOKENS, Sampling.GREEDY, Set.of(), 0, -1),
                        Generator.TokenListener.NEVER_STOP,
                        () -> false);
                assertThat(fullCompletion.ids()).isEqualTo(GoldenFiles.ints(expected.get("greedy_kv_cache")));
                assertThat(fullCompletion.finishReason()).isEqualTo(Completion.FinishReason.LENGTH);
                for (int t = 0; t < NEW_TOKENS; t++) {
                    // The measured fp32 noise in the golden logits is up to 1e-5.
                    assertThat(fullCompletion
                                    .tokens()
                                    .get(t)
                                    .alternatives()
                                    .orElseThrow()
                                    .logProb())
                            .isCloseTo(
                                    expected.get("logprob_of_chosen_kv").get(t).asDouble(), within(1e-4));
                }
                Completion stopped = generator.generate(
                        prompt(i),
                        new Generator.Request(NEW_TOKENS, Sampling.GREEDY, Set.of(IM_END)),
                        Generator.TokenListener.NEVER_STOP,
                        () -> false);
                assertThat(stopped.ids())
                        .isEqualTo(GoldenFiles.ints(expected.get("greedy_kv_cache_stopping_at_im_end")));
            }
        });
    }

    @ParameterizedTest
    @ValueSource(strings = {"raw_raw", "raw_raw_gqa2"})
    void shouldMatchGreedyTokensWithoutAKvCache(String variant) {
        withModel(variant, (decoder, weights) -> {
            SequenceScores scores = new SequenceScores(decoder, weights);
            for (int i = 0; i < greedy.get(variant).size(); i++) {
                int[] ids = prompt(i);
                int start = ids.length;
                for (int t = 0; t < NEW_TOKENS; t++) {
                    float[] logits = scores.nextTokenLogits(ids, () -> false);
                    ids = Arrays.copyOf(ids, ids.length + 1);
                    ids[ids.length - 1] = SamplingRule.argmax(logits);
                }
                assertThat(Arrays.copyOfRange(ids, start, ids.length))
                        .isEqualTo(GoldenFiles.ints(greedy.get(variant).get(i).get("greedy_no_cache")));
            }
        });
    }

    @Test
    void shouldStopAtAndIncludeTheStopToken() {
        withModel("raw_raw", (decoder, weights) -> {
            int[] expected = GoldenFiles.ints(greedy.get("raw_raw").get(0).get("greedy_kv_cache"));
            Completion stopped = new Generator(new TorchDecoder(decoder, weights, 0))
                    .generate(
                            prompt(0),
                            new Generator.Request(NEW_TOKENS, Sampling.GREEDY, Set.of(expected[3], 7)),
                            Generator.TokenListener.NEVER_STOP,
                            () -> false);
            assertThat(stopped.ids()).containsExactly(Arrays.copyOf(expected, 4));
            assertThat(stopped.finishReason()).isEqualTo(Completion.FinishReason.STOP_TOKEN);
        });
    }

    @Test
    void shouldSampleDeterministicallyPerSeed() {
        withModel("raw_raw", (decoder, weights) -> {
            Generator generator = new Generator(new TorchDecoder(decoder, weights, 0));
            List<int[]> completions = new ArrayList<>();
            for (long seed : new long[] {1, 1, 2}) {
                completions.add(generator
                        .generate(
                                prompt(1),
                                new Generator.Request(NEW_TOKENS, new Sampling(1, 50, 0.9, 1.1, seed), Set.of()),
                                Generator.TokenListener.NEVER_STOP,
                                () -> false)
                        .ids());
            }
            assertThat(completions.get(1)).isEqualTo(completions.get(0));
            assertThat(completions.get(2)).isNotEqualTo(completions.get(0));
        });
    }

    @Test
    void shouldStopAtTheContextLength() {
        withModel("raw_raw", (decoder, weights) -> {
            int[] prompt = new int[decoder.table().spec().maxPositions() - 2];
            Completion completion = new Generator(new TorchDecoder(decoder, weights, 0))
                    .generate(
                            prompt,
                            new Generator.Request(10, Sampling.GREEDY, Set.of()),
                            Generator.TokenListener.NEVER_STOP,
                            () -> false);
            assertThat(completion.tokens()).hasSize(3);
            assertThat(completion.finishReason()).isEqualTo(Completion.FinishReason.MAX_POSITIONS);
            assertThatThrownBy(() -> new Generator(new TorchDecoder(decoder, weights, 0))
                            .generate(
                                    new int[257],
                                    new Generator.Request(1, Sampling.GREEDY, Set.of()),
                                    Generator.TokenListener.NEVER_STOP,
                                    () -> false))
                    .hasMessageContaining("a prompt of 257 tokens must have 1 .. 256");
        });
    }

    @Test
    void shouldStreamTokensAndLetTheListenerStop() {
        withModel("raw_raw", (decoder, weights) -> {
            List<Integer> received = new ArrayList<>();
            Completion completion = new Generator(new TorchDecoder(decoder, weights, 0))
                    .generate(
                            prompt(0),
                            new Generator.Request(NEW_TOKENS, Sampling.GREEDY, Set.of()),
                            token -> {
                                received.add(token.id());
                                return received.size() < 5;
                            },
                            () -> false);
            assertThat(completion.finishReason()).isEqualTo(Completion.FinishReason.LISTENER);
            assertThat(completion.ids())
                    .hasSize(5)
                    .isEqualTo(received.stream().mapToInt(x -> x).toArray());
        });
    }

    @Test
    void shouldMatchGenerationLogProbsInABatchedPass() {
        withModel("raw_raw_gqa2", (decoder, weights) -> {
            List<int[]> sequences = new ArrayList<>();
            for (int i = 0; i < 3; i++) {
                int[] generated =
                        GoldenFiles.ints(greedy.get("raw_raw_gqa2").get(i).get("greedy_kv_cache"));
                int[] prompt = prompt(i);
                int[] sequence = Arrays.copyOf(prompt, prompt.length + NEW_TOKENS);
                System.arraycopy(generated, 0, sequence, prompt.length, NEW_TOKENS);
                sequences.add(sequence);
            }
            List<float[]> logProbs = new SequenceScores(decoder, weights).logProbs(sequences, () -> false);
            for (int i = 0; i < 3; i++) {
                JsonNode expected = greedy.get("raw_raw_gqa2").get(i).get("logprob_of_chosen_kv");
                assertThat(logProbs.get(i)).hasSize(sequences.get(i).length - 1);
                for (int t = 0; t < NEW_TOKENS; t++) {
                    assertThat((double) logProbs.get(i)[prompt(i).length - 1 + t])
                            .isCloseTo(expected.get(t).asDouble(), within(1e-4));
                }
            }
        });
    }

    @Test
    void shouldNotLeakTensors() {
        OnDevice.run(library -> {
            try (SteelDecoder decoder =
                            new SteelDecoder(library, TinyModels.table("raw_raw"), TrainSpec.Precision.FP32);
                    DeviceVectors weights = decoder.bind(TinyModels.weights("raw_raw"))) {
                long openTensorsBefore = library.memory().openTensors();
                new Generator(new TorchDecoder(decoder, weights, 0))
                        .generate(
                                prompt(2),
                                new Generator.Request(NEW_TOKENS, Sampling.GREEDY, Set.of()),
                                Generator.TokenListener.NEVER_STOP,
                                () -> false);
                assertThat(library.memory().openTensors()).isEqualTo(openTensorsBefore);
            }
        });
    }
}
