package org.steelworks.core.job;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.steelworks.core.generation.Arithmetic;
import org.steelworks.core.recipe.AutoKeys;
import org.steelworks.core.recipe.Recipe;

/** The choices of a job that an earlier release accepted. {@code UpgradeSystemTest} runs such a job. */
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

    @Test
    void shouldPassTheEarlierChoicesToThePipelinesStages() throws IOException {
        Files.writeString(folder.resolve("stage.yaml"), ON_GPUS);

        assertEarlierChoices(
                decide("kind: pipeline\nstages: [stage.yaml]\n").stages().get(0));
    }
}
