package org.steelworks.ops.cli;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.function.Predicate;
import org.awaitility.Awaitility;
import org.steelworks.checkpoint.catalog.CheckpointCatalog;
import org.steelworks.checkpoint.catalog.CheckpointHash;
import org.steelworks.checkpoint.ledger.StepLedgerReader;
import org.steelworks.checkpoint.store.DirectoryStore;
import org.steelworks.core.run.machine.AuditRecord;
import org.steelworks.ops.run.files.AuditFile;

/** Reads and compares the output folder of a training run. */
public record TrainedRun(Path dir) {
    /** Trains a fault-free reference run with one worker. */
    public static TrainedRun reference(Path recipe, Path dir, int steps) {
        CliRun reference = CliRun.of("train", recipe, "--dir", dir, "--workers", 1, "--set", "train.steps=" + steps);
        assertThat(reference.exitCode()).as(reference.err()).isZero();
        return new TrainedRun(dir);
    }

    /** Whether the run has stopped on request. */
    public boolean stopped() throws IOException {
        Path events = dir.resolve("events.jsonl");
        return Files.exists(events)
                && Files.readAllLines(events).stream()
                        .anyMatch(line -> line.contains("\"type\":\"ended\"") && line.contains("stopped as requested"));
    }

    /** Returns the number of steps recorded in the metrics file. */
    public long steps() throws IOException {
        Path metrics = dir.resolve("metrics.jsonl");
        return Files.exists(metrics) ? Files.readAllLines(metrics).size() : 0;
    }

    /** Waits until the metrics file has at least this many steps. */
    public void awaitStep(long step) {
        Awaitility.await("step " + step)
                .atMost(Duration.ofMinutes(3))
                .pollInterval(Duration.ofMillis(50))
                .until(() -> steps() >= step);
    }

    /** Waits until a chapter has begun, and the run has recorded some steps in it. */
    public void awaitChapter(int number) throws IOException {
        Awaitility.await("chapter " + number)
                .atMost(Duration.ofMinutes(3))
                .until(() ->
                        StepLedgerReader.chapter(new DirectoryStore(dir), "").number() >= number);
        awaitStep(steps() + 5);
    }

    /** Returns the state hash of the given step's checkpoint. */
    public String hash(int step) throws IOException {
        return CheckpointHash.ofState(new CheckpointCatalog(new DirectoryStore(dir.resolve("checkpoints"))).open(step));
    }

    /** Checks the step count, and that the final state and the ledger are bit-identical to the other run's. */
    public void assertSameAs(TrainedRun other, int steps) throws IOException {
        assertThat(hash(steps)).isEqualTo(other.hash(steps));
        assertThat(dir.resolve("ledger.jsonl")).hasSameBinaryContentAs(other.dir.resolve("ledger.jsonl"));
        assertThat(steps()).isEqualTo(steps);
    }

    public AuditRecord awaitAudits(Predicate<AuditRecord> condition) {
        return Awaitility.await().atMost(Duration.ofMinutes(5)).until(() -> AuditFile.read(dir), condition);
    }

    /** Checks the final state and the ledger entries in force against a run without faults, which it trains. */
    public void assertHealthy(Path recipe, Path referenceDir) throws IOException {
        int steps = (int) StepLedgerReader.lastStep(new DirectoryStore(dir), "");
        TrainedRun healthy = reference(recipe, referenceDir, steps);
        assertThat(hash(steps)).isEqualTo(healthy.hash(steps));
        try (StepLedgerReader actual = StepLedgerReader.open(new DirectoryStore(dir), "");
                StepLedgerReader expected = StepLedgerReader.open(new DirectoryStore(referenceDir), "")) {
            for (int step = 1; step <= steps; step++) {
                assertThat(actual.read(step)).usingRecursiveComparison().isEqualTo(expected.read(step));
            }
        }
    }

    /** Trains the recipe again in another folder, and kills one of its three workers. */
    public void assertThreeWorkersWithAKillRepeat(Path recipe, Path other, int steps) throws Exception {
        TrainedRun killed = new TrainedRun(other);
        Path log = Path.of(other + ".log");
        Process node = SteelProcess.start(
                log,
                List.of("-XX:+UseSerialGC"),
                List.of(
                        "train",
                        recipe,
                        "--dir",
                        killed.dir(),
                        "--workers",
                        3,
                        "--set",
                        "cluster.workers={min: 3, max: 3}"));
        try {
            killed.awaitStep(1);
            node.children().findFirst().orElseThrow().destroyForcibly();
            assertThat(node.waitFor()).as(Files.readString(log)).isZero();
        } finally {
            node.destroyForcibly();
        }
        assertThat(Steel.metric(killed.dir(), steps, "generation"))
                .isGreaterThan(Steel.metric(killed.dir(), 1, "generation"));
        killed.assertSameAs(this, steps);
    }
}
