package org.steelworks.ops.cli.fault;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import java.util.concurrent.TimeUnit;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.steelworks.checkpoint.catalog.CheckpointCatalog;
import org.steelworks.checkpoint.store.DirectoryStore;
import org.steelworks.ops.cli.CliRun;
import org.steelworks.ops.cli.FreePort;
import org.steelworks.ops.cli.SteelProcess;
import org.steelworks.ops.cli.TinyRun;
import org.steelworks.ops.cli.TrainedRun;

/**
 * Tests cluster restarts by sending SIGTERM at seeded random times during startup, cluster formation, training or
 * checkpointing. No step may be trained twice, and the run must be bit-identical to an uninterrupted one.
 * {@code -Dsteel.restarts=N} sets the number of restarts.
 *
 * <p>{@code TrainSystemTest} and {@code ClusterCommandsSystemTest} are faster counterparts with one shutdown each.
 */
@Tag("long")
@Timeout(1800)
class RestartSystemTest {
    private static final int RESTARTS = Integer.getInteger("steel.restarts", 3);
    /** The number of steps to train after the last restart. */
    private static final int STEPS_AFTER_LAST_RESTART = 30;
    /** The maximum time for which the cluster runs before SIGTERM. */
    private static final int MAX_UPTIME_MS = 8_000;

    /** Exit code of a process that was signalled before its command ran. */
    private static final int SIGTERM_EXIT_CODE = 128 + 15;

    private static final ObjectMapper JSON = new ObjectMapper();

    @TempDir
    Path dir;

    private int port;

    @Test
    void shouldNotRepeatStepsAcrossClusterRestarts() throws Exception {
        port = FreePort.find();
        Path recipe = TinyRun.write(Files.createDirectories(dir.resolve("work")), TinyRun.ENDLESS);
        TrainedRun trained = new TrainedRun(run());
        SplittableRandom random = new SplittableRandom(Long.getLong("steel.seed", 7));
        String job = null;
        Process cluster = startCluster();
        try {
            for (int restart = 0; restart < RESTARTS; restart++) {
                if (job == null) {
                    job = submit(recipe);
                }
                boolean ended = cluster.waitFor(random.nextInt(MAX_UPTIME_MS), TimeUnit.MILLISECONDS);
                assertThat(ended).as(clusterLog()).isFalse();
                // signal every process, as a service manager does
                cluster.descendants().forEach(ProcessHandle::destroy);
                cluster.destroy();
                assertThat(cluster.waitFor(60, TimeUnit.SECONDS))
                        .as(clusterLog())
                        .isTrue();
                assertThat(cluster.exitValue()).as(clusterLog()).isIn(0, SIGTERM_EXIT_CODE);
                assertAllStepsSaved();
                cluster = startCluster();
            }
            String id = job;
            long before = trained.steps();
            Awaitility.await("the run goes on")
                    .atMost(Duration.ofMinutes(2))
                    .until(() -> trained.steps() >= before + STEPS_AFTER_LAST_RESTART
                            && state(id).equals("running"));
            assertThat(steel("stop", id).exitCode()).isZero();
            Awaitility.await("the end of the run")
                    .atMost(Duration.ofMinutes(2))
                    .pollInterval(Duration.ofMillis(200))
                    .until(() -> state(id), "stopped"::equals);
        } finally {
            cluster.destroyForcibly().waitFor();
        }
        int steps = (int) trained.steps();
        trained.assertSameAs(TrainedRun.reference(recipe, dir.resolve("calm"), steps), steps);
        assertNoRollback(steps);
    }

    private static final List<String> JVM_FLAGS = List.of("-XX:+UseSerialGC", "-XX:TieredStopAtLevel=1", "-Xmx512m");

    private Process startCluster() throws IOException {
        return SteelProcess.start(
                dir.resolve("up.log"),
                JVM_FLAGS,
                List.of("up", "--dir", dir.resolve("cluster"), "--workers", 1, "--port", port, "--no-save"));
    }

    private String clusterLog() throws IOException {
        return Files.readString(dir.resolve("up.log"));
    }

    private Path run() {
        return dir.resolve("run");
    }

    private String submit(Path recipe) {
        CliRun[] run = new CliRun[1];
        Awaitility.await("the cluster takes the job")
                .atMost(Duration.ofSeconds(60))
                .until(() -> {
                    run[0] = steel("submit", recipe, "--dir", run());
                    return run[0].exitCode() == 0;
                });
        return run[0].out().strip();
    }

    private String state(String job) throws IOException {
        CliRun result = steel("job", job, "--json");
        return result.exitCode() == 0
                ? JSON.readTree(result.out()).path("state").asText()
                : "";
    }

    private CliRun steel(Object... arguments) {
        List<Object> all = new ArrayList<>(List.of(arguments));
        all.addAll(List.of("--cluster", "http://127.0.0.1:" + port));
        all.addAll(List.of("--token-file", dir.resolve("cluster/node/token")));
        return CliRun.of(all.toArray());
    }

    /** Checks that the newest checkpoint covers every step in the ledger. */
    private void assertAllStepsSaved() throws IOException {
        Path ledger = run().resolve("ledger.jsonl");
        long ledgerSteps = Files.exists(ledger) ? Files.readAllLines(ledger).size() : 0;
        long checkpointStep = ledgerSteps == 0
                ? 0
                : new CheckpointCatalog(new DirectoryStore(run().resolve("checkpoints")))
                        .list().stream()
                                .mapToLong(CheckpointCatalog.Listing::step)
                                .max()
                                .orElse(0);
        assertThat(checkpointStep).as(clusterLog()).isEqualTo(ledgerSteps);
    }

    /** Checks that no generation started at an earlier step than its predecessor had reached. */
    private void assertNoRollback(int steps) throws IOException {
        long lastStep = 0;
        for (String line : Files.readAllLines(run().resolve("events.jsonl"))) {
            JsonNode event = JSON.readTree(line);
            String type = event.path("type").asText();
            if (type.equals("generation") || type.equals("ended")) {
                assertThat(event.path("step").asLong()).as(line).isGreaterThanOrEqualTo(lastStep);
                lastStep = event.path("step").asLong();
            }
        }
        assertThat(lastStep).isEqualTo(steps);
    }
}
