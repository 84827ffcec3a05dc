package org.steelworks.ops.cli.history;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.steelworks.ops.cli.CliRun;
import org.steelworks.ops.cli.TinyRun;
import org.steelworks.ops.cli.console.CommandFailure;

/** Tests {@code steel continue} with real processes. */
@Timeout(900)
class ContinueSystemTest {
    @TempDir
    private Path folder;

    private Path run;

    @BeforeEach
    void name() {
        run = folder.resolve("run");
    }

    @Test
    void shouldMatchATenStepRunAfterSixPlusFourSteps() throws IOException {
        train(recipe(6, "decay_steps: 10"), run, 1);
        CliRun continued = CliRun.of("continue", run, "--steps", "+4", "--workers", 2);
        assertThat(continued.exitCode()).as(continued.err()).isZero();
        assertThat(continued.err()).contains("Done: step 10").doesNotContain("learning rate");

        Path reference = folder.resolve("whole");
        train(recipe(10, "min_lr: 0.0"), reference, 2);

        assertThat(run.resolve("ledger.jsonl")).hasSameTextualContentAs(reference.resolve("ledger.jsonl"));
        assertThat(checkpointHash(run)).isEqualTo(checkpointHash(reference));
        assertThat(Files.readAllLines(run.resolve("metrics.jsonl"))).hasSize(10);
        assertThat(run.resolve("recipe.resolved.yaml"))
                .content()
                .contains("steps: 10")
                .contains("decay_steps: 10");

        CliRun verify = CliRun.of("ledger", "verify", run, "--from", 7);
        assertThat(verify.exitCode()).as(verify.err()).isZero();
    }

    /** The short form is the test above. */
    @Test
    @Tag("long")
    void shouldKeepTheScheduleAndTrainPastItsEndOnlyOnRequest() throws IOException {
        train(recipe(3, "min_lr: 0.0"), run, 1);
        CliRun refused = CliRun.of("continue", run, "--steps", "+2");
        assertThat(refused.exitCode()).isEqualTo(CommandFailure.USAGE);
        assertThat(refused.err())
                .contains("learning rate of all 2 new steps is 0")
                .contains("cosine schedule ends at step 3 (train.schedule.decay_steps)")
                .contains("model.init")
                .contains("--rate-zero");
        assertThat(run.resolve("recipe.resolved.yaml")).content().contains("steps: 3");
        CliRun continued = CliRun.of("continue", run, "--steps", "+2", "--rate-zero");
        assertThat(continued.exitCode()).as(continued.err()).isZero();
        assertThat(Files.readAllLines(run.resolve("metrics.jsonl")).get(3)).contains("\"lr\":0.0,");
        assertThat(run.resolve("recipe.resolved.yaml"))
                .content()
                .contains("steps: 5")
                .contains("decay_steps: 3");

        assertRejectsAnUnfinishedRun();
    }

    @Test
    void shouldRejectAMissingRunAndMalformedSteps() {
        CliRun missing = CliRun.of("continue", run, "--steps", "+4");
        assertThat(missing.exitCode()).isEqualTo(CommandFailure.NOT_FOUND);
        assertThat(missing.err()).contains("holds no run").contains("recipe.resolved.yaml");
        for (String invalidSteps : new String[] {"4", "+0", "-4", "+x"}) {
            CliRun malformed = CliRun.of("continue", run, "--steps=" + invalidSteps);
            assertThat(malformed.exitCode()).isEqualTo(CommandFailure.USAGE);
            assertThat(malformed.err())
                    .contains("--steps is '" + invalidSteps + "'")
                    .contains("+N");
        }
    }

    /** Edits the recipe of a run that has done five steps, so that two steps remain. */
    private void assertRejectsAnUnfinishedRun() throws IOException {
        Path resolvedRecipe = run.resolve("recipe.resolved.yaml");
        Files.writeString(resolvedRecipe, Files.readString(resolvedRecipe).replace(" steps: 5", " steps: 7"));
        CliRun early = CliRun.of("continue", run, "--steps", "+4");
        assertThat(early.exitCode()).isEqualTo(CommandFailure.USAGE);
        assertThat(early.err()).contains("has done 5 of its 7 steps").contains("--resume");
    }

    private Path recipe(int steps, String schedule) throws IOException {
        Path recipe = TinyRun.write(folder, steps);
        return Files.writeString(
                recipe,
                Files.readString(recipe)
                        .replace(
                                "{name: constant, warmup_steps: 5}",
                                "{name: cosine, warmup_steps: 1, " + schedule + "}"));
    }

    private static void train(Path recipe, Path run, int workers) {
        CliRun train = CliRun.of("train", recipe, "--dir", run, "--workers", workers);
        assertThat(train.exitCode()).as(train.err()).isZero();
    }

    /** Returns the state hash of the newest checkpoint. */
    private static String checkpointHash(Path run) {
        CliRun hash = CliRun.of("checkpoint", "hash", run);
        assertThat(hash.exitCode()).as(hash.err()).isZero();
        return hash.out();
    }
}
