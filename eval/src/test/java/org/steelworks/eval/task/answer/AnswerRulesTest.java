package org.steelworks.eval.task.answer;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class AnswerRulesTest {
    private static final List<String> OSI_LAYERS = List.of("会话层", "网络层", "物理层", "传输层");
    private static final List<String> ANIMALS = List.of("cat", "dog.", "big dog", "fish");

    private static ChoiceItem item(String question, List<String> options) {
        return new ChoiceItem("test", question, options, 0);
    }

    /** Compares with the answers that Steel-LLM extracts from randomly assembled synthetic responses. */
    @Test
    void shouldExtractTheSameAnswersAsSteelLlm() throws IOException {
        ObjectMapper json = new ObjectMapper();
        int cases = 0;
        try (InputStream in = getClass().getResourceAsStream("/answer/cases.jsonl")) {
            for (String line : new String(in.readAllBytes(), StandardCharsets.UTF_8)
                    .lines()
                    .toList()) {
                JsonNode testCase = json.readTree(line);
                assertThat(extractedAnswer(testCase))
                        .as(line)
                        .isEqualTo(testCase.path("answer").asText());
                cases++;
            }
        }
        assertThat(cases).isEqualTo(600);
    }

    private static String extractedAnswer(JsonNode testCase) {
        String response = testCase.path("response").asText();
        List<String> options = new ArrayList<>();
        testCase.path("options").forEach(option -> options.add(option.asText()));
        ChoiceItem item = item(testCase.path("question").asText(), options.isEmpty() ? ANIMALS : options);
        return switch (testCase.path("set").asText()) {
            case "ceval" ->
                CevalAnswer.of(response, item, testCase.path("reasoned").asBoolean())
                        .answer();
            case "mmlu" -> MmluAnswer.of(response, item).answer();
            // the reference data has A wherever Steel-LLM picked a random letter
            case "cmmlu" -> {
                ExtractedAnswer extractedAnswer = CmmluAnswer.of(response, item);
                yield extractedAnswer.rule().equals(Similarity.NONE) ? "A" : extractedAnswer.answer();
            }
            default -> {
                assertThat(NumberAnswer.last(response).orElse(null))
                        .isEqualTo(testCase.path("number").textValue());
                yield ""
                        + NumberAnswer.same(response, testCase.path("reference").asText());
            }
        };
    }

    @ParameterizedTest
    @CsvSource({
        "我认为选C, C",
        "'A选项不正确，D选项正确', D",
        "'正确答案不是A，而是B', A",
        "这道题的答案为（D）, D",
        "答案：C选项, C",
        "负责端到端通信的是传输层, D",
        "CPU是AB型, A",
        "A和B都可以, A"
    })
    void shouldExtractTheLetterFromCevalResponses(String response, String letter) {
        assertThat(CevalAnswer.of(response, item("负责端到端通信的是____。", OSI_LAYERS), false)
                        .answer())
                .isEqualTo(letter);
    }

    @ParameterizedTest
    @CsvSource({
        "The correct answer is not A. B is correct., B",
        "Big DOG, C",
        "It cannot be A; D is right, D",
        "answer: (C), C"
    })
    void shouldExtractTheLetterFromMmluResponses(String response, String letter) {
        assertThat(MmluAnswer.of(response, item("Which one can swim best?", ANIMALS))
                        .answer())
                .isEqualTo(letter);
    }

    @ParameterizedTest
    @CsvSource({"故选C, C", "B项正确, B", "正确的选项是D, D", "C符合题意, C", "我觉得不是A, A", "所以是B, B", "'A错B对，C当选', A"})
    void shouldExtractTheLetterFromCmmluResponses(String response, String letter) {
        assertThat(CmmluAnswer.of(response, item("哪一层负责路由？", OSI_LAYERS)).answer())
                .isEqualTo(letter);
    }

    @Test
    void shouldReportNoAnswerAndPickADeterministicLetter() {
        ChoiceItem item = item("哪一层负责路由？", OSI_LAYERS);

        ExtractedAnswer extractedAnswer = CmmluAnswer.of("我不知道", item);

        assertThat(extractedAnswer.rule()).isEqualTo("no answer found");
        assertThat(CmmluAnswer.of("不清楚", item)).isEqualTo(extractedAnswer);
        assertThat(CevalAnswer.of("……", item, false).rule()).isEqualTo("no answer found");
    }

    @ParameterizedTest
    @CsvSource({
        "'x=1,234.50.', 1234.50",
        "-5 and +6, 6",
        "3/4, 4",
        "'12,34', 34",
        "1.2.3, .3",
        "total 18., 18.",
    })
    void shouldExtractTheLastNumber(String text, String number) {
        assertThat(NumberAnswer.last(text)).contains(number);
    }

    @ParameterizedTest
    @CsvSource({"18., #### 18, true", "007, 7, false", "none, 7, false", "7.00009, 7, true", "7.0002, 7, false"})
    void shouldCompareNumbersAsPythonParsesThem(String text, String reference, boolean equal) {
        assertThat(NumberAnswer.same(text, reference)).isEqualTo(equal);
    }
}
