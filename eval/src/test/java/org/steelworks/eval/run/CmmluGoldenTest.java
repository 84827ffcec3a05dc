package org.steelworks.eval.run;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.within;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.steelworks.eval.fixture.TinyModel;
import org.steelworks.eval.inference.ContinuationScores;
import org.steelworks.eval.inference.LanguageModel;
import org.steelworks.eval.inference.ModelDevice;
import org.steelworks.eval.score.Likelihood;
import org.steelworks.eval.task.ChoiceBenchmark;
import org.steelworks.eval.task.ChoicePrompt;
import org.steelworks.eval.task.LetterTask;
import org.steelworks.eval.task.answer.ChoiceItem;
import org.steelworks.text.tokens.Tokenizer;

/**
 * Tests CMMLU evaluation against Steel-LLM's recorded outputs. Prompts and token ids must match exactly, and logits and
 * probabilities within the recorded tolerances.
 */
@Tag("goldens")
class CmmluGoldenTest {
    private static final ObjectMapper JSON = new ObjectMapper();

    @ParameterizedTest
    @ValueSource(strings = {"raw_raw", "raw_senet", "softmoe_v1_raw", "softmoe_v2_senet", "softmoe_v3_senet"})
    void shouldMatchSteelLlmLetterScores(String variant) throws IOException {
        JsonNode tolerances = json("model/cmmlu/manifest.json").path("tolerances");
        double logitAtol = tolerances.path("choice_logits").path("atol").asDouble();
        double softmaxAtol = tolerances.path("softmax").path("atol").asDouble();
        JsonNode golden = json("model/cmmlu/cmmlu.json");
        List<int[]> letters = Arrays.stream(ints(golden.path("choice_token_ids")))
                .mapToObj(letter -> new int[] {letter})
                .toList();
        JsonNode expected = golden.path("results").path(variant).path("per_prompt");
        Path folder = TinyModel.reference("model/variants/" + variant);
        try (LanguageModel model = LanguageModel.load(folder, null, ModelDevice.cpu(1))) {
            for (int i = 0; i < golden.path("prompts").size(); i++) {
                List<Likelihood> scores = new ContinuationScores(model)
                        .score(ints(golden.path("prompts").get(i)), letters, () -> false);
                String chosen = ChoiceItem.LETTERS.get(Likelihood.best(scores));

                JsonNode prompt = expected.get(i);
                assertThat(chosen).isEqualTo(prompt.path("pred").asText());
                double totalProbability = scores.stream()
                        .mapToDouble(score -> Math.exp(score.logProb()))
                        .sum();
                for (int letter = 0; letter < letters.size(); letter++) {
                    assertThat((double) scores.get(letter).logit())
                            .isCloseTo(prompt.path("choice_logits").get(letter).asDouble(), within(logitAtol));
                    assertThat(Math.exp(scores.get(letter).logProb()) / totalProbability)
                            .isCloseTo(prompt.path("softmax").get(letter).asDouble(), within(softmaxAtol));
                }
                String correct = golden.path("answers").get(i).asText();
                assertThat(chosen.equals(correct))
                        .isEqualTo(prompt.path("correct").asBoolean());
            }
        }
    }

    @Test
    void shouldMatchSteelLlmPrompts() throws IOException {
        JsonNode golden = json("model/cmmlu/prompt_texts.json");
        List<ChoiceItem> examples = items(golden.path("dev"));
        List<ChoiceItem> questions = items(golden.path("test"));
        int compared = 0;
        try (Tokenizer tokenizer = Tokenizer.open(TinyModel.reference("tokenizer"))) {
            for (JsonNode expected : golden.path("cases")) {
                if (expected.path("cot").asBoolean()) {
                    continue;
                }
                ChoicePrompt prompt = new ChoicePrompt(
                        LetterTask.CMMLU,
                        ChoiceBenchmark.CMMLU.nameOf(expected.path("subject").asText()),
                        examples.subList(0, expected.path("shots").asInt()),
                        expected.path("max_length").asInt(),
                        piece -> tokenizer.encode(piece).length);
                String text =
                        prompt.of(questions.get(expected.path("row").asInt())).text();

                assertThat(text).isEqualTo(expected.path("prompt").asText());
                assertThat(tokenizer.encode(text)).isEqualTo(ints(expected.path("ids")));
                compared++;
            }
        }
        assertThat(compared).isEqualTo(16);
    }

    private static List<ChoiceItem> items(JsonNode rows) {
        List<ChoiceItem> items = new ArrayList<>();
        for (JsonNode row : rows) {
            List<String> options = new ArrayList<>();
            for (int i = 1; i <= 4; i++) {
                options.add(row.get(i).asText());
            }
            items.add(new ChoiceItem(
                    "golden",
                    row.get(0).asText(),
                    options,
                    ChoiceItem.LETTERS.indexOf(row.get(5).asText())));
        }
        return items;
    }

    private static JsonNode json(String name) throws IOException {
        return JSON.readTree(TinyModel.reference(name).toFile());
    }

    private static int[] ints(JsonNode list) {
        int[] values = new int[list.size()];
        for (int i = 0; i < values.length; i++) {
            values[i] = list.get(i).asInt();
        }
        return values;
    }
}
