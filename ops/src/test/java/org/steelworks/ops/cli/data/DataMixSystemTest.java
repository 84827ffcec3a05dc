package org.steelworks.ops.cli.data;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.steelworks.ops.cli.CliRun;
import org.steelworks.ops.cli.FreePort;
import org.steelworks.ops.cli.SteelProcess;
import org.steelworks.ops.cli.TinyRun;

/**
 * Changes the mixture weights of running and stopped runs, adds data, and kills their processes. Each run must be
 * bit-identical to a fault-free run with the same weight schedule.
 */
@Timeout(900)
class DataMixSystemTest extends ChangingDataScenario {

    /** The short form is {@code GrowingCorpusScenarioTest}. */
    @Test
    @Tag("long")
    void shouldReweightARunningJobAndSurviveANodeKill() throws Exception {
        Path recipe = enableShuffling(TinyRun.writeMixture(dir, TinyRun.ENDLESS));
        int port = FreePort.find();
        url = "http://127.0.0.1:" + port;
        String id;
        Path run;
        Process node = startCluster(port);
        try {
            id = submit(recipe);
            await(id, job -> job.path("step").asLong() >= 40);
            run = Path.of(job(id).path("dir").asText());
            CliRun reweighted = steel("data", "mix", id, dir.resolve("more") + "=0.5");
            assertThat(reweighted.exitCode()).as(reweighted.err()).isZero();
            assertThat(reweighted.err()).contains("Job " + id + " has new weights: set 0 1.0, set 1 0.5");
            assertInvalidWeightsRejected(id);
            await(
                    id,
                    job -> lastStepBeforeChange(run, 0) >= 0
                            && job.path("step").asLong() >= lastStepBeforeChange(run, 0) + 30);
            assertThat(lastStepBeforeChange(run, 0)).isGreaterThanOrEqualTo(40);
            CliRun added = steel("data", "add", id, TinyRun.writeExtraShards(dir, "evenmore", 13), "--set", "1");
            assertThat(added.exitCode()).as(added.err()).isZero();
            CliRun zeroWeight = steel("data", "mix", id, "0=0");
            assertThat(zeroWeight.exitCode()).as(zeroWeight.err()).isZero();
            SteelProcess.kill(node);
        } finally {
            node.destroyForcibly();
        }
        node = startCluster(port);
        try {
            await(
                    id,
                    job -> lastStepBeforeChange(run, 2) >= 0
                            && job.path("step").asLong() >= lastStepBeforeChange(run, 2) + 10);
            assertThat(steel("stop", id).exitCode()).isZero();
            await(id, job -> job.path("state").asText().equals("stopped"));
            CliRun reweighted = steel("data", "mix", id, "0=2", "1=3");
            assertThat(reweighted.exitCode()).as(reweighted.err()).isZero();
            assertThat(lastStepBeforeChange(run, 3))
                    .as("the change is pending until the job resumes")
                    .isEqualTo(-1);
            assertThat(steel("resume", id).exitCode()).isZero();
            stopAfter(id, run, 3);
        } finally {
            SteelProcess.kill(node);
        }
        assertThat(lastStepBeforeChange(run, 3)).isGreaterThanOrEqualTo(lastStepBeforeChange(run, 2));
        assertThat(Files.readAllLines(run.resolve("events.jsonl")))
                .filteredOn(line -> line.contains("\"data_mixed\""))
                .as("the node kill may lose the second event, but not the weight change")
                .hasSizeBetween(2, 3);
        assertLedgerVerifies(run);
        assertMatchesUninterruptedRun(recipe, run);
        assertAddsToTheFolderOnlyOnce(run);
    }

    private void assertAddsToTheFolderOnlyOnce(Path run) throws IOException {
        Path shards = TinyRun.writeExtraShards(dir, "last", 17);
        CliRun added = CliRun.of("data", "add", "--dir", run, shards, "--set", "0");
        assertThat(added.exitCode()).as(added.err()).isZero();
        CliRun repeated = CliRun.of("data", "add", "--dir", run, shards, "--set", "0");
        assertThat(repeated.exitCode()).isEqualTo(2);
        assertThat(repeated.err()).contains("last/tiny_process0_0000000000.bin has the same content");
    }

    /** The short form is {@code GrowingCorpusScenarioTest}. */
    @Test
    @Tag("long")
    void shouldUseNewWeightsWhenAKilledRunResumes() throws Exception {
        Path recipe = enableShuffling(TinyRun.writeMixture(dir, TinyRun.ENDLESS));
        Path run = dir.resolve("run");
        trainAndKill(recipe, run);
        CliRun reweighted = CliRun.of("data", "mix", "--dir", run, "0=5");
        assertThat(reweighted.exitCode()).as(reweighted.err()).isZero();
        assertThat(reweighted.err()).contains("The run in " + run + " has new weights: set 0 5.0, set 1 2.0");
        CliRun repeated = CliRun.of("data", "mix", "--dir", run, "0=5");
        assertThat(repeated.exitCode()).isEqualTo(2);
        assertThat(repeated.err()).contains("draws its sets as 5 : 2 already");

        String text = Files.readString(recipe);
        Path editedRecipe = Files.writeString(dir.resolve("other.yaml"), text.replace("weight: 2.0", "weight: 0.4"));
        CliRun refused = CliRun.of("train", editedRecipe, "--dir", run, "--workers", 1, "--resume");
        assertThat(refused.exitCode()).isNotZero();
        assertThat(refused.err())
                .contains("data.train is [weight 1.0, weight 0.4], the run has [weight 1.0, weight 2.0]")
                .contains("steel data mix");

        resumeAndInterrupt(recipe, run);
        assertThat(lastStepBeforeChange(run, 0)).isGreaterThanOrEqualTo(30);
        assertMatchesUninterruptedRun(recipe, run);
    }

    private void assertInvalidWeightsRejected(String id) throws IOException {
        CliRun unchangedWeights = steel("data", "mix", id, "0=2", "1=1");
        assertThat(unchangedWeights.exitCode()).isEqualTo(2);
        assertThat(unchangedWeights.err())
                .contains("draws its sets as 2 : 1 already")
                .contains("STEEL-2009");
        CliRun unknown = steel("data", "mix", id, "2=1");
        assertThat(unknown.exitCode()).isEqualTo(2);
        assertThat(unknown.err()).contains("no shard set '2'").contains("1: " + dir.resolve("more"));
        CliRun allZeroWeights = steel("data", "mix", id, "0=0", "1=0");
        assertThat(allZeroWeights.exitCode()).isEqualTo(2);
        assertThat(allZeroWeights.err()).contains("all weights are 0");
        assertThat(steel("data", "mix", "nothing-0007", "0=1").exitCode()).isEqualTo(4);
        assertThat(steel("data", "mix", id).exitCode()).isEqualTo(2);
        CliRun nonNumericWeight = steel("data", "mix", id, "0=much");
        assertThat(nonNumericWeight.exitCode()).isEqualTo(2);
        assertThat(nonNumericWeight.err()).contains("'0=much' has a weight that is not a number");
        assertThat(steel("data", "mix", id, "0").err()).contains("'0' is not of the form SET=WEIGHT");
        assertThat(steel("data", "mix", id, "0=1", "0=2").err()).contains("a second weight");
    }
}
