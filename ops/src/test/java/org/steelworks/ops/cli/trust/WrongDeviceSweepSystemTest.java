package org.steelworks.ops.cli.trust;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.regex.Pattern;
import org.assertj.core.api.Assertions;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.steelworks.core.reason.ReasonCode;
import org.steelworks.core.run.machine.AuditRecord;
import org.steelworks.ops.cli.FaultyDevices;
import org.steelworks.ops.cli.NodeProcesses;
import org.steelworks.ops.cli.TinyRun;
import org.steelworks.ops.cli.TrainedRun;
import org.steelworks.ops.run.files.AuditFile;

/** One of four real workers turns wrong under a sweep and a long job. {@code ClusterSimulationTest} is the short form. */
@Tag("long")
@Tag("needs-compiler")
@Timeout(1200)
class WrongDeviceSweepSystemTest {
    private static final int POINT_STEPS = 40;
    /** Makes a point last for seconds, and keeps the long job's reference run short. */
    private static final int MILLIS_PER_PRODUCT = 5;

    @TempDir
    Path dir;

    private NodeProcesses nodes;

    @AfterEach
    void stopNode() throws InterruptedException {
        nodes.close();
    }

    @Test
    void shouldGiveAllJobsTheirHealthyWeightsOnceTheMarkedOnesAreResumed() throws Exception {
        FaultyDevices devices = FaultyDevices.build(dir.resolve("devices"));
        for (int slot = 0; slot < 4; slot++) {
            devices.set("control/w" + slot, 0, MILLIS_PER_PRODUCT);
        }
        nodes = new NodeProcesses(dir.resolve("nodes"), devices.environment());
        nodes.start(NodeProcesses.CONTROL, "control, data, gpu", "worker.slots = 4");
        Path recipe = TinyRun.write(dir, POINT_STEPS);
        String text = Files.readString(recipe).replace("every_steps: 100", "every_steps: 10");
        Files.writeString(recipe, text);
        Path longRecipe = Files.writeString(
                dir.resolve("long.yaml"),
                text.replace("steps: " + POINT_STEPS, "steps: " + TinyRun.ENDLESS)
                        .replace("global_batch: 2", "global_batch: 4")
                        .replace("max: 1}", "max: 4}, audit_every: 10"));
        nodes.awaitWorkers("idle", "idle", "idle", "idle");
        String longJob = nodes.ok("submit", longRecipe);
        List<String> points = nodes.ok(
                        "submit",
                        recipe,
                        "--name",
                        "sweep",
                        "--sweep",
                        "train.seed=1,2",
                        "--sweep",
                        "checkpoint.keep=1,2,4")
                .lines()
                .toList();
        assertThat(points).hasSize(6);

        String wrong = awaitWorkerOf(points);
        devices.set(wrong, 0.01, MILLIS_PER_PRODUCT);
        points.forEach(point -> nodes.awaitJob(point, "succeeded", ".*"));
        List<String> touched =
                points.stream().filter(point -> events(point).contains(wrong)).toList();
        assertThat(touched).isNotEmpty().hasSizeLessThan(points.size());
        Map<String, String> hashes = new HashMap<>();
        for (String point : points) {
            hashes.put(point, run(point).hash(POINT_STEPS));
        }

        // The long job grows onto the wrong worker, and proves it wrong.
        nodes.awaitAlert("worker_excluded");
        run(longJob).awaitChapter(2);
        touched.forEach(point ->
                run(point).awaitAudits(audits -> audits.trustAt(POINT_STEPS).isRepairable()));

        nodes.ok("stop", longJob);
        nodes.awaitJob(longJob, "stopped", ".*");
        for (String point : points) {
            assertThat(job(point).path("state").asText()).isEqualTo("succeeded");
            assertThat(run(point).hash(POINT_STEPS)).isEqualTo(hashes.get(point));
            if (touched.contains(point)) {
                assertThat(trust(point)).as(point).isEqualTo("doubtful");
            } else {
                assertNotMarked(point);
            }
        }

        assertRepairNamesMissingShards(touched.get(0));
        touched.forEach(point -> nodes.ok("resume", point));
        touched.forEach(point -> nodes.awaitJob(point, "succeeded", ".*"));

        List<TrainedRun> healthy = List.of(
                TrainedRun.reference(recipe, dir.resolve("seed-1"), POINT_STEPS),
                TrainedRun.reference(
                        Files.writeString(dir.resolve("seed-2.yaml"), text.replace("seed: 1", "seed: 2")),
                        dir.resolve("seed-2"),
                        POINT_STEPS));
        for (String point : points) {
            String healthyHash = healthy.get(points.indexOf(point) / 3).hash(POINT_STEPS);
            assertThat(run(point).hash(POINT_STEPS)).as(point).isEqualTo(healthyHash);
            assertNotMarked(point);
            if (touched.contains(point)) {
                ReasonCode result = healthyHash.equals(hashes.get(point))
                        ? ReasonCode.WEIGHTS_UNCHANGED
                        : ReasonCode.WEIGHTS_CHANGED;
                assertThat(events(point)).contains(result.of(POINT_STEPS).english());
                assertThat(AuditFile.read(run(point).dir()).superseded())
                        .extracting(AuditRecord.Span::worker)
                        .containsExactly(wrong);
            }
        }
        assertThat(touched).anyMatch(point -> events(point).contains(ReasonCode.WEIGHTS_CHANGED.key()));
        assertThat(trust(longJob)).isIn("audited", "unchecked");
        run(longJob).assertHealthy(longRecipe, dir.resolve("long"));
    }

    private String awaitWorkerOf(List<String> jobs) {
        return Awaitility.await()
                .atMost(Duration.ofMinutes(3))
                .until(
                        () -> nodes.json("status", "--json").path("workers").findParents("job").stream()
                                .filter(worker ->
                                        jobs.contains(worker.path("job").asText()))
                                .map(worker -> worker.path("id").asText())
                                .findFirst(),
                        Optional::isPresent)
                .orElseThrow();
    }

    private void assertRepairNamesMissingShards(String point) throws IOException {
        String hash = run(point).hash(POINT_STEPS);
        Files.move(dir.resolve("shards"), dir.resolve("away"));
        nodes.ok("resume", point);
        nodes.awaitJob(
                point, "failed", "(?s).*" + Pattern.quote(dir.resolve("shards").toString()) + ".*");
        assertThat(run(point).hash(POINT_STEPS)).isEqualTo(hash);
        Files.move(dir.resolve("away"), dir.resolve("shards"));
    }

    private void assertNotMarked(String point) throws IOException {
        assertThat(AuditFile.read(run(point).dir()).trustAt(POINT_STEPS).isDoubtful())
                .as(point)
                .isFalse();
        assertThat(trust(point)).as(point).isEqualTo("unchecked");
        assertThat(nodes.steel("resume", point).err()).contains("Only a stopped, failed or doubtful job");
    }

    private JsonNode job(String id) {
        return nodes.json("job", id, "--json");
    }

    private String trust(String id) {
        return job(id).at("/trust/state").asText();
    }

    private TrainedRun run(String id) {
        return new TrainedRun(Path.of(job(id).path("dir").asText()));
    }

    private String events(String id) {
        return Assertions.contentOf(run(id).dir().resolve("events.jsonl").toFile());
    }
}
