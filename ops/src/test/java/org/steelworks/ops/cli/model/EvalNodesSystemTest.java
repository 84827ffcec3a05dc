package org.steelworks.ops.cli.model;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.node.ObjectNode;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.steelworks.ops.cli.CliRun;
import org.steelworks.ops.cli.NodeProcesses;
import org.steelworks.ops.testkit.TinyModel;

/**
 * Tests that a two-node evaluation writes the same files as a single process, even if a worker node and the control
 * node are killed.
 *
 * <p>{@code EvalJobActorTest} is the fast, single-node counterpart.
 */
@Tag("long")
@Timeout(900)
class EvalNodesSystemTest {
    private static final int QUESTIONS = 60;
    private static final Duration TIMEOUT = Duration.ofMinutes(4);
    private static final ObjectMapper JSON = new ObjectMapper();

    @TempDir
    Path folder;

    @BeforeEach
    void setUp() throws IOException {
        TinyModel.write(folder.resolve("model"));
        StringBuilder problems = new StringBuilder();
        for (int i = 1; i <= QUESTIONS; i++) {
            problems.append("{\"question\": \"Ann has %d pens and buys 2. How many?\", \"answer\": \"#### %d\"}\n"
                    .formatted(i, i + 2));
        }
        Files.createDirectories(folder.resolve("data"));
        Files.writeString(folder.resolve("data/test.jsonl"), problems);
        Files.writeString(
                folder.resolve("exam.yaml"), "kind: eval\neval: {model: model, tasks: [gsm8k], data: data}\n");
    }

    private static JsonNode job(NodeProcesses cluster, String id) {
        return cluster.json("job", id, "--json");
    }

    /** Reads the output files, keyed by name without the timestamp. Removes the date and duration from results. */
    private static Map<String, String> files(Path results) throws IOException {
        Map<String, String> contents = new TreeMap<>();
        try (Stream<Path> files = Files.walk(results)) {
            for (Path file : files.filter(Files::isRegularFile).toList()) {
                String text = Files.readString(file);
                if (file.toString().endsWith(".json")) {
                    ObjectNode node = (ObjectNode) JSON.readTree(text);
                    node.remove(List.of("date", "total_evaluation_time_seconds"));
                    text = node.toString();
                }
                contents.put(file.getFileName().toString().replaceFirst("_20.*", ""), text);
            }
        }
        return contents;
    }

    @Test
    void shouldMatchSingleProcessOutputWhicheverNodesAreKilled() throws Exception {
        CliRun singleProcess = CliRun.of(
                "eval",
                "--model",
                folder.resolve("model"),
                "--tasks",
                "gsm8k",
                "--data",
                folder.resolve("data"),
                "--out",
                folder.resolve("alone"));
        assertThat(singleProcess.exitCode()).as(singleProcess.err()).isZero();

        try (NodeProcesses cluster = new NodeProcesses(folder.resolve("nodes"))) {
            cluster.start(NodeProcesses.CONTROL);
            cluster.start("gpu-1", "gpu", "  worker.slots = 1");
            cluster.start("gpu-2", "gpu", "  worker.slots = 1");
            await().atMost(TIMEOUT).until(() -> !cluster.json("jobs", "--json").isEmpty());
            CliRun submitted = cluster.steel("submit", folder.resolve("exam.yaml"));
            assertThat(submitted.exitCode()).as(submitted.err()).isZero();
            String id = submitted.out().strip();

            await().atMost(TIMEOUT).until(() -> job(cluster, id).path("step").asLong() > 3);
            cluster.kill("gpu-1");
            long before = job(cluster, id).path("step").asLong();
            await().atMost(TIMEOUT).until(() -> job(cluster, id).path("step").asLong() > before);
            cluster.kill(NodeProcesses.CONTROL);
            cluster.start(NodeProcesses.CONTROL);
            cluster.start("gpu-1", "gpu", "  worker.slots = 1");
            await().atMost(TIMEOUT)
                    .until(() -> job(cluster, id).path("state").asText().matches("succeeded|failed"));

            JsonNode finishedJob = job(cluster, id);
            assertThat(finishedJob.path("state").asText())
                    .as("%s%n%s", finishedJob, cluster.logs())
                    .isEqualTo("succeeded");
            assertThat(finishedJob.path("step").asLong()).isEqualTo(QUESTIONS);
            assertThat(finishedJob.path("scores").path("gsm8k_chat").has("acc")).isTrue();
            assertThat(files(Path.of(finishedJob.path("dir").asText()).resolve("results")))
                    .hasSize(2)
                    .isEqualTo(files(folder.resolve("alone")));
        }
    }
}
