package org.steelworks.ops.cli.cuda;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.steelworks.checkpoint.catalog.CheckpointCatalog;
import org.steelworks.checkpoint.store.DirectoryStore;
import org.steelworks.ops.cli.CliRun;
import org.steelworks.ops.cli.NodeProcesses;
import org.steelworks.ops.cli.TinyRun;
import org.steelworks.ops.cli.TrainedRun;

/** Runs jobs on two nodes whose GPUs differ. The stand-in's cards have one name, and different numbers of multiprocessors. */
@Tag("cuda")
@Tag("stand-in")
@Timeout(1200)
class CudaKindsSystemTest {
    @Test
    void shouldEndFourJobsOnTwoKindsWithoutARefusedWorker(@TempDir Path dir) throws Exception {
        Path recipe = TinyRun.write(dir, 4);
        Files.writeString(
                recipe,
                Files.readString(recipe)
                        .replace("global_batch: 2", "global_batch: 2\n  device: cuda\n  kernels: stock")
                        .replace("max: 1}, replicas: all", "max: 2}, threads_per_worker: 1"));
        List<TrainedRun> runs = IntStream.range(0, 4)
                .mapToObj(number -> new TrainedRun(dir.resolve("run-" + number)))
                .toList();
        try (NodeProcesses nodes = new NodeProcesses(dir.resolve("nodes"))) {
            nodes.start(NodeProcesses.CONTROL, "control, data, gpu", card("a100", "0"), "worker.slots = 1");
            nodes.start("other", "gpu", card("h800", "1"), "worker.slots = 1");
            nodes.awaitWorkers("idle", "idle");
            CliRun unknown = nodes.steel("submit", recipe, "--set", "cluster.device_model=B200");
            assertThat(unknown.err())
                    .contains("'B200', the cluster has 1 × Stand-in (108 SMs), 1 × Stand-in (132 SMs)");

            // Each job could use both workers.
            List<String> jobs = runs.stream()
                    .map(run ->
                            nodes.ok("submit", recipe, "--dir", run.dir(), "--set", "cluster.device_model=stand-in"))
                    .toList();
            nodes.ok(Stream.concat(Stream.of("wait"), jobs.stream()).toArray());

            Set<String> multiprocessors = new HashSet<>();
            TrainedRun onOtherNode = null;
            for (TrainedRun run : runs) {
                assertThat(run.steps()).isEqualTo(4);
                assertThat(run.dir().resolve("events.jsonl")).content().doesNotContain("refused");
                String count = new CheckpointCatalog(
                                new DirectoryStore(run.dir().resolve("checkpoints")))
                        .open(4)
                        .manifest()
                        .facts()
                        .fingerprint()
                        .items()
                        .get("cuda.multiprocessors");
                multiprocessors.add(count);
                onOtherNode = count.equals("132") ? run : onOtherNode;
            }
            assertThat(multiprocessors).containsExactlyInAnyOrder("108", "132");

            Path check = Files.writeString(
                    dir.resolve("verify.yaml"), "kind: verify\nverify: {run: " + onOtherNode.dir() + "}\n");
            nodes.ok("wait", nodes.ok("submit", check, "--dir", dir.resolve("verified")));
            assertThat(dir.resolve("verified/events.jsonl"))
                    .content()
                    .contains("verifier_joined")
                    .doesNotContain("refused");
        }
    }

    private static Map<String, String> card(String name, String device) {
        return Map.of("STAND_IN_CARD", name, "CUDA_VISIBLE_DEVICES", device);
    }
}
