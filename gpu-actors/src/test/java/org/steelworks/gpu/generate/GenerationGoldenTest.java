package org.steelworks.gpu.generate;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.within;

import com.fasterxml.jackson.databind.JsonNode;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import org.steelworks.core.spec.TrainSpec;
import org.steelworks.core.tensor.HostTensor;
import org.steelworks.gpu.fixture.GoldenFiles;
import org.steelworks.gpu.fixture.OnDevice;
import org.steelworks.gpu.fixture.TinyModels;
import org.steelworks.gpu.model.DeviceVectors;
import org.steelworks.gpu.model.SteelDecoder;

/**
 * Compares the generated tokens and sampling distributions of every variant with Steel-LLM's. Needs the full reference
 * folder.
 */
@Tag("goldens")
class GenerationGoldenTest {
    private static final int IM_END = 502;
    private static final String FOLDER = System.getProperty("steel.goldens", "") + "/model/";

    private final Map<String, HostTensor> golden = GoldenFiles.tensors(FOLDER + "generation/generation.safetensors");

    static Stream<String> variants() {
        List<String> names = new ArrayList<>();
        GoldenFiles.json(FOLDER + "generation/greedy.json").fieldNames().forEachRemaining(names::add);
        return names.stream();
    }

    private int[] ids(String name) {
        return Arrays.stream(GoldenFiles.longs(golden.get(name)))
                .mapToInt(Math::toIntExact)
                .toArray();
    }

    @ParameterizedTest
    @MethodSource("variants")
    void shouldMatchSteelLlmTokens(String variant) {
        JsonNode prompts =
                GoldenFiles.json(FOLDER + "generation/greedy.json").get(variant).get("prompts");
        assertThat(prompts).hasSize(3);
        String folder = FOLDER + "variants/" + variant;
        OnDevice.run(library -> {
            try (SteelDecoder decoder = new SteelDecoder(library, TinyModels.table(folder), TrainSpec.Precision.FP32);
                    DeviceVectors weights = decoder.bind(TinyModels.weights(folder))) {
                for (int i = 0; i < prompts.size(); i++) {
                    int[] prompt = ids("prompt." + i);
                    JsonNode expected = prompts.get(i);
                    checkCached(new Generator(new TorchDecoder(decoder, weights, 0)), prompt, expected);
                    checkUncached(new SequenceScores(decoder, weights), prompt, expected);
                }
            }
        });
    }

    private static void checkCached(Generator generator, int[] prompt, JsonNode expected) {
        int[] tokens = GoldenFiles.ints(expected.get("greedy_kv_cache"));
        Completion fullCompletion = generator.generate(
                prompt,
                new Generator.Request(tokens.length, Sampling.GREEDY, Set.of(), 0, -1),
                Generator.TokenListener.NEVER_STOP,
                () -> false);
        assertThat(fullCompletion.ids()).isEqualTo(tokens);
        for (int t = 0; t < tokens.length; t++) {
            assertThat(fullCompletion
                            .tokens()
                            .get(t)
                            .alternatives()
                            .orElseThrow()
                            .logProb())
                    .isCloseTo(expected.get("logprob_of_chosen_kv").get(t).asDouble(), within(1e-4));
        }
        Completion stopped = generator.generate(
                prompt,
                new Generator.Request(tokens.length, Sampling.GREEDY, Set.of(IM_END)),
                Generator.TokenListener.NEVER_STOP,
                () -> false);
        assertThat(stopped.ids()).isEqualTo(GoldenFiles.ints(expected.get("greedy_kv_cache_stopping_at_im_end")));
    }

    /** Computes each token without a KV cache, which gives different results for the non-causal variants. */
    private static void checkUncached(SequenceScores scores, int[] prompt, JsonNode expected) {
        int[] tokens = GoldenFiles.ints(expected.get("greedy_no_cache"));
        int[] sequence = prompt;
        for (int token : tokens) {
            assertThat(SamplingRule.argmax(scores.nextTokenLogits(sequence, () -> false)))
                    .isEqualTo(token);
            sequence = Arrays.copyOf(sequence, sequence.length + 1);
            sequence[sequence.length - 1] = token;
        }
    }

    @Test
    void shouldMatchSteelLlmDistributions() {
        JsonNode sampler = GoldenFiles.json(FOLDER + "generation/sampler.json");
        for (JsonNode testCase : sampler.get("cases")) {
            String key = "sampler." + testCase.get("key").asText();
            float[] logits = GoldenFiles.floats(golden.get(key + ".logits"));
            float[] expected = GoldenFiles.floats(golden.get(key + ".probs"));
            for (int s = 0; s < sampler.get("settings").size(); s++) {
                JsonNode setting = sampler.get("settings").get(s);
                double[] actual = SamplingRule.probabilities(
                        logits,
                        ids(key + ".ids"),
                        new Sampling(
                                setting.get("temperature").asDouble(),
                                setting.get("top_k").asInt(),
                                setting.get("top_p").asDouble(),
                                setting.get("repetition_penalty").asDouble(),
                                0));
                int kept = 0;
                for (int token = 0; token < actual.length; token++) {
                    double p = expected[s * logits.length + token];
                    assertThat(actual[token]).isCloseTo(p, within(1e-6 + 1e-4 * p));
                    kept += actual[token] > 0 ? 1 : 0;
                }
                assertThat(kept)
                        .isEqualTo(testCase.get("dists").get(s).get("n_kept").asInt());
            }
        }
    }
}
