package org.steelworks.ops.cli;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import org.awaitility.Awaitility;
import org.steelworks.checkpoint.catalog.CheckpointCatalog;
import org.steelworks.checkpoint.catalog.CheckpointHash;
import org.steelworks.checkpoint.store.DirectoryStore;

/** Reads and compares the output folder of a training run. */
record TrainedRun(Path dir) {
    /** Trains a fault-free reference run with one worker. */
    static TrainedRun reference(Path recipe, Path dir, int steps) {
        CliRun reference = CliRun.of("train", recipe, "--dir", dir, "--workers", 1, "--set", "train.steps=" + steps);
        assertThat(reference.exitCode()).as(reference.err()).isZero();
        return new TrainedRun(dir);
    }

    /** Whether the run has stopped on request. */
    boolean stopped() throws IOException {
        Path events = dir.resolve("events.jsonl");
        return Files.exists(events)
                && Files.readAllLines(events).stream()
                        .anyMatch(line -> line.contains("\"type\":\"ended\"") && line.contains("stopped as requested"));
    }

    /** Returns the number of steps recorded in the metrics file. */
    long steps() throws IOException {
        Path metrics = dir.resolve("metrics.jsonl");
        return Files.exists(metrics) ? Files.readAllLines(metrics).size() : 0;
    }

    /** Waits until the metrics file has at least this many steps. */
    void awaitStep(long step) {
        Awaitility.await("step " + step)
                .atMost(Duration.ofMinutes(3))
                .pollInterval(Duration.ofMillis(50))
                .until(() -> steps() >= step);
    }

    /** Returns the state hash of the given step's checkpoint. */
    private String hash(int step) throws IOException {
        return CheckpointHash.ofState(new CheckpointCatalog(new DirectoryStore(dir.resolve("checkpoints"))).open(step));
    }

    /** Checks the step count, and that the final state and the ledger are bit-identical to the other run's. */
    void assertSameAs(TrainedRun other, int steps) throws IOException {
        assertThat(hash(steps)).isEqualTo(other.hash(steps));
        assertThat(dir.resolve("ledger.jsonl")).hasSameBinaryContentAs(other.dir.resolve("ledger.jsonl"));
        assertThat(steps()).isEqualTo(steps);
    }
}
