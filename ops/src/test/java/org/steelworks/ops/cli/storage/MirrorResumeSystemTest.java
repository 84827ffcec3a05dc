package org.steelworks.ops.cli.storage;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.fasterxml.jackson.databind.JsonNode;
import java.io.IOException;
import java.net.URL;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.steelworks.core.io.Disk;
import org.steelworks.core.s3.S3Url;
import org.steelworks.ops.cli.CliRun;
import org.steelworks.ops.cli.FreePort;
import org.steelworks.ops.cli.S3Commands;
import org.steelworks.ops.cli.Steel;
import org.steelworks.ops.cli.SteelProcess;
import org.steelworks.ops.cli.TinyRun;
import org.steelworks.ops.remote.s3.MemoryS3;
import org.steelworks.ops.transfer.mirror.MirrorInvariants;

/** Tests real runs whose mirror has the only valid checkpoints. {@code MirrorSafetyTest} is the faster test. */
@Timeout(900)
class MirrorResumeSystemTest {
    private static final S3Url URL = S3Url.parse("s3://plain/run");

    private final MemoryS3 server = new MemoryS3();
    private final MirrorInvariants invariants = new MirrorInvariants(server, URL);

    private int port;

    @TempDir
    private Path dir;

    @AfterEach
    void close() {
        server.close();
    }

    private S3Commands steel() {
        return new S3Commands(server.environment(), dir);
    }

    private Path recipe(int steps, int everySteps) throws IOException {
        Path recipe = TinyRun.write(dir.resolve("inputs"), steps);
        return Files.writeString(
                recipe,
                Files.readString(recipe)
                        .replace("every_steps: 100", "every_steps: " + everySteps + ", mirror: " + URL)
                        .replace("keep: 2", "keep: 9"));
    }

    @Test
    void aReadOnlyKeyIsRefusedBeforeTheFirstStep() throws Exception {
        assertThat(steel().runExpectingFailure(
                                "train",
                                recipe(3, 1),
                                "--dir",
                                dir.resolve("run"),
                                "--set=checkpoint.mirror=s3://no-put/run"))
                .contains("s3://no-put/run", "cannot create objects")
                .doesNotContain("Exception");
        assertThat(dir.resolve("run")).doesNotExist();
    }

    @Test
    @Tag("long")
    void aNewChapterBeginsAtTheMirrorsCheckpointIfTheDiskIsLost() throws Exception {
        Path run = dir.resolve("run");
        steel().runExpectingSuccess(
                        "train", recipe(3, 1), "--dir", run, "--set=checkpoint.dir=" + dir.resolve("scratch"));
        invariants.check(9, 0);
        Disk.delete(dir.resolve("scratch"));

        String output = steel().runExpectingSuccess("continue", run, "--steps", "+1", "--threads", 2, "--new-chapter");

        invariants.check(9, 0);
        assertThat(invariants.steps()).containsExactly(1L, 2L, 3L, 4L);
        assertThat(output).contains("step 3 was restored").doesNotContain("computed again");
        assertThat(run.resolve("ledger.jsonl")).content().contains("\"after_step\":3,\"supersedes\":null");
    }

    @Test
    @Tag("long")
    void jobsRestoreFromAMirrorButOnlyItsOwnerWritesToIt() throws Exception {
        Path recipe = recipe(TinyRun.ENDLESS, TinyRun.ENDLESS);
        port = FreePort.find();
        Process node = steel().start(
                        dir.resolve("node.log"),
                        List.of(
                                "-Dsteel.access.read-roots.0=" + recipe.getParent(),
                                "-Dsteel.access.s3-write-prefixes.0=" + URL),
                        "up",
                        "--dir",
                        dir.resolve("cluster"),
                        "--workers",
                        1,
                        "--port",
                        port,
                        "--no-save");
        try {
            until(() -> CliRun.of(as(admin(), "status")).exitCode() == 0);
            Steel.ok(as(admin(), "submit", recipe, "--no-upload"));
            Path run = stopAfter("pretrain-0001", 0);
            aSubmitterOnlyRestores(recipe);
            aStoppedJobResumesFromTheMirror("pretrain-0001", run);
            Steel.ok(as(admin(), "submit", recipe, "--no-upload", "--set=checkpoint.mirror=s3://no-delete/run"));
            assertThat(awaitEnd("pretrain-0003", "failed").toString()).contains("cannot delete objects");
        } finally {
            SteelProcess.kill(node);
        }
    }

    private void aSubmitterOnlyRestores(Path recipe) throws IOException {
        Map<String, byte[]> before = Map.copyOf(server.objects());
        String created = Steel.ok(as(admin(), "token", "create", "--name=bob", "--role", "submitter"));
        Path bob = Files.writeString(dir.resolve("bob.token"), created.replaceFirst("(?s).*?(steel_\\S+).*", "$1"));
        long step = invariants.steps().last();
        Steel.ok(as(bob, "submit", recipe, "--no-upload", "--set=checkpoint.keep=1"));
        Path run = stopAfter("pretrain-0002", step);

        assertThat(invariants.steps()).containsExactly(step);
        assertThat(server.objects()).isEqualTo(before);
        assertThat(run.resolve("events.jsonl"))
                .content()
                .contains("step " + step + " was restored", "may only restore");
    }

    private void aStoppedJobResumesFromTheMirror(String job, Path run) throws IOException {
        invariants.check(9, 0);
        for (boolean deleted : List.of(false, true)) {
            long step = invariants.steps().last();
            for (Path checkpoint : Disk.list(
                    run.resolve("checkpoints"), path -> !path.toString().endsWith(".tmp"))) {
                if (deleted) {
                    Disk.delete(checkpoint);
                } else {
                    MirrorInvariants.damage(checkpoint);
                }
            }
            Steel.ok(as(admin(), "resume", job));
            stopAfter(job, step);
            assertThat(run.resolve("events.jsonl"))
                    .content()
                    .contains("step " + step + " was restored")
                    .doesNotContain("\"repeating\"");
            invariants.check(9, 0);
        }
    }

    private Path stopAfter(String id, long step) throws IOException {
        until(() -> job(id).path("step").asLong() > step || hasEnded(id));
        assertThat(hasEnded(id)).as("%s", job(id)).isFalse();
        Steel.ok(as(admin(), "stop", id));
        return Path.of(awaitEnd(id, "stopped").path("dir").asText());
    }

    private JsonNode awaitEnd(String id, String state) throws IOException {
        until(() -> hasEnded(id));
        JsonNode job = job(id);
        assertThat(job.path("state").asText()).as("%s", job).isEqualTo(state);
        return job;
    }

    private boolean hasEnded(String id) throws IOException {
        return job(id).path("state").asText().matches("succeeded|stopped|failed");
    }

    private JsonNode job(String id) throws IOException {
        return Steel.JSON.readTree(CliRun.of(as(admin(), "job", id, "--json")).out());
    }

    private static void until(Callable<Boolean> condition) {
        await().atMost(Duration.ofMinutes(5))
                .pollInterval(Duration.ofMillis(500))
                .until(condition);
    }

    private Path admin() {
        return dir.resolve("cluster/node/token");
    }

    private Object[] as(Path token, Object... arguments) {
        return Stream.<Object>concat(
                        Stream.of(arguments), Stream.of("--cluster", "http://127.0.0.1:" + port, "--token-file", token))
                .toArray();
    }
}
