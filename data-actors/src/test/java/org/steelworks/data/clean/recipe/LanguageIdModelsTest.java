package org.steelworks.data.clean.recipe;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.entry;
import static org.assertj.core.api.Assertions.within;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.steelworks.data.clean.Filter;
import org.steelworks.data.clean.ModelFile;
import org.steelworks.data.clean.OperatorRecipe;
import org.steelworks.data.clean.Verdict;
import org.steelworks.data.document.Document;
import org.steelworks.text.FastTextCases;

final class LanguageIdModelsTest {
    private final OperatorRecipeReader reader = new OperatorRecipeReader(OperatorRegistry.standard());

    @TempDir
    private Path folder;

    @Test
    void shouldMatchDataJuicerLabelsAndScores() throws IOException {
        copy("parts.bin", "own.bin");
        Filter filter = filter("{fasttext_model: own.bin, min_score: 0.6}");
        List<FastTextCases.Case> cases = FastTextCases.of("filter");

        assertThat(cases).hasSize(50);
        for (FastTextCases.Case testCase : cases) {
            Verdict verdict = filter.evaluate(testCase.text());
            assertThat(verdict.labels()).as(testCase.text()).containsExactly(entry("lang", testCase.label()));
            assertThat(verdict.statistic()).isEqualTo("lang_score");
            assertThat(verdict.value()).as(testCase.text()).isCloseTo(testCase.score(), within(1e-6));
            assertThat(verdict.keep()).isEqualTo(testCase.score() >= 0.6);
        }
    }

    @Test
    void shouldKeepOnlyTheConfiguredLanguages() throws IOException {
        copy("parts.bin", "models/lid.176.bin");
        Filter anyLanguage = filter("{min_score: 0.0}");
        Filter englishOnly = filter("{lang: en, min_score: 0.0}");
        Filter englishOrChinese = filter("{lang: [en, \u4E2D\u6587], min_score: 0.0}");

        for (FastTextCases.Case testCase : FastTextCases.of("filter")) {
            assertThat(anyLanguage.evaluate(testCase.text()).keep()).isTrue();
            assertThat(englishOnly.evaluate(testCase.text()).keep())
                    .isEqualTo(testCase.label().equals("en"));
            assertThat(englishOrChinese.evaluate(testCase.text()).keep())
                    .isEqualTo(List.of("en", "\u4E2D\u6587").contains(testCase.label()));
        }
        assertThat(englishOrChinese.evaluate(text("ru")).reason()).isEqualTo("lang ru is not en or \u4E2D\u6587");
    }

    @Test
    void shouldReportTheLanguageLabelAndScore() throws IOException {
        copy("parts.bin", "models/lid.176.bin");
        OperatorRecipe recipe = read("{lang: ru, min_score: 0.0}").recipe();

        OperatorRecipe.Outcome outcome = recipe.run(new Document("f", 0, text("\u4E2D\u6587")));

        assertThat(outcome).isInstanceOf(OperatorRecipe.Dropped.class);
        assertThat(outcome.stats()).containsOnlyKeys("lang_score");
        assertThat(outcome.labels()).containsExactly(entry("lang", "\u4E2D\u6587"));
    }

    @Test
    void shouldDropATextWithoutAPrediction() throws IOException {
        copy("one-line.bin", "models/lid.176.bin");

        assertThat(filter("{}").evaluate(""))
                .satisfies(verdict -> assertThat(verdict.keep()).isFalse())
                .satisfies(verdict -> assertThat(verdict.labels()).containsExactly(entry("lang", "")));
    }

    @Test
    void shouldExplainAMissingOrInvalidModelAndAnUnknownLabel() throws IOException {
        assertThatThrownBy(() -> filter("{lang: en}"))
                .isInstanceOf(OperatorRecipeException.class)
                .hasMessageContaining("needs a fastText language identification model")
                .hasMessageContaining(folder.resolve("models/lid.176.bin").toString())
                .hasMessageContaining(folder.resolve("models/lid.176.ftz").toString())
                .hasMessageContaining("name it with fasttext_model");
        copy("cases.jsonl", "no.bin");
        assertThatThrownBy(() -> filter("{fasttext_model: no.bin}"))
                .hasMessageContaining(folder.resolve("no.bin") + ": it is not a fastText model");
        copy("parts.bin", "own.bin");
        assertThatThrownBy(() -> filter("{lang: [en, rru], fasttext_model: own.bin}"))
                .hasMessageContaining("lang \"rru\" is not a label of " + folder.resolve("own.bin"))
                .hasMessageContaining("nearest is \"ru\"");
    }

    @Test
    void shouldFindACompressedModelBesideTheRecipe() throws IOException {
        copy("parts-cut.ftz", "models/lid.176.ftz");

        assertThat(read("{}").recipe().models())
                .extracting(ModelFile::path)
                .containsExactly(folder.resolve("models/lid.176.ftz").toString());
    }

    @Test
    void shouldIncludeTheModelInTheRecipeDigest() throws IOException {
        copy("parts.bin", "own.bin");
        String first = read("{fasttext_model: own.bin}").digest();
        assertThat(read("{fasttext_model: own.bin}").digest()).isEqualTo(first);
        assertThat(read("{fasttext_model: ./own.bin}").digest()).isNotEqualTo(first);

        byte[] model = Files.readAllBytes(folder.resolve("own.bin"));
        // Flip a bit in the matrix. The size stays the same, and a copy could also preserve the modification time.
        model[model.length - 1] ^= 1;
        Files.write(folder.resolve("own.bin"), model);

        assertThat(read("{fasttext_model: own.bin}").digest()).isNotEqualTo(first);
    }

    /** Returns a text that the model classifies as this language. */
    private static String text(String language) {
        return FastTextCases.of("filter").stream()
                .filter(testCase -> language.equals(testCase.label()))
                .findFirst()
                .orElseThrow()
                .text();
    }

    private OperatorRecipeReader.RecipeFile read(String parameters) {
        return reader.read(
                folder.resolve("r.yaml").toString(), "process:\n  - language_id_score_filter: " + parameters);
    }

    private Filter filter(String parameters) {
        return (Filter) read(parameters).recipe().operators().get(0);
    }

    private void copy(String resource, String name) throws IOException {
        Path target = folder.resolve(name);
        Files.createDirectories(target.getParent());
        Files.copy(FastTextCases.file(resource), target);
    }
}
