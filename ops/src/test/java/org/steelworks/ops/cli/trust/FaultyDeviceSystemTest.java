package org.steelworks.ops.cli.trust;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Set;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.steelworks.core.testkit.Faults;
import org.steelworks.ops.cli.FaultyDevices;
import org.steelworks.ops.cli.NodeProcesses;
import org.steelworks.ops.cli.TinyRun;
import org.steelworks.ops.cli.TrainedRun;

/** Makes real workers compute infinite gradients. {@code StepProtocolSimulationTest} is the short form. */
@Tag("long")
@Tag("needs-compiler")
@Faults(57)
@Timeout(1200)
class FaultyDeviceSystemTest {
    @TempDir
    Path dir;

    private NodeProcesses nodes;
    private FaultyDevices devices;

    @BeforeEach
    void startNode() throws Exception {
        devices = FaultyDevices.build(dir.resolve("devices"));
        nodes = new NodeProcesses(dir.resolve("nodes"), devices.environment());
        nodes.start(NodeProcesses.CONTROL, "control, data, gpu", "worker.slots = 3");
        nodes.awaitWorkers("idle", "idle", "idle");
    }

    @AfterEach
    void stopNode() throws InterruptedException {
        nodes.close();
    }

    @ParameterizedTest
    @ValueSource(strings = {"fp32", "bf16"})
    void shouldRemoveFaultyWorkersAndKeepTheBits(String sums) throws Exception {
        Path recipe = recipe(TinyRun.ENDLESS, sums);
        TrainedRun run = new TrainedRun(dir.resolve("run"));
        String job = nodes.ok("submit", recipe, "--dir", run.dir(), "--set", "cluster.workers.min=3");
        run.awaitStep(5);

        breakDevice(1);
        // No audit covers the last steps of a faulty worker, so the run repeats them.
        run.awaitChapter(2);
        nodes.awaitWorkers("running", "excluded", "running");
        // Three workers allow one automatic exclusion, so the second faulty worker only leaves this run.
        breakDevice(0);
        run.awaitChapter(3);
        nodes.awaitWorkers("idle", "excluded", "running");
        nodes.ok("stop", job);
        nodes.awaitJob(job, "stopped", ".*");
        awaitAlerts("worker_faulty", "worker_excluded");

        nodes.ok("drain", "control/w0", "--reason", "ticket 7");
        nodes.ok("drain", "control/w1", "--undo");
        nodes.awaitWorkers("excluded", "idle", "idle");
        awaitAlerts();
        assertThat(nodes.ok("status")).containsPattern("control/w0 .*ticket 7");
        assertThat(nodes.steel("drain", "control/w0", "--reason", "two\nlines").err())
                .contains("one line");
        assertThat(nodes.steel("drain", "control/w3").err()).contains("has no worker control/w3");

        run.assertHealthy(recipe, dir.resolve("healthy"));
    }

    @Test
    void shouldCountTheSkippedStepsOfADivergingJobAndExcludeNobody() throws Exception {
        Path run = dir.resolve("run");
        String job = nodes.ok(
                "submit",
                recipe(6, "fp32"),
                "--dir",
                run,
                "--set",
                "cluster.workers.min=3",
                "--set",
                "train.optimizer.lr=1e38");
        nodes.awaitJob(job, "succeeded", "the run has skipped . of 6 steps.*");

        nodes.awaitWorkers("idle", "idle", "idle");
        awaitAlerts("steps_skipped");
        long skipped = Files.readAllLines(run.resolve("events.jsonl")).stream()
                .filter(line -> line.contains("\"type\":\"skipped\""))
                .count();
        assertThat(run.resolve("events.jsonl"))
                .content()
                .containsPattern("\"ended\".*skipped " + skipped + " of 6 steps")
                .doesNotContain("\"faulty\"");
    }

    private Path recipe(int steps, String sums) throws IOException {
        Path recipe = TinyRun.write(dir, steps);
        return Files.writeString(
                recipe,
                Files.readString(recipe)
                        .replace("global_batch: 2", "global_batch: 6\n  non_finite: skip\n  reduce_dtype: " + sums)
                        .replace("max: 1}, replicas: all", "max: 3}, replicas: 2"));
    }

    private void breakDevice(int slot) throws IOException {
        devices.set("control/w" + slot, Double.POSITIVE_INFINITY, 0);
    }

    /** Ignores other alerts, which may concern this machine's disk or load. */
    private void awaitAlerts(String... kinds) {
        eventually(() -> assertThat(
                        nodes.json("status", "--json").path("attention").findValuesAsText("kind"))
                .filteredOn(Set.of("worker_faulty", "worker_excluded", "steps_skipped")::contains)
                .containsExactly(kinds));
    }

    private static void eventually(Runnable assertion) {
        await().atMost(Duration.ofMinutes(3))
                .pollInterval(Duration.ofMillis(500))
                .untilAsserted(assertion::run);
    }
}
