package org.steelworks.core.job.scheduler;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.jspecify.annotations.NullUnmarked;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.steelworks.core.generation.Arithmetic;
import org.steelworks.core.job.Job;
import org.steelworks.core.job.JobEvent;
import org.steelworks.core.job.JobTable;
import org.steelworks.core.job.Recipes;
import org.steelworks.core.job.TestJob;
import org.steelworks.core.recipe.AutoKeys;
import org.steelworks.core.recipe.Recipe;
import org.steelworks.core.spec.TrainSpec.ValidationRule;

/** The choices of a job that an earlier release accepted. {@code UpgradeSystemTest} runs such a job. */
@NullUnmarked
class EarlierJobTest {
    private static final String ON_GPUS = Recipes.TRAINING.replace("steps: 20", "steps: 20, device: cuda");

    @TempDir
    Path folder;

    private Recipe decide(String text) throws IOException {
        return AutoKeys.ofEarlierJob(Recipes.read(text, folder), folder.resolve("run"));
    }

    private void start(Recipe recipe) throws IOException {
        Path run = Files.createDirectory(folder.resolve("run"));
        Files.writeString(run.resolve("recipe.resolved.yaml"), recipe.resolvedYaml());
        Files.writeString(run.resolve("ledger.jsonl"), "{}\n");
    }

    private static void assertEarlierChoices(Recipe recipe) {
        assertThat(recipe.resolvedYaml()).contains("validation_rule: first", "kernels: libtorch");
        assertThat(Arithmetic.OF_EARLIER_JOBS.forNewRun(recipe.training()).updatesExactly())
                .isFalse();
    }

    @Test
    void shouldKeepTheEarlierChoicesBeforeAndAfterItsFirstStep() throws IOException {
        Recipe queued = decide(ON_GPUS);
        assertEarlierChoices(queued);

        start(queued);

        assertEarlierChoices(decide(ON_GPUS));
    }

    @Test
    void shouldLeaveARunThatTheEarlierReleaseStarted() throws IOException {
        Recipe recipe = Recipes.read(ON_GPUS, folder);
        start(recipe);

        assertThat(decide(ON_GPUS).resolvedYaml()).isEqualTo(recipe.resolvedYaml());
    }

    @ParameterizedTest
    @CsvSource({"V6, SPREAD", "V7, POOLED"})
    void shouldValidateQueuedFineTuningAsItsReleaseDid(Arithmetic newest, ValidationRule expected) throws IOException {
        Files.writeString(Files.createDirectory(folder.resolve("model")).resolve("config.json"), "{}");
        Files.writeString(folder.resolve("rows.jsonl"), "{}");
        Recipe recipe = Recipes.read(
                "{kind: sft, model: {init: ./model}, data: {train: [{path: rows.jsonl}]},"
                        + " train: {global_batch: 1, micro_batch: 1}}",
                folder);
        JobTable table = new JobTable();
        table.apply(new JobEvent.SchedulerStarted(TestJob.FENCE, 0, "node", false, "node"));
        Job job = table.find(new TestJob("sft-0001")
                .dir(folder.resolve("run").toString())
                .arithmetic(newest)
                .submitTo(table));

        Recipe queued = AutoKeys.withCurrentRule(ActiveRuns.asAccepted(recipe, job));
        assertThat(queued.training().train().validationRule()).isEqualTo(expected);

        start(queued);
        assertThat(AutoKeys.isOpen(ActiveRuns.asAccepted(recipe, job), AutoKeys.VALIDATION_RULE))
                .as("a run with steps has its own rule")
                .isTrue();
    }

    @Test
    void shouldPassTheEarlierChoicesToThePipelinesStages() throws IOException {
        Files.writeString(folder.resolve("stage.yaml"), ON_GPUS);

        assertEarlierChoices(
                decide("kind: pipeline\nstages: [stage.yaml]\n").stages().get(0));
    }
}
