package org.steelworks.ops.cli.history;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.steelworks.checkpoint.catalog.CheckpointCatalog;
import org.steelworks.checkpoint.store.DirectoryStore;
import org.steelworks.core.io.Disk;
import org.steelworks.ops.cli.NodeProcesses;
import org.steelworks.ops.cli.Steel;
import org.steelworks.ops.cli.TinyRun;

/**
 * Tests that a fork replays its parent's steps on a cluster despite a stop and killed nodes. {@link ForkSystemTest} is
 * the fast counterpart.
 */
@Tag("long")
@Timeout(600)
class ForkClusterSystemTest {
    private static final Duration TIMEOUT = Duration.ofMinutes(2);

    @TempDir
    private Path folder;

    @Test
    void shouldReplayFromStepZeroDespiteAStopAndKilledNodes() throws Exception {
        try (NodeProcesses cluster = new NodeProcesses(folder.resolve("nodes"))) {
            cluster.start(NodeProcesses.CONTROL);
            cluster.start("worker", "gpu", "worker.slots = 1");
            await().atMost(TIMEOUT).until(() -> cluster.countUpMembers() == 2);
            Path parent = folder.resolve("parent");
            String job = cluster.ok(
                    "submit",
                    TinyRun.write(folder, 400),
                    "--dir",
                    parent,
                    "--set",
                    "checkpoint.every_steps=20",
                    "--follow");
            String hash = Steel.hash(parent);
            for (Path checkpoint : Disk.list(parent.resolve("checkpoints"))) {
                Disk.delete(checkpoint);
            }

            String id = cluster.ok("fork", job, "--at", 390);
            Path fork = Path.of(cluster.json("job", id, "--json").path("dir").asText());
            awaitNextCheckpoint(fork);
            cluster.ok("stop", id);
            cluster.awaitJob(id, "stopped", ".*");
            Disk.delete(parent);
            cluster.ok("resume", id);
            for (String node : List.of("worker", NodeProcesses.CONTROL)) {
                awaitNextCheckpoint(fork);
                cluster.kill(node);
                assertThat(newestCheckpointStep(fork))
                        .as("the replay was under way")
                        .isLessThan(390);
                if (node.equals("worker")) {
                    cluster.start(node, "gpu", "worker.slots = 1");
                } else {
                    cluster.start(node);
                }
            }
            cluster.awaitJob(id, "succeeded", ".*");

            assertThat(Steel.hash(fork)).isEqualTo(hash);
            assertThat(Steel.ok("ledger", "verify", fork)).contains("steps 1 to 400 repeat the ledger");
        }
    }

    private static void awaitNextCheckpoint(Path run) throws IOException {
        long before = newestCheckpointStep(run);
        await().atMost(TIMEOUT)
                .ignoreExceptionsInstanceOf(IOException.class)
                .until(() -> newestCheckpointStep(run) > before);
    }

    private static long newestCheckpointStep(Path run) throws IOException {
        Path checkpoints = run.resolve("checkpoints");
        return Files.isDirectory(checkpoints) ? new CheckpointCatalog(new DirectoryStore(checkpoints)).newestStep() : 0;
    }
}
