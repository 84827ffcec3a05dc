package org.steelworks.ops.cli.fault;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.steelworks.checkpoint.catalog.CheckpointCatalog;
import org.steelworks.checkpoint.store.DirectoryStore;
import org.steelworks.ops.cli.NodeProcesses;
import org.steelworks.ops.cli.TinyRun;
import org.steelworks.ops.cli.TrainedRun;

/** Kills the control node while a run must save. The worker is on another node, and keeps the unsaved steps. */
@Timeout(900)
class SavingTakeoverSystemTest {
    @TempDir
    Path dir;

    /** The short form of both tests is {@code ClusterSimulationTest}. */
    @Test
    @Tag("long")
    void shouldSaveEveryStepForAStop() throws Exception {
        try (NodeProcesses nodes = new NodeProcesses(dir.resolve("nodes"))) {
            String job = trainWithoutCheckpoints(nodes);
            nodes.ok("stop", job);
            long step = restartControlNode(nodes);

            nodes.awaitJob(job, "stopped", ".*");
            assertThat(newestCheckpoint()).isGreaterThanOrEqualTo(step);
        }
    }

    @Test
    @Tag("long")
    void shouldSaveEveryStepForAPause() throws Exception {
        try (NodeProcesses nodes = new NodeProcesses(dir.resolve("nodes"))) {
            String job = trainWithoutCheckpoints(nodes);
            String urgent = nodes.ok("submit", dir.resolve("tiny.yaml"), "--priority", 9);
            nodes.awaitJob(urgent, "queued", ".*waits for " + job + ".*");
            long step = restartControlNode(nodes);

            nodes.awaitJob(job, "queued", "the job is paused for .*");
            assertThat(newestCheckpoint()).isGreaterThanOrEqualTo(step);
        }
    }

    /** A file in place of the checkpoint folder keeps the run from saving until the control node is dead. */
    private String trainWithoutCheckpoints(NodeProcesses nodes) throws IOException {
        Path recipe = TinyRun.write(dir, TinyRun.ENDLESS);
        Files.writeString(recipe, Files.readString(recipe).replace("every_steps: 100", "every_steps: 100000"));
        nodes.start(NodeProcesses.CONTROL, "control, data");
        nodes.awaitOk("status");
        nodes.start("gpu", "gpu", "worker.slots = 1");
        nodes.awaitWorkers("idle");
        String job = nodes.ok("submit", recipe, "--dir", run().dir());
        run().awaitStep(20);
        Files.move(checkpoints(), dir.resolve("aside"));
        Files.createFile(checkpoints());
        return job;
    }

    /** Returns the last step that was recorded before the kill. */
    private long restartControlNode(NodeProcesses nodes) throws IOException, InterruptedException {
        nodes.kill(NodeProcesses.CONTROL);
        Files.delete(checkpoints());
        Files.move(dir.resolve("aside"), checkpoints());
        long step = run().steps();
        nodes.start(NodeProcesses.CONTROL, "control, data");
        return step;
    }

    private TrainedRun run() {
        return new TrainedRun(dir.resolve("run"));
    }

    private Path checkpoints() {
        return run().dir().resolve("checkpoints");
    }

    private long newestCheckpoint() throws IOException {
        return new CheckpointCatalog(new DirectoryStore(checkpoints())).newestStep();
    }
}
