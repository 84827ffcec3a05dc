package org.steelworks.core.job;

import static org.assertj.core.api.Assertions.assertThat;

import com.typesafe.config.ConfigFactory;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;
import org.steelworks.core.id.JobId;
import org.steelworks.core.job.JobAnswer.Cause;
import org.steelworks.core.reason.Reason;
import org.steelworks.core.recipe.Recipe;
import org.steelworks.core.spec.RunSpec;

class SubmitRuleTest {
    private static final Path NODE_DIR = Path.of("/node");
    private static final JobSettings SETTINGS = JobSettings.from(
            ConfigFactory.parseMap(Map.of("steel.jobs.max-queued", 2)).withFallback(ConfigFactory.load()), NODE_DIR);

    private static Recipe recipe;

    @BeforeAll
    static void readRecipe(@TempDir Path work) throws IOException {
        recipe = Recipes.read(Recipes.TRAINING, work);
    }

    private static JobScheduler.Submit submit(String key, String recipe, String dir, String name) {
        return new JobScheduler.Submit(key, recipe, "r.yaml", "/work", dir, name, 3, null, null);
    }

    /** Returns a table with one queued job, which has the folder /busy and the idempotency key "used". */
    private static JobTable table() {
        JobTable table = new JobTable();
        JobScheduler.Submit first = submit("used", "text", "/busy", "first");
        table.apply(((SubmitRule.New) SubmitRule.decide(table, first, recipe, SETTINGS, path -> false, 1, 5)).event());
        return table;
    }

    static Stream<Arguments> refusedBeforeTheRecipeIsRead() {
        return Stream.of(
                Arguments.of(
                        "another text under a used key", submit("used", "other", "/busy", "first"), Cause.KEY_REUSED),
                Arguments.of(
                        "another folder under a used key", submit("used", "text", "/x", "first"), Cause.KEY_REUSED),
                Arguments.of("a blank key", submit(" ", "text", null, null), Cause.INVALID_ARGUMENT),
                Arguments.of(
                        "a key of 201 characters", submit("k".repeat(201), "text", null, null), Cause.INVALID_ARGUMENT),
                Arguments.of(
                        "a name of 201 characters",
                        submit(null, "text", null, "n".repeat(201)),
                        Cause.INVALID_ARGUMENT));
    }

    @ParameterizedTest(name = "{0}")
    @MethodSource
    void refusedBeforeTheRecipeIsRead(String description, JobScheduler.Submit submit, Cause cause) {
        assertThat(((SubmitRule.Refuse) SubmitRule.precheck(table(), submit, SETTINGS))
                        .answer()
                        .cause())
                .as(description)
                .isEqualTo(cause);
    }

    @Test
    void shouldDetectDuplicatesAndAcceptNewSubmissions() {
        assertThat(SubmitRule.precheck(table(), submit("used", "text", "/busy", "first"), SETTINGS))
                .isEqualTo(new SubmitRule.Duplicate(new JobId("pretrain-0001")));
        assertThat(SubmitRule.precheck(table(), submit("k".repeat(200), "text", null, null), SETTINGS))
                .isNull();
        assertThat(SubmitRule.precheck(table(), submit(null, "text", "/busy", "first"), SETTINGS))
                .as("without a key every submit is new")
                .isNull();
    }

    @Test
    void shouldRejectASubmissionWhenTheQueueIsFull() {
        JobTable table = table();
        JobScheduler.Submit second = submit(null, "text", null, null);
        table.apply(((SubmitRule.New) SubmitRule.decide(table, second, recipe, SETTINGS, path -> false, 1, 6)).event());

        assertThat(((SubmitRule.Refuse) SubmitRule.precheck(table, submit(null, "text", null, null), SETTINGS))
                        .answer())
                .satisfies(answer -> assertThat(answer.cause()).isEqualTo(Cause.QUEUE_FULL))
                .satisfies(answer -> assertThat(answer.hint()).contains("steel.jobs.max-queued"));
    }

    static Stream<Arguments> refusedForItsFolder() {
        return Stream.of(
                Arguments.of("relative", Cause.INVALID_ARGUMENT),
                Arguments.of("nul\0", Cause.INVALID_ARGUMENT),
                Arguments.of("/busy", Cause.FOLDER_IN_USE),
                Arguments.of("/x/../busy", Cause.FOLDER_IN_USE));
    }

    @ParameterizedTest
    @MethodSource
    void refusedForItsFolder(String dir, Cause cause) {
        SubmitRule.Outcome outcome =
                SubmitRule.decide(table(), submit(null, "text", dir, null), recipe, SETTINGS, path -> false, 1, 6);

        assertThat(((SubmitRule.Refuse) outcome).answer().cause()).isEqualTo(cause);
    }

    @Test
    void shouldUseRecipeValuesAndDefaultTheName() {
        JobEvent.Submitted event = ((SubmitRule.New) SubmitRule.decide(
                        table(), submit(null, "text", null, " "), recipe, SETTINGS, path -> false, 7, 6))
                .event();

        assertThat(event.job()).isEqualTo("pretrain-0002");
        assertThat(event.name()).isEqualTo("pretrain-0002");
        assertThat(event.dir()).isEqualTo("/node/jobs/pretrain-0002");
        assertThat(event.fence()).isEqualTo(7);
        assertThat(event.priority()).isEqualTo(3);
        assertThat(event.steps()).isEqualTo(20);
        assertThat(event.minWorkers()).isEqualTo(2);
        assertThat(event.maxWorkers()).isEqualTo(4);
    }

    private static SubmitRule.Outcome asked(JobTable table, JobOwner owner) {
        return asked(table, owner, recipe);
    }

    private static SubmitRule.Outcome asked(JobTable table, JobOwner owner, Recipe recipe) {
        SubmitRule.Outcome outcome = SubmitRule.decide(
                table,
                new JobScheduler.Submit(null, "text", "r.yaml", "/work", null, null, 0, owner, null),
                recipe,
                SETTINGS,
                path -> false,
                1,
                6);
        if (outcome instanceof SubmitRule.New created) {
            table.apply(created.event());
        }
        return outcome;
    }

    @Test
    void shouldEnforceTheOwnersJobAndWorkerQuotas() {
        JobTable table = table();
        JobOwner ada = new JobOwner("ada", 2, 0);
        assertThat(asked(table, ada)).isInstanceOf(SubmitRule.New.class);
        assertThat(asked(table, ada.forPipelineStages()))
                .as("a pipeline stage does not count as a separate job")
                .isInstanceOf(SubmitRule.New.class);
        assertThat(asked(table, ada)).isInstanceOf(SubmitRule.New.class);

        assertThat(((SubmitRule.Refuse) asked(table, ada)).answer())
                .satisfies(answer -> assertThat(answer.cause()).isEqualTo(Cause.QUEUE_FULL))
                .satisfies(answer -> assertThat(answer.reason()).contains("'ada' may have 2 jobs at once"));
        assertThat(asked(table, new JobOwner("bob", 1, 2))).isInstanceOf(SubmitRule.New.class);
        assertThat(((SubmitRule.Refuse) asked(table, new JobOwner("eve", 0, 1))).answer())
                .satisfies(answer -> assertThat(answer.cause()).isEqualTo(Cause.INVALID_ARGUMENT))
                .satisfies(answer -> assertThat(answer.reason()).contains("needs 2 workers"));
        RunSpec pipeline = new RunSpec.Pipeline(null);
        assertThat(asked(table, new JobOwner("eve", 0, 1), new Recipe(pipeline, List.of(), List.of(recipe))))
                .as("a stage exceeds the worker quota")
                .isInstanceOf(SubmitRule.Refuse.class);
        table.apply(new JobEvent.Succeeded(1, 9, "pretrain-0002", 20, Reason.NONE));
        assertThat(asked(table, ada)).as("a finished job frees quota").isInstanceOf(SubmitRule.New.class);
    }
}
