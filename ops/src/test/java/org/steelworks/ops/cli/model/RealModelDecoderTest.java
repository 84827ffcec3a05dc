package org.steelworks.ops.cli.model;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.within;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Set;
import java.util.stream.StreamSupport;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.steelworks.core.hub.HubName;
import org.steelworks.core.hub.HubPart;
import org.steelworks.eval.inference.LanguageModel;
import org.steelworks.eval.inference.ModelDevice;
import org.steelworks.gpu.generate.Generator;
import org.steelworks.gpu.generate.Sampling;
import org.steelworks.ops.remote.hub.Hub;
import org.steelworks.ops.remote.hub.HubProgress;
import org.steelworks.ops.remote.hub.HubSettings;

/**
 * Tests the CPU decoder against transformers on SmolLM2-135M-Instruct. {@code tools/make_decoder_cases.py} writes the
 * expected values.
 */
@Tag("real")
class RealModelDecoderTest {
    private static final int LOGIT_STRIDE = 768;
    /** The tolerance, as a multiple of the recorded fp32 error. The two implementations sum in different orders. */
    private static final int ERROR_FACTOR = 4;

    private static int[] ints(JsonNode array) {
        return StreamSupport.stream(array.spliterator(), false)
                .mapToInt(JsonNode::intValue)
                .toArray();
    }

    @Test
    void logitsAndGreedyTokensMatchTransformers() throws Exception {
        List<JsonNode> cases = new ArrayList<>();
        for (String line : Files.readAllLines(Path.of("src/test/resources/real/decoder.jsonl"))) {
            cases.add(new ObjectMapper().readTree(line));
        }
        double tolerance = ERROR_FACTOR
                * cases.stream()
                        .mapToDouble(testCase -> testCase.path("fp32_error").asDouble())
                        .max()
                        .orElseThrow();
        Path folder = new Hub(HubSettings.ofProcess(), HubProgress.NONE)
                .fetch(HubName.parse("HuggingFaceTB/SmolLM2-135M-Instruct").orElseThrow(), HubPart.MODEL);
        try (LanguageModel model = LanguageModel.load(folder, null, ModelDevice.cpu(2))) {
            assertThat(model.deviceProperties()).containsEntry("decoder", "vector");
            assertThat(cases).hasSize(20).allSatisfy(testCase -> assertMatchesTransformers(model, testCase, tolerance));
        }
    }

    private static void assertMatchesTransformers(LanguageModel model, JsonNode expected, double tolerance) {
        int[] prompt = ints(expected.path("prompt"));
        float[] logits = model.nextTokenLogits(prompt, () -> false);
        for (int i = 0; i < expected.path("logits").size(); i++) {
            assertThat((double) logits[i * LOGIT_STRIDE])
                    .isCloseTo(expected.path("logits").get(i).asDouble(), within(tolerance));
        }
        int[] greedy = ints(expected.path("greedy"));
        Generator.Request request = new Generator.Request(greedy.length, Sampling.GREEDY, Set.of());
        int firstMismatch = Arrays.mismatch(
                greedy,
                model.generate(prompt, request, Generator.TokenListener.NEVER_STOP, () -> false)
                        .ids());
        if (firstMismatch >= 0) {
            assertThat(expected.path("leads").get(firstMismatch).asDouble())
                    .as("a tie at token %s", firstMismatch)
                    .isLessThan(2 * tolerance);
        }
    }
}
