package org.steelworks.data.clean.filter;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.steelworks.text.PerplexityCases;
import org.steelworks.text.SpecialCharacters;
import org.steelworks.text.piece.SentencePieces;

/** Compares SentencePiece word statistics with Data-Juicer's ({@code tools/make_word_cases.py}). */
final class TokenizerWordsTest {
    @ParameterizedTest
    @ValueSource(strings = {"unigram", "unigram-bytes", "unigram-plain", "bpe", "bpe-suffix"})
    void shouldMatchDataJuicerWordStatistics(String name) throws Exception {
        SentencePieces tokenizer = SentencePieces.of(Files.readAllBytes(PerplexityCases.file(name + ".model")));
        WordsNumFilter wordCountFilter = new WordsNumFilter(tokenizer::forEachPiece, 10, 30);
        List<JsonNode> cases = cases(name);

        assertThat(cases).hasSizeGreaterThan(80);
        for (JsonNode testCase : cases) {
            String text = testCase.get("text").asText();
            int words = testCase.get("words").asInt();
            assertThat(wordCountFilter.measure(text)).as(text).isEqualTo(words);
            assertThat(wordCountFilter.evaluate(text).keep()).isEqualTo(words >= 10 && words <= 30);
            for (int n = 1; n <= 3; n++) {
                assertThat(new WordRepetitionFilter(tokenizer::forEachPiece, SpecialCharacters.ALL, n, 0, 1)
                                .measure(text))
                        .as("%d-grams of %s", n, text)
                        .isEqualTo(testCase.get("repetition")
                                .get(Integer.toString(n))
                                .asDouble());
            }
        }
    }

    private static List<JsonNode> cases(String model) throws Exception {
        List<JsonNode> cases = new ArrayList<>();
        try (InputStream in = TokenizerWordsTest.class.getResourceAsStream("/clean/word-model-cases.jsonl")) {
            for (String line : new String(in.readAllBytes(), StandardCharsets.UTF_8).split("\n")) {
                JsonNode testCase = new ObjectMapper().readTree(line);
                if (testCase.get("model").asText().equals(model)) {
                    cases.add(testCase);
                }
            }
        }
        return cases;
    }
}
