package org.steelworks.ops.cli.fault;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.regex.Pattern;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.steelworks.core.testkit.Faults;
import org.steelworks.core.testkit.SmallDisk;
import org.steelworks.ops.cli.LabRun;
import org.steelworks.ops.cli.SteelProcess;
import org.steelworks.ops.cli.TinyRun;
import org.steelworks.ops.cli.TrainedRun;

/**
 * Fills the file system that holds a run's folder and its journal, in a private mount namespace.
 * {@code StepProtocolSimulationTest} and {@code FullDiskActorTest} are the faster counterparts.
 */
@Tag("long")
@Tag("needs-root")
@Timeout(900)
@Faults(48)
class FullDiskSystemTest {
    private static final Duration DEADLINE = Duration.ofMinutes(3);
    private static final Pattern FAILED_SAVE = Pattern.compile("step-(\\d+)[^\"]*No space left");
    private static final Pattern DASHBOARD = Pattern.compile("http://127\\.0\\.0\\.1:\\d+");

    @TempDir
    private Path dir;

    private final HttpClient http = HttpClient.newHttpClient();
    private SmallDisk disk;
    private Process training;

    @BeforeEach
    void mount() throws IOException {
        disk = new SmallDisk(dir.resolve("disk"));
    }

    @AfterEach
    void unmount() throws InterruptedException {
        disk.close();
        if (training != null) {
            SteelProcess.kill(training);
        }
    }

    @Test
    void shouldSurviveALostWorkerOnAFullDiskWithTheSameWeights() throws Exception {
        Path recipe = TinyRun.write(dir, TinyRun.ENDLESS);
        TrainedRun run = new TrainedRun(disk.path().resolve("run"));
        startTraining(recipe);
        await("the first step").atMost(DEADLINE).until(() -> run.steps() > 0);

        disk.fill();
        await("a full ledger").atMost(DEADLINE).until(() -> lastFailedSave() > run.steps() + 100);
        ProcessHandle worker = training.children()
                .filter(child -> child.info().commandLine().orElse("").contains("java"))
                .findFirst()
                .orElseThrow();
        worker.destroyForcibly();
        await("its replacement")
                .atMost(DEADLINE)
                .until(() -> training.children()
                                .filter(child -> !child.equals(worker))
                                .count()
                        >= 2);
        long target = lastFailedSave() + 200;
        await("steps after the kill").atMost(DEADLINE).until(() -> lastFailedSave() >= target);

        disk.free();
        training.destroy();
        training.waitFor();

        int steps = Math.toIntExact(run.steps());
        assertThat((long) steps).isGreaterThanOrEqualTo(target);
        assertThat(Files.readString(run.dir().resolve("events.jsonl")))
                .contains("\"type\":\"lost\"")
                .doesNotContain("\"type\":\"rollback\"");
        run.assertSameAs(TrainedRun.reference(recipe, dir.resolve("reference"), steps), steps);
    }

    private void startTraining(Path recipe) throws IOException {
        ProcessBuilder steel = SteelProcess.builder(
                LabRun.SMALL_JVM_FLAGS, List.of("train", recipe, "--dir", dir.resolve("disk/run"), "--workers", 2));
        steel.command().addAll(0, List.of("nsenter", "-m", "-t", Long.toString(disk.namespacePid())));
        training = steel.redirectErrorStream(true)
                .redirectOutput(dir.resolve("output").toFile())
                .start();
    }

    /** The run's files stand still, so only the alert about checkpoints shows how far training has come. */
    private long lastFailedSave() throws IOException, InterruptedException {
        String url = DASHBOARD
                .matcher(Files.readString(dir.resolve("output")))
                .results()
                .findFirst()
                .orElseThrow()
                .group();
        HttpRequest request = HttpRequest.newBuilder(URI.create(url + "/api/v1/status"))
                .header(
                        "Authorization",
                        "Bearer "
                                + Files.readString(disk.path().resolve("run/node/token"))
                                        .strip())
                .build();
        return FAILED_SAVE
                .matcher(
                        http.send(request, HttpResponse.BodyHandlers.ofString()).body())
                .results()
                .mapToLong(match -> Long.parseLong(match.group(1)))
                .max()
                .orElse(0);
    }
}
