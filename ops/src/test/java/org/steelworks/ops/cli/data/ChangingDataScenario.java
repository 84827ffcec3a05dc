package org.steelworks.ops.cli.data;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Predicate;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.io.TempDir;
import org.steelworks.ops.cli.CliRun;
import org.steelworks.ops.cli.SteelProcess;
import org.steelworks.ops.cli.TrainedRun;

/**
 * Base class for tests that change a run's data and kill its processes. Its assertions show that no sample was lost or
 * repeated.
 */
abstract class ChangingDataScenario {
    private static final ObjectMapper JSON = new ObjectMapper();

    @TempDir
    Path dir;

    /** The cluster's URL, set once the cluster is up. */
    String url;

    /** Compares the run with an uninterrupted run that has the same data schedule from the start. */
    void assertMatchesUninterruptedRun(Path recipe, Path run) throws IOException {
        Path referenceDir = Files.createDirectories(dir.resolve("calm"));
        Files.copy(run.resolve("data.json"), referenceDir.resolve("data.json"));
        int steps = (int) new TrainedRun(run).steps();
        new TrainedRun(run).assertSameAs(TrainedRun.reference(recipe, referenceDir, steps), steps);
    }

    /** Recomputes every step with the data that the run had at that step. */
    static void assertLedgerVerifies(Path run) {
        CliRun verified = CliRun.of("ledger", "verify", run);
        assertThat(verified.exitCode()).as(verified.err()).isZero();
    }

    /** Edits the recipe to shuffle the samples and save frequent checkpoints. */
    static Path enableShuffling(Path recipe) throws IOException {
        String edited = Files.readString(recipe)
                .replace("order: sequential", "order: permuted")
                .replace("every_steps: 100", "every_steps: 20");
        return Files.writeString(recipe, edited);
    }

    /** Returns the last step before data change number {@code change} applies, or -1 if it is not recorded yet. */
    static long lastStepBeforeChange(Path run, int change) {
        try {
            return JSON.readTree(run.resolve("data.json").toFile())
                    .path("additions")
                    .path(change)
                    .path("after_step")
                    .asLong(-1);
        } catch (IOException e) {
            throw new java.io.UncheckedIOException(e);
        }
    }

    /** Trains with two workers, and kills all processes after at least 30 steps. */
    void trainAndKill(Path recipe, Path run) throws Exception {
        Process training = steelProcess("train", recipe, "--dir", run, "--workers", 2);
        try {
            new TrainedRun(run).awaitStep(30);
        } finally {
            SteelProcess.kill(training);
        }
    }

    /** Resumes with one worker, and interrupts the run after at least 100 more steps, which cross an epoch's end. */
    void resumeAndInterrupt(Path recipe, Path run) throws Exception {
        long killedStep = new TrainedRun(run).steps();
        Process training = steelProcess("train", recipe, "--dir", run, "--workers", 1, "--resume");
        try {
            new TrainedRun(run).awaitStep(killedStep + 100);
            SteelProcess.interrupt(training);
        } finally {
            training.destroyForcibly();
        }
    }

    Process startCluster(int port) throws Exception {
        Process node = steelProcess("up", "--dir", dir.resolve("cluster"), "--port", port, "--workers", 1, "--no-save");
        try {
            Awaitility.await()
                    .atMost(Duration.ofMinutes(2))
                    .until(() -> Files.exists(dir.resolve("cluster/node/token"))
                            && steel("jobs").exitCode() == 0);
            return node;
        } catch (Exception | AssertionError e) {
            SteelProcess.kill(node);
            throw e;
        }
    }

    Process steelProcess(Object... arguments) throws IOException {
        return SteelProcess.start(
                dir.resolve("processes.log"), List.of("-XX:+UseSerialGC", "-Xmx512m"), List.of(arguments));
    }

    String submit(Path recipe) {
        CliRun result = steel("submit", recipe);
        assertThat(result.exitCode()).as(result.err()).isZero();
        return result.out().strip();
    }

    JsonNode job(String id) throws IOException {
        CliRun job = steel("job", id, "--json");
        assertThat(job.exitCode()).as(job.err()).isZero();
        return JSON.readTree(job.out());
    }

    void await(String id, Predicate<JsonNode> condition) {
        Awaitility.await().atMost(Duration.ofMinutes(2)).until(() -> job(id), condition);
    }

    /** Stops a job at least 30 steps after the given data change applies. */
    void stopAfter(String id, Path run, int change) {
        await(
                id,
                job -> lastStepBeforeChange(run, change) >= 0
                        && job.path("step").asLong() >= lastStepBeforeChange(run, change) + 30);
        assertThat(steel("stop", id).exitCode()).isZero();
        await(id, job -> job.path("state").asText().equals("stopped"));
    }

    CliRun steel(Object... arguments) {
        List<Object> all = new ArrayList<>(List.of(arguments));
        all.addAll(List.of("--cluster", url, "--token-file", dir.resolve("cluster/node/token")));
        return CliRun.of(all.toArray());
    }
}
