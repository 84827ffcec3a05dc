package org.steelworks.core.job;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;
import org.steelworks.core.id.JobId;
import org.steelworks.core.recipe.Recipe;

class ReviseRuleTest {
    private static Recipe originalRecipe;
    private static Recipe recipeWithFewerWorkers;

    @BeforeAll
    static void readRecipes(@TempDir Path work) throws IOException {
        originalRecipe = Recipes.read(Recipes.TRAINING, work);
        recipeWithFewerWorkers = Recipes.read(Recipes.TRAINING.replace("max: 4", "max: 3"), work);
    }

    private static JobEvent.Submitted submitted(String id, String dir) {
        return new JobEvent.Submitted(
                1,
                5,
                id,
                id,
                "digest",
                id,
                "pretrain",
                originalRecipe.resolvedYaml(),
                dir,
                0,
                20,
                2,
                4,
                null,
                null,
                null,
                false,
                true);
    }

    static Stream<Arguments> decisions() {
        return Stream.of(
                Arguments.of("same text, same folder", true, originalRecipe, "/a", List.of(), "Unchanged"),
                Arguments.of("the same of a job that waits", false, originalRecipe, "/a", List.of(), "Unchanged"),
                Arguments.of("other workers", true, recipeWithFewerWorkers, "/a", List.of(), "Change"),
                Arguments.of("another folder", true, originalRecipe, "/c", List.of(), "Change"),
                Arguments.of(
                        "other workers of a job that waits",
                        false,
                        recipeWithFewerWorkers,
                        "/a",
                        List.of(),
                        "WRONG_STATE"),
                Arguments.of("the folder of another job", true, originalRecipe, "/b", List.of(), "FOLDER_IN_USE"),
                Arguments.of(
                        "other hyperparameters",
                        true,
                        recipeWithFewerWorkers,
                        "/a",
                        List.of("train.steps is 30"),
                        "OTHER_SCIENCE"));
    }

    @ParameterizedTest(name = "{0}")
    @MethodSource("decisions")
    @SuppressWarnings("ReferenceEquality")
    void shouldAllowWorkerAndFolderChangesOnlyAfterTheJobEnds(
            String description, boolean ended, Recipe recipe, String dir, List<String> differences, String expected) {
        JobTable table = new JobTable();
        table.apply(submitted("pretrain-0001", "/a"));
        table.apply(submitted("pretrain-0002", "/b"));
        if (ended) {
            table.apply(new JobEvent.Stopped(1, 6, "pretrain-0001", 3));
        }
        JobScheduler.Revise revise = new JobScheduler.Revise("k", "text", "r.yaml", "/work", dir, null);

        ChangeRule.Outcome outcome =
                ReviseRule.decide(table, table.find(new JobId("pretrain-0001")), revise, recipe, differences, 7);

        String outcomeName = outcome instanceof ChangeRule.Refuse refused
                ? refused.answer().cause().name()
                : outcome.getClass().getSimpleName();
        assertThat(outcomeName).as(description).isEqualTo(expected);
        if (outcome instanceof ChangeRule.Change changed) {
            assertThat(changed.event())
                    .isEqualTo(new JobEvent.Revised(
                            1,
                            7,
                            "pretrain-0001",
                            recipe.resolvedYaml(),
                            dir,
                            2,
                            recipe == recipeWithFewerWorkers ? 3 : 4));
        }
    }
}
