package org.steelworks.core.job.request;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;
import org.jspecify.annotations.NullUnmarked;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;
import org.steelworks.core.generation.Arithmetic;
import org.steelworks.core.id.JobId;
import org.steelworks.core.job.JobAnswer;
import org.steelworks.core.job.JobEvent;
import org.steelworks.core.job.JobScheduler;
import org.steelworks.core.job.JobTable;
import org.steelworks.core.job.Recipes;
import org.steelworks.core.job.TestJob;
import org.steelworks.core.recipe.Recipe;

@NullUnmarked
class ReviseRuleTest {
    private static Recipe originalRecipe;
    private static Recipe recipeWithFewerWorkers;

    @BeforeAll
    static void readRecipes(@TempDir Path work) throws IOException {
        originalRecipe = Recipes.read(Recipes.TRAINING, work);
        recipeWithFewerWorkers = Recipes.read(Recipes.TRAINING.replace("max: 4", "max: 3"), work);
    }

    static Stream<Arguments> decisions() {
        return Stream.of(
                Arguments.of("same text, same folder", true, originalRecipe, "/a", List.of(), "Unchanged"),
                Arguments.of("the same of a job that waits", false, originalRecipe, "/a", List.of(), "Unchanged"),
                Arguments.of("another spelling of the folder", true, originalRecipe, "/x/../a", List.of(), "Unchanged"),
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
        new TestJob("pretrain-0001")
                .recipe(originalRecipe.resolvedYaml())
                .dir("/a")
                .submitTo(table);
        new TestJob("pretrain-0002").dir("/b").submitTo(table);
        if (ended) {
            table.apply(new JobEvent.Stopped(TestJob.FENCE, 6, "pretrain-0001", 3));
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
                            TestJob.FENCE,
                            7,
                            "pretrain-0001",
                            recipe.resolvedYaml(),
                            dir,
                            2,
                            recipe == recipeWithFewerWorkers ? 3 : 4,
                            Arithmetic.NEWEST));
        }
    }

    @Test
    void shouldNotMoveAJobThatHasARun() {
        JobTable table = new JobTable();
        JobId id = new TestJob("pretrain-0001")
                .recipe(originalRecipe.resolvedYaml())
                .submitTo(table);
        table.apply(new JobEvent.Launched(TestJob.FENCE, 6, id.value(), 1, 2));
        JobScheduler.Revise revise = new JobScheduler.Revise("k", "text", "r.yaml", "/work", "/moved", null);

        ChangeRuleTest.assertRefuses(
                ReviseRule.decide(table, table.find(id), revise, originalRecipe, List.of(), 7),
                JobAnswer.Cause.WRONG_STATE,
                "STARTING");
    }
}
