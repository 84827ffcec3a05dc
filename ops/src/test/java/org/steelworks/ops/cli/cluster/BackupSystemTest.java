package org.steelworks.ops.cli.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.io.RandomAccessFile;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.zip.ZipFile;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.steelworks.checkpoint.store.DirectoryStore;
import org.steelworks.core.id.JobId;
import org.steelworks.core.job.JobAnswer;
import org.steelworks.core.job.JobScheduler;
import org.steelworks.core.job.JobState;
import org.steelworks.core.job.JobView;
import org.steelworks.ops.cli.CliRun;
import org.steelworks.ops.cli.SteelProcess;
import org.steelworks.ops.cli.TinyRun;
import org.steelworks.ops.cli.TrainedRun;
import org.steelworks.ops.node.wiring.LocalNode;

/** Backs up, deletes and restores a node's folder, and checks that its jobs survive. */
@Timeout(900)
class BackupSystemTest {
    private static final int STEPS = 12;

    @TempDir
    private Path dir;

    private LocalNode start() throws Exception {
        return LocalNode.start(new LocalNode.Options(dir.resolve("node"), 1, 1, 0, Map.of()));
    }

    private static JobView job(LocalNode node, JobId id) {
        return ((JobAnswer.Found) node.ask(replyTo -> new JobScheduler.Get(id, replyTo))).job();
    }

    private JobId trainJob(LocalNode node) throws IOException {
        Path recipe = TinyRun.write(Files.createDirectories(dir.resolve("work")), STEPS);
        String text = Files.readString(recipe);
        JobAnswer answer = node.ask(replyTo -> new JobScheduler.Submit(
                null, text, "tiny.yaml", recipe.getParent().toString(), null, "saved", 0, null, replyTo));
        JobId id = ((JobAnswer.Accepted) answer).job().id();
        Awaitility.await()
                .atMost(Duration.ofMinutes(2))
                .until(() -> job(node, id).state().ended());
        return id;
    }

    @Test
    void shouldRestoreJobsAndRuns() throws Exception {
        Path file = dir.resolve("node.zip");
        Path live = dir.resolve("live.zip");
        JobId id;
        try (LocalNode node = start()) {
            id = trainJob(node);
            Path checkpoints = Path.of(job(node, id).dir()).resolve("checkpoints");
            Files.createSymbolicLink(checkpoints, Files.move(checkpoints, dir.resolve("large")));
            // Closing a descriptor of the H2 file in this process would release the node's lock.
            Path log = dir.resolve("backup.log");
            Process backup = SteelProcess.start(log, List.of(), List.of("backup", dir.resolve("node"), "--out", live));
            assertThat(backup.waitFor()).as(Files.readString(log)).isZero();

            CliRun support = CliRun.of("support", dir.resolve("node"), "--out", dir.resolve("support.zip"));
            assertThat(support.exitCode()).as(support.err()).isZero();
            assertSupportBundleHasNoToken(Files.readString(node.tokenFile()).strip(), id);
        }
        CliRun backup = CliRun.of("backup", dir.resolve("node"), "--out", file);
        assertThat(backup.exitCode()).as(backup.err()).isZero();
        assertThat(CliRun.of("restore", file).err()).contains("already exists: move it away first");
        assertCopyWorksOnItsOwnFiles(live, id);
        new DirectoryStore(dir).delete("node");
        new DirectoryStore(dir).delete("large");

        assertDamagedBackupIsRejected(file);
        assertRestores(file, id);
        new DirectoryStore(dir).delete("node");
        assertRestores(live, id);
    }

    private void assertCopyWorksOnItsOwnFiles(Path file, JobId id) throws Exception {
        Map<String, String> original = BackedUpNode.tree(dir.resolve("node"));
        Path copy = dir.resolve("trial/node");
        Path run = copy.resolve("jobs/" + id);

        CliRun restored = CliRun.of("restore", file, "--to", copy);

        assertThat(restored.exitCode()).as(restored.err()).isZero();
        assertThat(BackedUpNode.tree(run.resolve("checkpoints"))).isEqualTo(BackedUpNode.tree(dir.resolve("large")));
        try (LocalNode node = LocalNode.start(new LocalNode.Options(copy, 0, 1, 0, Map.of()))) {
            assertThat(job(node, id).dir()).isEqualTo(run.toString());
            JobAnswer deleted = node.ask(replyTo -> new JobScheduler.Delete(id, true, replyTo));
            assertThat(deleted).isNotInstanceOf(JobAnswer.Refused.class);
            assertThat(run).doesNotExist();
        }
        assertThat(BackedUpNode.tree(dir.resolve("node"))).isEqualTo(original);
    }

    private void assertRestores(Path file, JobId id) throws Exception {
        CliRun restored = CliRun.of("restore", file);

        assertThat(restored.exitCode()).as(restored.err()).isZero();
        try (LocalNode node = start()) {
            JobView job = job(node, id);
            assertThat(job.state()).isEqualTo(JobState.SUCCEEDED);
            assertThat(Path.of(job.dir()).resolve("checkpoints")).isDirectory();
            assertThat(new TrainedRun(Path.of(job.dir())).steps()).isEqualTo(STEPS);
        }
    }

    private void assertSupportBundleHasNoToken(String token, JobId id) throws IOException {
        try (ZipFile zip = new ZipFile(dir.resolve("support.zip").toFile())) {
            assertThat(zip.stream().map(entry -> entry.getName()).collect(Collectors.toSet()))
                    .contains("version.json", "doctor.txt", "status.json", "jobs/" + id + "/events.jsonl")
                    .noneMatch(name -> name.contains("token"));
            for (var entries = zip.entries(); entries.hasMoreElements(); ) {
                try (var in = zip.getInputStream(entries.nextElement())) {
                    assertThat(new String(in.readAllBytes(), StandardCharsets.UTF_8))
                            .doesNotContain(token);
                }
            }
        }
    }

    private void assertDamagedBackupIsRejected(Path file) throws IOException {
        Path damaged = Files.copy(file, dir.resolve("damaged.zip"));
        try (RandomAccessFile bytes = new RandomAccessFile(damaged.toFile(), "rw")) {
            bytes.seek(bytes.length() / 2);
            int value = bytes.read();
            bytes.seek(bytes.length() / 2);
            bytes.write(value ^ 1);
        }
        assertThat(CliRun.of("restore", damaged).exitCode()).isNotZero();
        assertThat(dir.resolve("node")).doesNotExist();
    }
}
