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
import org.steelworks.ops.cli.TrainedRun;

/**
 * Adds data to running and stopped runs, and kills their processes. Each run must be bit-identical to a fault-free run
 * with the same data schedule.
 */
@Timeout(900)
class DataAddSystemTest extends ChangingDataScenario {

    /** The short form is {@code GrowingCorpusScenarioTest}. */
    @Test
    @Tag("long")
    void shouldAddDataToARunningJobAndSurviveANodeKill() throws Exception {
        Path recipe = enableShuffling(TinyRun.write(dir, TinyRun.ENDLESS));
        int port = FreePort.find();
        url = "http://127.0.0.1:" + port;
        String id;
        Path run;
        Process node = startCluster(port);
        try {
            id = submit(recipe);
            await(id, job -> job.path("step").asLong() >= 40);
            run = Path.of(job(id).path("dir").asText());
            Path extraShards = TinyRun.writeExtraShards(dir, "more", 13);
            CliRun added = steel("data", "add", id, extraShards);
            assertThat(added.exitCode()).as(added.err()).isZero();
            assertThat(added.err()).contains("1 shard more, 32 blocks");
            assertInvalidAdditionsRejected(id, extraShards);
            await(
                    id,
                    job -> lastStepBeforeChange(run, 0) >= 0
                            && job.path("step").asLong() >= lastStepBeforeChange(run, 0) + 30);
            assertThat(lastStepBeforeChange(run, 0)).isGreaterThanOrEqualTo(40);
            SteelProcess.kill(node);
        } finally {
            node.destroyForcibly();
        }
        node = startCluster(port);
        try {
            await(
                    id,
                    job -> job.path("state").asText().equals("running")
                            && job.path("step").asLong() > 0);
            assertThat(steel("stop", id).exitCode()).isZero();
            await(id, job -> job.path("state").asText().equals("stopped"));
            CliRun added = steel("data", "add", id, TinyRun.writeExtraShards(dir, "evenmore", 17), "--set", "0");
            assertThat(added.exitCode()).as(added.err()).isZero();
            assertThat(lastStepBeforeChange(run, 1))
                    .as("the change is pending until the job resumes")
                    .isEqualTo(-1);
            assertThat(steel("resume", id).exitCode()).isZero();
            stopAfter(id, run, 1);
        } finally {
            node.destroyForcibly();
        }
        assertThat(lastStepBeforeChange(run, 1)).isGreaterThanOrEqualTo(lastStepBeforeChange(run, 0));
        assertThat(Files.readAllLines(run.resolve("events.jsonl")))
                .filteredOn(line -> line.contains("\"data_added\""))
                .hasSize(2);
        assertLedgerVerifies(run);
        assertMatchesUninterruptedRun(recipe, run);
    }

    /** The short form is {@code GrowingCorpusScenarioTest}. */
    @Test
    @Tag("long")
    void shouldUseAddedDataWhenAKilledRunResumes() throws Exception {
        Path recipe = enableShuffling(TinyRun.write(dir, TinyRun.ENDLESS));
        Path run = dir.resolve("run");
        trainAndKill(recipe, run);
        CliRun added = CliRun.of("data", "add", "--dir", run, TinyRun.writeExtraShards(dir, "more", 13));
        assertThat(added.exitCode()).as(added.err()).isZero();
        CliRun duplicateAdd = CliRun.of("data", "add", "--dir", run, dir.resolve("more"));
        assertThat(duplicateAdd.exitCode()).isEqualTo(2);
        assertThat(duplicateAdd.err()).contains("more/tiny_process0_0000000000.bin has the same content");

        resumeAndInterrupt(recipe, run);
        assertThat(lastStepBeforeChange(run, 0)).isGreaterThanOrEqualTo(30);
        assertMatchesUninterruptedRun(recipe, run);

        Files.move(dir.resolve("more"), dir.resolve("away"));
        CliRun missingData = CliRun.of("ledger", "verify", run, "--from", new TrainedRun(run).steps());
        assertThat(missingData.exitCode()).isNotZero();
        assertThat(missingData.err()).contains(dir.resolve("more").toString());
    }

    private void assertInvalidAdditionsRejected(String id, Path extraShards) throws IOException {
        CliRun duplicateAdd = steel("data", "add", id, extraShards);
        assertThat(duplicateAdd.exitCode()).isEqualTo(2);
        assertThat(duplicateAdd.err())
                .contains("more/tiny_process0_0000000000.bin has the same content")
                .contains("STEEL-2009");
        assertThat(steel("data", "add", "nothing-0007", extraShards).exitCode()).isEqualTo(4);
        assertThat(steel("data", "add", id).exitCode()).isEqualTo(2);
        CliRun missingPath = steel("data", "add", id, dir.resolve("nowhere"));
        assertThat(missingPath.exitCode()).isEqualTo(2);
        assertThat(missingPath.err()).contains(dir.resolve("nowhere").toString());
        CliRun unknownSet = steel("data", "add", id, TinyRun.writeExtraShards(dir, "other", 19), "--set", "1");
        assertThat(unknownSet.exitCode()).isEqualTo(2);
        assertThat(unknownSet.err()).contains("no shard set '1'").contains("0: " + dir.resolve("shards"));
    }
}
