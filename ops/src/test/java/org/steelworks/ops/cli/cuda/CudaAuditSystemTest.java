package org.steelworks.ops.cli.cuda;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.steelworks.core.id.WorkerId;
import org.steelworks.ops.cli.FaultyDevices;
import org.steelworks.ops.cli.NodeProcesses;
import org.steelworks.ops.cli.TinyRun;
import org.steelworks.ops.cli.TrainedRun;
import org.steelworks.ops.run.files.AuditFile;

@Tag("cuda")
@Tag("stand-in")
@Timeout(1200)
class CudaAuditSystemTest {
    @Test
    void shouldRepairTheStepsOfAWrongGpu(@TempDir Path dir) throws Exception {
        FaultyDevices devices = FaultyDevices.build(dir.resolve("devices"));
        Path recipe = TinyRun.write(dir, TinyRun.ENDLESS);
        Files.writeString(
                recipe,
                Files.readString(recipe)
                        .replace("global_batch: 2", "global_batch: 6\n  device: cuda")
                        .replace("name: adamw", "name: muon")
                        .replace("every_steps: 100", "every_steps: 4")
                        .replace(
                                "min: 1, max: 1}, replicas: all",
                                "min: 3, max: 3}, audit_every: 10, threads_per_worker: 1"));
        TrainedRun run = new TrainedRun(dir.resolve("run"));
        try (NodeProcesses nodes = new NodeProcesses(dir.resolve("nodes"), devices.environment())) {
            nodes.start(
                    NodeProcesses.CONTROL,
                    "control, data, gpu",
                    Map.of("CUDA_VISIBLE_DEVICES", "0,1,2"),
                    "worker.slots = 3");
            nodes.awaitWorkers("idle", "idle", "idle");
            String job = nodes.ok("submit", recipe, "--dir", run.dir());

            devices.breakAndAwaitRepair(run, "control/w1");

            nodes.ok("stop", job);
            nodes.awaitJob(job, "stopped", ".*");
            nodes.awaitWorkers("idle", "excluded", "idle");
        }
        assertThat(AuditFile.read(run.dir()).devices().work())
                .as("the stand-in's UUIDs begin with the device's number")
                .isNotEmpty()
                .allMatch(work -> work.device()
                        .startsWith("GPU-0" + WorkerId.parse(work.worker()).slot()));
        run.assertHealthy(recipe, dir.resolve("healthy"));
    }
}
