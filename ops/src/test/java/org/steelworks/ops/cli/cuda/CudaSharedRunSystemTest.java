package org.steelworks.ops.cli.cuda;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.steelworks.ops.cli.CliRun;
import org.steelworks.ops.cli.NodeProcesses;
import org.steelworks.ops.cli.TinyRun;
import org.steelworks.ops.cli.TrainedRun;

/** Kills GPU worker processes that compute with the fused kernels and share their machine's weights. */
@Tag("cuda")
@Timeout(1200)
class CudaSharedRunSystemTest {
    private static final int KILLS = 2;

    @Test
    void shouldEndWithOneHashForOneWorkerAndForThreeWithKills(@TempDir Path dir) throws Exception {
        Path recipe = recipe(dir);
        TrainedRun run = new TrainedRun(dir.resolve("run"));

        try (NodeProcesses nodes = new NodeProcesses(dir.resolve("nodes"), Map.of())) {
            nodes.start(
                    NodeProcesses.CONTROL,
                    "control, data, gpu",
                    CardTests.isOnCard() ? Map.of() : Map.of("CUDA_VISIBLE_DEVICES", "0,1,2"),
                    "worker.slots = 3");
            nodes.awaitWorkers("idle", "idle", "idle");
            String job = nodes.ok("submit", recipe, "--dir", run.dir(), "--set", "cluster.workers={min: 3, max: 3}");
            nodes.awaitJob(job, "running", ".*");
            for (int kill = 0; kill < KILLS; kill++) {
                awaitSharingWorkers();
                run.awaitStep(run.steps() + 3);
                ProcessHandle worker = awaitSharingWorkers().get(kill);
                assertThat(worker.destroyForcibly()).isTrue();
                worker.onExit().join();
            }
            run.awaitStep(run.steps() + 5);
            nodes.ok("stop", job);
            nodes.awaitJob(job, "stopped", ".*");
        }

        List<String> events = Files.readAllLines(run.dir().resolve("events.jsonl"));
        assertThat(events)
                .filteredOn(event -> event.contains("\"type\":\"lost\""))
                .hasSize(KILLS);
        assertThat(events)
                .as("only the first generation starts from no state, so no step was lost")
                .filteredOn(event -> event.contains("\"type\":\"generation\"") && event.contains("checkpoint"))
                .hasSize(1);
        assertThat(CliRun.of("checkpoint", "inspect", run.dir()).out()).containsPattern("kernels\\.set\\W+fused");
        run.assertHealthy(recipe, dir.resolve("alone"));
    }

    /** Waits until three processes map the same weights, whose name they remove when they agree to use them. */
    private static List<ProcessHandle> awaitSharingWorkers() {
        return await().atMost(Duration.ofMinutes(5))
                .pollInterval(Duration.ofMillis(50))
                .until(CudaSharedRunSystemTest::sharingWorkers, workers -> !workers.isEmpty());
    }

    private static List<ProcessHandle> sharingWorkers() {
        Map<String, List<ProcessHandle>> byFile = ProcessHandle.current()
                .descendants()
                .collect(Collectors.groupingBy(CudaSharedRunSystemTest::sharedFile));
        return byFile.entrySet().stream()
                .filter(file ->
                        file.getKey().endsWith("(deleted)") && file.getValue().size() == 3)
                .map(Map.Entry::getValue)
                .findFirst()
                .orElse(List.of());
    }

    private static String sharedFile(ProcessHandle process) {
        try {
            return Files.readAllLines(Path.of("/proc/" + process.pid() + "/maps")).stream()
                    .filter(line -> line.contains("/group-weights-"))
                    .map(line -> line.substring(line.indexOf('/')))
                    .findFirst()
                    .orElse("");
        } catch (IOException e) {
            // The process has ended.
            return "";
        }
    }

    private static Path recipe(Path dir) throws IOException {
        TinyRun.write(dir, TinyRun.ENDLESS);
        return Files.writeString(dir.resolve("shared.yaml"), """
                kind: pretrain
                model: {config: config.json}
                data: {train: [{path: shards}], validation: [{path: shards}], sequence_length: 16}
                train:
                  device: cuda
                  steps: %d
                  global_batch: 6
                  micro_batch: 1
                  accumulate: 2
                  precision: bf16-mixed
                  reduce_dtype: bf16
                  validate_every: 2
                  validate_batches: 3
                  optimizer: {lr: 1.0e-3}
                  schedule: {name: constant, warmup_steps: 1}
                cluster: {threads_per_worker: 1}
                """.formatted(TinyRun.ENDLESS));
    }
}
