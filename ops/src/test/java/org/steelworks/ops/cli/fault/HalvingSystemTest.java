package org.steelworks.ops.cli.fault;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.fasterxml.jackson.databind.JsonNode;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.steelworks.ops.cli.CliRun;
import org.steelworks.ops.cli.NodeProcesses;
import org.steelworks.ops.cli.TinyRun;
import org.steelworks.ops.cli.TrainedRun;

/** Runs one sweep with halving twice. The short forms are {@code SweepSimulationTest} and {@code HalvingCommandsTest}. */
@Tag("long")
@Timeout(1500)
class HalvingSystemTest {
    private static final Duration DEADLINE = Duration.ofMinutes(5);
    private static final int STEPS = 270;

    @TempDir
    Path dir;

    @Test
    void shouldKeepTheSamePointsOnOneWorkerAndOnThreeWithKillsAndATakeover() throws Exception {
        Path recipe = TinyRun.write(dir, STEPS);
        TinyRun.writeExtraShards(dir, "held-out", 7);
        // No round is at a step that the recipe validates or saves.
        Files.writeString(
                recipe,
                Files.readString(recipe)
                        .replace("  order:", "  validation: [{path: held-out}]\n  order:")
                        .replace("  seed:", "  validate_every: 200\n  seed:")
                        .replace("max: 1", "max: 2"));
        try (NodeProcesses nodes = new NodeProcesses(dir.resolve("nodes"))) {
            nodes.start(NodeProcesses.CONTROL, "control, data");
            nodes.awaitOk("status");
            nodes.start("a", "gpu", "worker.slots = 1");
            nodes.awaitWorkers("idle");
            List<String> calm = sweep(nodes, recipe, "calm");
            nodes.ok("wait", "--group", "calm");
            List<String> expected = outcomes(nodes, calm);
            // The rates are far apart and all too low to diverge, so a higher one learns faster.
            assertThat(expected.get(0)).startsWith("stopped 30 dropped in round 1 of 2");
            assertThat(expected.get(1)).startsWith("succeeded 270");
            assertThat(expected.get(2)).startsWith("stopped 90 dropped in round 2 of 2");

            nodes.start("b", "gpu", "worker.slots = 2");
            nodes.awaitWorkers("idle", "idle", "idle");
            List<String> shaken = sweep(nodes, recipe, "shaken");
            killWorkerOf(nodes, shaken.get(2));
            run("shaken", 2).awaitStep(31);
            nodes.kill(NodeProcesses.CONTROL);
            nodes.start(NodeProcesses.CONTROL, "control, data");
            nodes.awaitOk("status");
            killWorkerOf(nodes, shaken.get(1));
            nodes.ok("wait", "--group", "shaken");
            assertThat(outcomes(nodes, shaken)).isEqualTo(expected);
            run("shaken", 2).assertSameAs(run("calm", 2), STEPS);
            assertThat(CliRun.of(
                                    "compare",
                                    run("shaken", 1).dir(),
                                    run("shaken", 3).dir())
                            .out())
                    .containsPattern(" 30 +round 1 ")
                    .containsPattern(" 90 +round 2 ");

            nodes.ok("resume", shaken.get(2));
            TrainedRun whole = new TrainedRun(dir.resolve("whole"));
            String id = nodes.ok("submit", recipe, "--set", "train.optimizer.lr=1e-4", "--dir", whole.dir());
            nodes.ok("wait", id, shaken.get(2));
            run("shaken", 3).assertSameAs(whole, STEPS);
        }
    }

    private List<String> sweep(NodeProcesses nodes, Path recipe, String name) {
        return nodes.ok(
                        "submit",
                        recipe,
                        "--name",
                        name,
                        "--dir",
                        dir.resolve(name),
                        "--sweep",
                        "train.optimizer.lr=1e-5,1e-3,1e-4",
                        "--halving",
                        2)
                .lines()
                .toList();
    }

    private TrainedRun run(String sweep, int point) {
        return new TrainedRun(dir.resolve(sweep).resolve(Integer.toString(point)));
    }

    private static List<String> outcomes(NodeProcesses nodes, List<String> ids) {
        return ids.stream()
                .map(id -> nodes.json("job", id, "--json"))
                .map(job -> String.join(
                        " ",
                        job.path("state").asText(),
                        job.path("step").asText(),
                        job.path("reason").asText(),
                        job.required("validation_loss").asText()))
                .toList();
    }

    private static void killWorkerOf(NodeProcesses nodes, String job) {
        await("a worker of " + job)
                .atMost(DEADLINE)
                .pollInterval(Duration.ofMillis(100))
                .until(() -> {
                    for (JsonNode worker : nodes.json("status", "--json").path("workers")) {
                        if (worker.path("job").asText().equals(job)
                                && worker.path("pid").asLong() > 0) {
                            return ProcessHandle.of(worker.path("pid").asLong())
                                    .map(ProcessHandle::destroyForcibly)
                                    .orElse(false);
                        }
                    }
                    return false;
                });
    }
}
