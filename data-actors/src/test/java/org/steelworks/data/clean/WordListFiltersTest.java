package org.steelworks.data.clean;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.steelworks.data.clean.recipe.Decontamination;
import org.steelworks.data.clean.recipe.OperatorRecipeException;
import org.steelworks.data.clean.recipe.OperatorRecipeReader;
import org.steelworks.data.clean.recipe.RecipeText;
import org.steelworks.text.PerplexityCases;

/** The expected statistics and decisions come from Data-Juicer ({@code tools/make_word_list_cases.py}). */
final class WordListFiltersTest {
    static final String LISTS =
            Path.of("src/test/resources/clean/word-lists").toAbsolutePath().toString();

    @TempDir
    Path folder;

    private OperatorRecipeReader.RecipeFile read(String operator) {
        return new RecipeText(folder.resolve("mine.yaml").toString(), "process:\n  - " + operator).read();
    }

    private double measure(String operator, String text) {
        return ((Filter) read(operator).recipe().operators().get(0)).measure(text);
    }

    @ParameterizedTest
    @ValueSource(strings = {"flagged_words", "stopwords"})
    void shouldMatchDataJuicer(String kind) {
        Map<JsonNode, Filter> filters = new HashMap<>();
        List<JsonNode> cases = Cases.readJsonlResource("/clean/word-list-cases.jsonl");
        assertThat(cases).hasSize(160);
        for (JsonNode expected : cases) {
            ObjectNode parameters = ((ObjectNode) expected.get("parameters")).put(kind + "_dir", LISTS);
            if (parameters.has("tokenization")) {
                parameters.put("sp_model", PerplexityCases.file("unigram.model").toString());
            }
            Verdict verdict = filters.computeIfAbsent(
                            parameters, key -> (Filter) Cases.operator(kind + "_filter", key.toString()))
                    .evaluate(expected.get("text").asText());

            assertThat(verdict.statistic()).isEqualTo(kind + "_ratio");
            assertThat(verdict.value())
                    .as("%s", expected)
                    .isEqualTo(expected.get(kind).get(0).asDouble());
            assertThat(verdict.keep())
                    .as("%s", expected)
                    .isEqualTo(expected.get(kind).get(1).asBoolean());
        }
    }

    @Test
    void shouldKeepVowelSignsOnWordsIfCareful() {
        String filter = "stopwords_filter: {lang: hi, stopwords_dir: '" + LISTS + "', careful: ";
        assertThat(measure(filter + "false}", "राम का घर, का।")).isZero();
        assertThat(measure(filter + "true}", "राम का घर का,")).isEqualTo(0.5);
    }

    @Test
    void shouldReadOneWordPerLine() throws IOException {
        Files.writeString(folder.resolve("bad.txt"), "\uFEFFmud\r\n\r\n rot \r\n");
        assertThat(measure("flagged_words_filter: {flagged_words_dir: bad.txt}", "Mud and more rot."))
                .isEqualTo(0.5);
    }

    @Test
    void shouldFindListsBesideTheRecipeAndNoticeTheirChange() throws IOException {
        Path list = Files.createDirectory(folder.resolve("models")).resolve("flagged_words.json");
        Files.writeString(list, "{\"en\": [\"mud\"]}");
        OperatorRecipeReader.RecipeFile first = read("flagged_words_filter:");

        Files.writeString(list, "{\"en\": [\"rot\"]}");
        String changed = read("flagged_words_filter:").digest();
        Files.writeString(list.resolveSibling("flagged_words_2.json"), "{\"en\": [\"mud\"]}");

        assertThat(first.recipe().models().get(0).detectContentChange()).isPresent();
        assertThat(List.of(
                        first.digest(), changed, read("flagged_words_filter:").digest()))
                .doesNotHaveDuplicates();
    }

    @Test
    void shouldNameTheMissingListBeforeTheMissingModel() {
        assertThatThrownBy(() -> read("flagged_words_filter: {tokenization: true, flagged_words_dir: lists}"))
                .isInstanceOf(OperatorRecipeException.class)
                .hasMessageContainingAll(
                        "line 2", "needs a word list", folder.resolve("lists").toString(), "flagged_words.json");
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            value = {
                "[\"the\"] | '' | is not a JSON object",
                "{\"en\": [\"the\" | '' | is not JSON in line 1",
                "{\"en\": \"the\"} | '' | has no list of strings under \"en\"",
                "{\"en\": [1]} | '' | has no list of strings under \"en\"",
                "{\"de\": [\"der\"]} | '' | choose all or one of [de]",
                "{\"en\": []} | use_words_aug: true, words_aug_group_sizes: [0] | numbers from 1",
                "{\"en\": []} | words_aug_group_sizes: 2 | a list of whole numbers",
            })
    void shouldRefuseUnusableListsAndParameters(String list, String parameters, String message) throws IOException {
        Files.writeString(folder.resolve("stopwords.json"), list);
        assertThatThrownBy(() -> read("stopwords_filter: {stopwords_dir: ., " + parameters + "}"))
                .isInstanceOf(OperatorRecipeException.class)
                .hasMessageContaining(message);
    }

    @Test
    void shouldNotNeedTheListOfASkippedFilter() {
        RecipeText text = new RecipeText(
                folder.resolve("mine.yaml").toString(),
                "process: [{stopwords_filter: {stopwords_dir: .}}, {text_length_filter: }]",
                List.of("stopwords_filter"),
                Decontamination.NONE,
                false);
        assertThat(text.read().recipe().operators()).extracting(Operator::name).containsExactly("text_length_filter");
    }
}
