package org.steelworks.ops.cli.data;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.stream.Stream;
import org.awaitility.core.ConditionTimeoutException;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.steelworks.ops.cli.CliRun;
import org.steelworks.ops.cli.NodeProcesses;
import org.steelworks.ops.cli.TinyRun;
import org.steelworks.ops.cli.TrainedRun;

/**
 * Tests failover between data nodes. The training node has no shards and streams its data from one of three data nodes,
 * two of which are killed. The run must be bit-identical to a local run that reads the shards directly.
 *
 * <p>The short forms are {@code FeedFailoverTest} and {@code RunFeederActorTest}.
 */
@Timeout(600)
@Tag("long")
class FeedNodesSystemTest {
    private static final int STEPS = 400;
    private static final Duration TIMEOUT = Duration.ofMinutes(2);
    private static final List<String> DATA_NODES = List.of("data-1", "data-2", "data-3");
    private static final ObjectMapper JSON = new ObjectMapper();

    @TempDir
    private Path dir;

    @Test
    void shouldFailOverWhenTheFeedNodeIsKilled() throws Exception {
        Path work = Files.createDirectories(dir.resolve("work"));
        Path recipe = TinyRun.writeMixture(work, TinyRun.ENDLESS);
        Files.writeString(
                recipe,
                Files.readString(recipe)
                        .replace("order: sequential", "order: permuted")
                        .replace("{min: 1, max: 1}", "{min: 2, max: 2}"));
        TinyRun.writeExtraShards(work, "added", 13);
        List<String> folders = List.of("shards", "more", "added");
        distributeShards(work, folders);
        Path run;
        try (NodeProcesses cluster = new NodeProcesses(dir.resolve("cluster"))) {
            cluster.start(NodeProcesses.CONTROL, "control, gpu", "  worker.slots = 2");
            CliRun withoutShards = CliRun.of("train", recipe, "--dir", dir.resolve("nothing"), "--workers", 1);
            assertThat(withoutShards.exitCode())
                    .as("this machine has no shards")
                    .isNotZero();
            assertThat(withoutShards.err()).contains(work.resolve("shards").toString());
            startDataNodes(cluster, work);
            String id = submit(cluster, recipe);
            awaitStep(cluster, id, 40);
            run = Path.of(job(cluster, id).path("dir").asText());
            Set<String> killed = new HashSet<>();
            killed.add(killFeedNode(cluster, run));
            awaitFailover(cluster, id, run, killed);
            awaitStep(cluster, id, job(cluster, id).path("step").asLong() + 30);

            CliRun missing = cluster.steel("data", "add", id, work.resolve("nowhere"), "--set", 0);
            assertThat(missing.exitCode()).isEqualTo(2);
            assertThat(missing.err()).contains("nowhere: there is no such file or folder");
            CliRun added = cluster.steel("data", "add", id, work.resolve("added"), "--set", 0);
            assertThat(added.exitCode()).as(added.err()).isZero();
            CliRun duplicateAdd = cluster.steel("data", "add", id, work.resolve("added"), "--set", 0);
            assertThat(duplicateAdd.err()).contains("added/tiny_process0_0000000000.bin has the same content");
            awaitStep(cluster, id, job(cluster, id).path("step").asLong() + 30);
            killed.add(killFeedNode(cluster, run));
            awaitFailover(cluster, id, run, killed);
            awaitStep(cluster, id, job(cluster, id).path("step").asLong() + 30);
            assertThat(cluster.steel("stop", id).exitCode()).isZero();
            awaitFinalState(cluster, id, "stopped");
            assertThat(killed).hasSize(2);
            assertThat(killed).doesNotContain(currentFeedNode(run));
            // one event at the start and one per kill, plus one whenever a slow node is mistaken for a dead one
            assertThat(feedReasons(run))
                    .as(cluster.logs())
                    .hasSizeGreaterThanOrEqualTo(3)
                    .allMatch(reason -> reason.matches(
                            "(data-\\d (does not answer|left the cluster|has not opened the added shards yet); )?training data comes"
                                    + " from data-\\d.*"));
        }
        restoreShards(work, folders);
        assertMatchesFaultFreeRun(recipe, run, (int) new TrainedRun(run).steps());
    }

    @Test
    void shouldFailOverTrainingAndValidationDataInSteelLlmOrder() throws Exception {
        Path work = Files.createDirectories(dir.resolve("work"));
        Path recipe = TinyRun.writeMixture(work, STEPS);
        Files.writeString(
                recipe,
                Files.readString(recipe)
                        .replace(", {path: more, weight: 2.0}", "")
                        .replace("order: sequential", "order: original\n  validation: [{path: more}]")
                        .replace("precision: fp32", "precision: fp32\n  validate_every: 50\n  validate_batches: 3"));
        List<String> folders = List.of("shards", "more");
        distributeShards(work, folders);
        Path run;
        try (NodeProcesses cluster = new NodeProcesses(dir.resolve("cluster"))) {
            cluster.start(NodeProcesses.CONTROL, "control, gpu", "  worker.slots = 1");
            startDataNodes(cluster, work);
            String id = submit(cluster, recipe);
            awaitStep(cluster, id, 60);
            run = Path.of(job(cluster, id).path("dir").asText());
            Set<String> killed = new HashSet<>();
            killed.add(killFeedNode(cluster, run));
            awaitFailover(cluster, id, run, killed);
            awaitStep(cluster, id, job(cluster, id).path("step").asLong() + 60);
            killed.add(killFeedNode(cluster, run));
            awaitFinalState(cluster, id, "succeeded");
            assertThat(killed).hasSize(2).doesNotContain(currentFeedNode(run));
        }
        restoreShards(work, folders);
        Path referenceDir = assertMatchesFaultFreeRun(recipe, run, STEPS);
        assertThat(validationLosses(run)).hasSize(1 + STEPS / 50).isEqualTo(validationLosses(referenceDir));
    }

    private static List<String> validationLosses(Path run) throws IOException {
        List<String> losses = new ArrayList<>();
        for (String line : Files.readAllLines(run.resolve("metrics.jsonl"))) {
            JsonNode step = JSON.readTree(line);
            for (String loss : List.of("validation_loss_before", "validation_loss")) {
                if (step.has(loss)) {
                    losses.add(step.path("step") + " " + loss + " " + step.path(loss));
                }
            }
        }
        return losses;
    }

    /** Copies the folders to each data node, and moves the originals away from the recipe's paths. */
    private void distributeShards(Path work, List<String> folders) throws IOException {
        for (String folder : folders) {
            for (String node : DATA_NODES) {
                copy(work.resolve(folder), dir.resolve(node).resolve(folder));
            }
            move(work.resolve(folder), dir.resolve("aside").resolve(folder));
        }
    }

    private void restoreShards(Path work, List<String> folders) throws IOException {
        for (String folder : folders) {
            move(dir.resolve("aside").resolve(folder), work.resolve(folder));
        }
    }

    private void startDataNodes(NodeProcesses cluster, Path work) throws Exception {
        for (String node : DATA_NODES) {
            cluster.start(
                    node, "data", "  data.copies = [{of = \"%s\", at = \"%s\"}]".formatted(work, dir.resolve(node)));
        }
        await().atMost(TIMEOUT).until(() -> {
            cluster.requireAlive();
            return cluster.countUpMembers() == 1 + DATA_NODES.size();
        });
    }

    private static void awaitFinalState(NodeProcesses cluster, String id, String state) throws IOException {
        await().atMost(TIMEOUT)
                .until(() -> job(cluster, id).path("state").asText().matches(state + "|failed"));
        JsonNode finishedJob = job(cluster, id);
        assertThat(finishedJob.path("state").asText())
                .as("%s%n%s", finishedJob, cluster.logs())
                .isEqualTo(state);
    }

    /** Compares the run with a local run that has the same data schedule. Returns the local run's folder. */
    private Path assertMatchesFaultFreeRun(Path recipe, Path run, int steps) throws IOException {
        Path referenceDir = Files.createDirectories(dir.resolve("calm"));
        if (Files.exists(run.resolve("data.json"))) {
            Files.copy(run.resolve("data.json"), referenceDir.resolve("data.json"));
        }
        new TrainedRun(run).assertSameAs(TrainedRun.reference(recipe, referenceDir, steps), steps);
        return referenceDir;
    }

    private static String submit(NodeProcesses cluster, Path recipe) {
        CliRun submitted = cluster.steel("submit", recipe);
        assertThat(submitted.exitCode()).as(submitted.err()).isZero();
        return submitted.out().strip();
    }

    private static JsonNode job(NodeProcesses cluster, String id) {
        return cluster.json("job", id, "--json");
    }

    private static void awaitStep(NodeProcesses cluster, String id, long step) throws IOException {
        try {
            await().atMost(TIMEOUT).until(() -> {
                JsonNode job = job(cluster, id);
                assertThat(job.path("state").asText()).as(job.toString()).isNotEqualTo("failed");
                return job.path("step").asLong() >= step;
            });
        } catch (ConditionTimeoutException | AssertionError e) {
            throw new AssertionError(cluster.logs(), e);
        }
    }

    private static void awaitFailover(NodeProcesses cluster, String id, Path run, Set<String> killed)
            throws IOException {
        try {
            await().atMost(TIMEOUT).until(() -> !killed.contains(currentFeedNode(run)));
        } catch (ConditionTimeoutException e) {
            throw new AssertionError(job(cluster, id) + "\n" + cluster.logs(), e);
        }
    }

    /** Kills the data node that is serving the run, and returns its name. */
    private static String killFeedNode(NodeProcesses cluster, Path run) throws Exception {
        String node = currentFeedNode(run);
        cluster.kill(node);
        return node;
    }

    /** Returns the data node named by the latest feed event. */
    private static String currentFeedNode(Path run) throws IOException {
        List<String> feedReasons = feedReasons(run);
        return feedReasons.get(feedReasons.size() - 1).replaceAll(".*training data comes from (data-\\d).*", "$1");
    }

    private static List<String> feedReasons(Path run) throws IOException {
        List<String> reasons = new ArrayList<>();
        for (String line : Files.readAllLines(run.resolve("events.jsonl"))) {
            JsonNode event = JSON.readTree(line);
            if (event.path("type").asText().equals("feed")) {
                reasons.add(event.path("reason").asText());
            }
        }
        return reasons;
    }

    private static void copy(Path from, Path to) throws IOException {
        Files.createDirectories(to);
        try (Stream<Path> files = Files.list(from)) {
            for (Path file : files.toList()) {
                Files.copy(file, to.resolve(file.getFileName()));
            }
        }
    }

    private static void move(Path from, Path to) throws IOException {
        Files.createDirectories(to.getParent());
        Files.move(from, to);
    }
}
