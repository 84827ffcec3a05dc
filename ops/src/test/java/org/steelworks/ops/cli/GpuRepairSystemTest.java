package org.steelworks.ops.cli;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Follows "Excluding one GPU" of the operations guide, with CPU workers. {@code WorkerActorTest} is the short form. */
@Tag("long")
@Timeout(900)
class GpuRepairSystemTest {
    private static final String NODE = "gpu-2";
    private static final String WORKER = "gpu-2/w1";

    @TempDir
    Path dir;

    @Test
    void shouldTrainThroughARepairAndKeepTheBits() throws Exception {
        Path recipe = TinyRun.write(dir, TinyRun.ENDLESS);
        Files.writeString(recipe, Files.readString(recipe).replace("max: 1}", "max: 2}"));
        TrainedRun run = new TrainedRun(dir.resolve("run"));
        try (NodeProcesses nodes = new NodeProcesses(dir.resolve("nodes"))) {
            nodes.start(NodeProcesses.CONTROL, "control, data");
            nodes.start(NODE, "gpu", "worker.slots = 2");
            nodes.awaitWorkers("idle", "idle");
            String job = nodes.ok("submit", recipe, "--dir", run.dir());
            nodes.awaitWorkers("running", "running");

            nodes.ok("drain", WORKER, "--reason", "a false alarm");
            nodes.awaitWorkers("running", "excluded");
            nodes.ok("drain", WORKER, "--undo");
            nodes.awaitWorkers("running", "running");

            nodes.ok("drain", WORKER, "--reason", "ECC errors");
            nodes.awaitWorkers("running", "excluded");
            run.awaitStep(run.steps() + 5);
            nodes.ok("drain", NODE);
            nodes.awaitWorkers("drained", "drained");
            nodes.kill(NODE);
            nodes.start(NODE, "gpu", "worker.slots = 2");
            nodes.awaitOk("drain", NODE, "--undo");
            nodes.awaitWorkers("running", "excluded");
            nodes.ok("drain", WORKER, "--undo");
            nodes.awaitWorkers("running", "running");

            run.awaitStep(run.steps() + 5);
            nodes.ok("stop", job);
            nodes.awaitJob(job, "stopped", ".*");
            assertThat(nodes.json("job", job, "--json").path("lost_steps").asLong())
                    .isZero();
        }
        run.assertHealthy(recipe, dir.resolve("alone"));
    }
}
