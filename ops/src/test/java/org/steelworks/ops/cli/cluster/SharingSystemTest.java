package org.steelworks.ops.cli.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.concurrent.CompletableFuture;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.steelworks.ops.cli.LabRun;
import org.steelworks.ops.cli.NodeProcesses;
import org.steelworks.ops.cli.TinyRun;
import org.steelworks.ops.cli.TrainedRun;
import org.steelworks.ops.remote.s3.FaultyProxy;
import org.steelworks.ops.remote.s3.MemoryS3;
import org.steelworks.ops.run.files.AuditFile;
import org.steelworks.ops.run.files.RunEnd;

/** Shares the two workers of a real node. */
@Timeout(900)
class SharingSystemTest {
    @TempDir
    Path dir;

    /** The short forms are {@code SharingSimulationTest} and {@code SharingActorTest}. */
    @Test
    @Tag("long")
    void shouldShrinkAndPauseALongRunWithoutLosingAStep() throws Exception {
        Path recipe = TinyRun.write(dir, TinyRun.ENDLESS);
        Files.writeString(
                recipe,
                Files.readString(recipe)
                        .replace("max: 1}, replicas: all", "max: 8}")
                        .replace("  order:", "  validation: [{path: shards}]\n  order:"));
        TrainedRun run = new TrainedRun(dir.resolve("long"));
        try (NodeProcesses nodes = new NodeProcesses(dir.resolve("nodes"))) {
            nodes.start(NodeProcesses.CONTROL, "control, data, gpu", "worker.slots = 2");
            nodes.awaitWorkers("idle", "idle");
            assertThat(nodes.steel("submit", recipe, "--no-upload", "--set", "data.sequence_length=8")
                            .err())
                    .contains("another block length", "Nothing was submitted");
            String job = nodes.ok("submit", recipe, "--dir", run.dir());
            awaitTrainingWithTwo(nodes, job, run);

            nodes.ok(
                    "submit",
                    recipe,
                    "--name",
                    "seeds",
                    "--sweep",
                    "train.seed=1,2",
                    "--set",
                    "train.steps=3",
                    "--follow");
            assertThat(nodes.json("jobs", "--group", "seeds", "--json").path("jobs"))
                    .hasSize(2)
                    .allMatch(ended -> ended.path("loss").isNumber()
                            && ended.path("validation_loss").isNumber());
            awaitTrainingWithTwo(nodes, job, run);

            String urgent = nodes.ok("submit", recipe, "--priority", 100, "--set", "cluster.workers.min=2");
            nodes.awaitJob(job, "queued", "the job is paused for " + urgent + ".*");
            assertThat(RunEnd.reason(run.dir(), Instant.now().plus(Duration.ofDays(1))))
                    .isEmpty();
            nodes.ok("stop", urgent);
            awaitTrainingWithTwo(nodes, job, run);
            nodes.ok("resume", urgent);
            nodes.awaitJob(job, "queued", "the job is paused for .*");
            nodes.ok("stop", job, urgent);
            Awaitility.await().atMost(LabRun.TIMEOUT).until(run::stopped);
            assertThat(nodes.json("job", job, "--json").path("lost_steps").asLong())
                    .isZero();
        }
        assertThat(AuditFile.read(run.dir()).unverified()).isEmpty();
        run.assertHealthy(recipe, dir.resolve("alone"));
    }

    /** The short form is {@code SharingActorTest}. */
    @Test
    @Tag("long")
    void shouldStartAnUrgentJobWhileThePausedRunsMirrorHangs() throws Exception {
        Path recipe = TinyRun.write(dir, TinyRun.ENDLESS);
        TrainedRun run = new TrainedRun(dir.resolve("long"));
        CompletableFuture<Void> storageAnswers = new CompletableFuture<>();
        try (MemoryS3 storage = new MemoryS3();
                FaultyProxy proxy = storage.proxy();
                NodeProcesses nodes = new NodeProcesses(dir.resolve("nodes"), proxy.environment())) {
            nodes.start(NodeProcesses.CONTROL, "control, data, gpu", "worker.slots = 1");
            nodes.awaitWorkers("idle");
            String job = nodes.ok("submit", recipe, "--dir", run.dir(), "--set", "checkpoint.mirror=s3://plain/run");
            run.awaitStep(2);
            proxy.runBefore(request -> request.path().contains("step-"), storageAnswers::join);

            try {
                String urgent = nodes.ok("submit", recipe, "--priority", 9, "--set", "train.steps=2");
                nodes.awaitJob(urgent, "succeeded", "");
                nodes.awaitJob(job, "running", "the job is paused for .*last checkpoint is in s3://plain/run.*");
            } finally {
                storageAnswers.complete(null);
            }

            run.awaitStep(run.steps() + 2);
            assertThat(nodes.json("job", job, "--json").path("lost_steps").asLong())
                    .isZero();
        }
    }

    /** With one replica, a shrink needs a checkpoint too. */
    @Test
    @Tag("long")
    void shouldTrainOnWhileItCannotSaveAndGiveWayAfterwards() throws Exception {
        Path recipe = TinyRun.write(dir, TinyRun.ENDLESS);
        Files.writeString(
                recipe,
                Files.readString(recipe)
                        .replace("max: 1}, replicas: all", "max: 2}, replicas: 1")
                        .replace("every_steps: 100", "every_steps: 100000"));
        TrainedRun run = new TrainedRun(dir.resolve("long"));
        Path checkpoints = run.dir().resolve("checkpoints");
        try (NodeProcesses nodes = new NodeProcesses(dir.resolve("nodes"))) {
            nodes.start(NodeProcesses.CONTROL, "control, data, gpu", "worker.slots = 2");
            nodes.awaitWorkers("idle", "idle");
            String job = nodes.ok("submit", recipe, "--dir", run.dir());
            for (int needed : new int[] {2, 1}) {
                awaitTrainingWithTwo(nodes, job, run);
                run.awaitStep(run.steps() + 20);
                Path aside = Files.move(Files.createDirectories(checkpoints), dir.resolve("aside"));
                Files.createFile(checkpoints);
                String urgent = nodes.ok(
                        "submit",
                        recipe,
                        "--priority",
                        9,
                        "--set",
                        "cluster.workers.min=" + needed,
                        "--set",
                        "train.steps=2");
                nodes.awaitJob(urgent, "queued", ".*waits for " + job + ".*");
                run.awaitStep(run.steps() + 20);

                Files.delete(checkpoints);
                Files.move(aside, checkpoints);
                nodes.ok("wait", urgent);
            }
            nodes.ok("stop", job);
            nodes.awaitJob(job, "stopped", ".*");
            assertThat(nodes.json("job", job, "--json").path("lost_steps").asLong())
                    .isZero();
        }
    }

    private static void awaitTrainingWithTwo(NodeProcesses nodes, String id, TrainedRun run) throws IOException {
        nodes.awaitJob(id, "running", "");
        Awaitility.await()
                .atMost(LabRun.TIMEOUT)
                .pollInterval(Duration.ofMillis(300))
                .until(() -> nodes.json("job", id, "--json").path("workers").asInt() == 2);
        run.awaitStep(run.steps() + 2);
    }
}
