package org.steelworks.data.finetune.example;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.steelworks.core.spec.DataSpec;
import org.steelworks.core.spec.ExamplesSpec;
import org.steelworks.core.spec.FieldRole;

/**
 * Tests the use of a dataset's predefined train, validation and test splits. The dataset comes from
 * tools/make_table_cases.py and has two rows per split.
 */
class ExampleSplitsTest {
    private static final Path SAVED_DATASET = Path.of("src/test/resources/raw/tables/saved");

    @TempDir
    private Path folder;

    private final RowsRequestBuilder requests = new RowsRequestBuilder();

    private List<String> splitUsage(Path train) throws IOException {
        return requests.samples(train).stream()
                .map(sample -> (sample.isTrain() ? "trains on " : "validates on ")
                        + sample.file().getParent().getFileName())
                .distinct()
                .toList();
    }

    @Test
    void shouldTrainOnTheTrainSplitAndValidateOnTheValidationSplit() throws IOException {
        RowsReport report = ExampleRows.write(
                requests.build(SAVED_DATASET), DataSpec.Order.PERMUTED, folder, null, RowsProgress.NONE);

        assertThat(splitUsage(SAVED_DATASET)).containsExactly("trains on train", "validates on validation");
        assertThat(report.train()).extracting(RowsReport.RowSet::examples).containsExactly(2L);
        assertThat(report.validation()).extracting(RowsReport.RowSet::examples).containsExactly(2L);
        assertThat(String.join("\n", report.examples().input().lines()))
                .contains("test/data-00000-of-00001.arrow was skipped: it is in the test split")
                .contains("its validation split is used for validation");
    }

    @Test
    void shouldPreferTheRecipesValidationData() throws IOException {
        requests.validation.add(SAVED_DATASET.resolve("test"));

        assertThat(splitUsage(SAVED_DATASET)).containsExactly("trains on train", "validates on test");
    }

    @Test
    void shouldTrainOnATestFileOnlyIfPassedExplicitly() throws IOException {
        Path test =
                RowsRequestBuilder.writeFile(folder, "test.jsonl", "{\"question\": \"Who?\", \"answer\": \"Ann.\"}");

        assertThat(requests.samples(test)).hasSize(1);
        assertThatThrownBy(() -> requests.samples(folder)).hasMessageContainingAll("has no train split", "test.jsonl");
    }

    @Test
    void shouldRefuseAValidationSplitThatIsTrainedOn() {
        requests.validation.addAll(List.of(SAVED_DATASET.resolve("train"), SAVED_DATASET.resolve("test")));

        assertThatThrownBy(() -> ExampleRows.write(
                        requests.build(SAVED_DATASET), DataSpec.Order.PERMUTED, folder, null, RowsProgress.NONE))
                .hasMessageContainingAll("train: no example is left", "question is also trained on");
    }

    @ParameterizedTest
    @CsvSource({"place, barn mill", "{place:number}, -1 0 1", "{place:letters}, A B"})
    void shouldTrainOnClassNamesUnlessTheRecipeNeedsTheirNumbers(String answer, String classes) throws IOException {
        ExamplesSpec recipe = new DataLayout(
                        List.of(SAVED_DATASET.resolveSibling("classes.arrow")),
                        DataLayout.Content.QUESTIONS,
                        Map.of(FieldRole.PROMPT, "text", FieldRole.ANSWER, answer))
                .spec();

        assertThat(AnswerClasses.of(recipe)).containsExactly(classes.split(" "));
    }
}
