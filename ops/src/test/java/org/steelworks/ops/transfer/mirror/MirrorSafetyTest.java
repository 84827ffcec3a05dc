package org.steelworks.ops.transfer.mirror;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.net.URL;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.zip.ZipEntry;
import java.util.zip.ZipInputStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.steelworks.core.device.Finding;
import org.steelworks.core.io.Disk;
import org.steelworks.core.job.JobOwner;
import org.steelworks.core.reason.Reason;
import org.steelworks.core.run.machine.RunNotice;
import org.steelworks.core.s3.S3Url;
import org.steelworks.ops.platform.child.ChildTask;
import org.steelworks.ops.platform.child.ChildTasks;
import org.steelworks.ops.platform.child.TaskSettings;
import org.steelworks.ops.remote.s3.FaultyProxy;
import org.steelworks.ops.remote.s3.MemoryS3;
import org.steelworks.ops.run.files.AuditFile;
import org.steelworks.ops.run.folder.FolderLock;
import org.steelworks.ops.run.folder.RunFolder;

/** Tests that a mirror keeps what only it has, and gives it back. {@link MirrorHistoryTest} combines the faults. */
class MirrorSafetyTest {
    private static final S3Url URL = S3Url.parse("s3://plain/run");

    private final MemoryS3 server = new MemoryS3();
    private final MirrorInvariants invariants = new MirrorInvariants(server, URL);

    @TempDir
    private Path dir;

    @AfterEach
    void close() {
        server.close();
    }

    /** @param token "local" for a local command, and "admin" for an administrator */
    private MirroredFolder folder(String name, String token) {
        return MirroredFolder.of(
                server,
                URL,
                dir.resolve(name),
                token.equals("local")
                        ? null
                        : new JobOwner(/* name= */ token, 0, 0, /* token= */ "id-" + token, !token.equals("admin")));
    }

    private MirroredFolder mirroredRun(long... steps) throws IOException {
        MirroredFolder run = folder("run", "local").train("a", steps);
        run.sync(9, 0);
        return run;
    }

    @ParameterizedTest
    @CsvSource({
        "ada, ada, true",
        "ada, admin, true",
        "ada, local, true",
        "ada, bob, false",
        "admin, bob, false",
        "local, bob, false"
    })
    void onlyTheOwnerAnAdministratorAndLocalCommandsTakeOver(String first, String second, boolean allowed)
            throws IOException {
        folder("first", first).train("a", 1, 2, 3).sync(3, 2);
        Map<String, byte[]> before = Map.copyOf(server.objects());
        MirroredFolder restored = folder("second", second).restore(false).train("a", 4);

        if (allowed) {
            restored.sync(1, 0);
            assertThat(invariants.steps())
                    .as("the first run's keep_every still keeps step 2")
                    .containsExactly(2L, 3L, 4L);
            assertThatThrownBy(() -> folder("third", "bob").restore(false).sync(1, 0))
                    .hasMessageContaining(second.equals("admin") ? "'admin'" : "'ada'");
        } else {
            assertThatThrownBy(() -> restored.sync(1, 0)).isInstanceOf(MirrorConflict.RestoreOnly.class);
            assertThat(server.objects()).isEqualTo(before);
        }
    }

    @Test
    void aReleasedMirrorGetsAnOwnerAndKeepsItsPermanentCheckpoints() throws IOException {
        try (ZipInputStream zip = new ZipInputStream(getClass().getResourceAsStream("/released/mirror.zip"))) {
            for (ZipEntry entry = zip.getNextEntry(); entry != null; entry = zip.getNextEntry()) {
                server.objects().put(entry.getName(), zip.readAllBytes());
            }
        }
        invariants.check(2, 2);
        MirroredFolder run = folder("run", "ada").restore(false);
        Disk.delete(run.mirror().checkpoints());
        assertThat(run.repair()).startsWith("step 5 was restored");
        Disk.delete(run.checkpoint(5));
        run.train("a", 6).sync(1, 0);

        invariants.check(1, 0);
        assertThat(invariants.steps()).containsExactly(2L, 4L, 6L);
        assertThatThrownBy(() -> folder("other", "bob").restore(false).sync(1, 0))
                .hasMessageContaining("'ada'");
    }

    @Test
    void aChapterFromTheStartSetsAllCheckpointsAside() throws IOException {
        MirroredFolder run = mirroredRun(1, 2);
        Disk.delete(run.mirror().checkpoints());
        run.beginChapter(0, 2);

        assertThat(run.repair()).isEmpty();
        assertThat(run.sync(1, 0)).singleElement().asString().contains("steps 1, 2", "set aside");
        assertThat(Disk.list(folder("copy", "local").restore(true).mirror().checkpoints()))
                .map(path -> path.getFileName().toString())
                .containsExactly("step-00000001.doubtful", "step-00000002.doubtful");
    }

    @Test
    void aRollbackThatWasInterruptedBeforeItsChapterStillSupersedes() throws IOException {
        MirroredFolder run = mirroredRun(1, 2, 3);
        run.catalog().quarantineAfter(2);
        Disk.delete(run.checkpoint(2));
        assertThat(run.repair()).startsWith("step 2 was restored");

        Disk.delete(run.mirror().checkpoints());
        Files.writeString(run.mirror().dir().resolve("shard-checks.json"), """
                {"version":1,"next":0,"fallback":0,"fallback_chosen_ms":0,"trusted":1,"damaged_file":"a.bin",
                 "feeds":{},"incidents":[],"checked_after":[]}""");
        assertThat(run.repair()).startsWith("step 1 was restored");
    }

    @Test
    void aListedCheckpointWithTheFingerprintOfAnEarlierChapterIsSkipped() throws IOException {
        MirroredFolder run = folder("run", "local").train("a", 1, 2);
        run.append("{'chapter':2,'after_step':1,'fingerprint':{'threads':'2'}}");
        run.sync(9, 0);

        assertThat(folder("copy", "local").restore(false).newestValidStep()).isEqualTo(1);
    }

    @Test
    void aDamagedCopyInTheMirrorIsSkippedAndUploadedAgain() throws IOException {
        MirroredFolder run = mirroredRun(1, 2);
        server.objects()
                .replaceAll((key, bytes) -> key.contains("step-00000002/buckets") ? new byte[bytes.length] : bytes);
        Disk.delete(run.mirror().checkpoints());
        MirrorResume resume = run.resume();
        assertThat(resume.repair(0, progress -> {}).english()).contains("skipped step 2", "step 1 was restored");

        run.save("a", 2);
        try (MirrorWriter writer = run.writer(1, 0).informedBy(resume)) {
            writer.sync(step -> {});
        }
        assertThat(folder("copy", "local").restore(false).newestValidStep()).isEqualTo(2);
    }

    @Test
    void anOldBackupOfTheFolderCatchesUpWithALaterChapter() throws IOException {
        MirroredFolder run = mirroredRun(1, 2, 3);
        byte[] oldLedger = Files.readAllBytes(run.ledger());
        run.beginChapter(1, 3);
        run.train("b", 2).sync(9, 0);
        byte[] newLedger = Files.readAllBytes(run.ledger());
        assertThat(run.resume().needsRepair()).isFalse();
        Files.write(run.ledger(), oldLedger);
        Disk.delete(run.mirror().checkpoints());
        run.save("a", 3);

        assertThat(run.resume().needsRepair()).isTrue();
        assertThat(run.repair()).startsWith("step 2 was restored");
        assertThat(run.catalog().publishedSteps()).containsExactly(1L, 2L);
        assertThat(run.historyOf(2)).isEqualTo("b");
        assertThat(run.ledger()).hasBinaryContent(newLedger);
    }

    @Test
    void stepsThatDifferWithoutAChapterAreNotRestored() throws IOException {
        MirroredFolder run = mirroredRun(1, 2);
        Files.writeString(run.ledger(), Files.readAllLines(run.ledger()).get(0) + "\n");
        run.append("{'step':2,'gradient':'b'}");
        Disk.delete(run.mirror().checkpoints());

        assertThat(run.repair()).startsWith("step 1 was restored");
        assertThat(run.sync(1, 0)).singleElement().asString().contains("steps 2 ");
    }

    @Test
    void anUnreachableMirrorBlocksOnlyAChapterAfterALoss() throws IOException {
        MirroredFolder run = mirroredRun(1, 2);
        List<RunNotice> events = new ArrayList<>();
        try (FaultyProxy proxy = server.proxy()) {
            proxy.unreachable(true);
            MirrorResume resume = new MirrorResume(run.mirror(), proxy::settings);
            assertThat(resume.fetchNewer(2, 9, true, events::add)).isFalse();
            MirrorInvariants.damage(run.checkpoint(2));
            assertThat(resume.fetchNewer(1, 9, false, events::add)).isFalse();
            assertThatThrownBy(() -> resume.fetchNewer(1, 9, true, events::add))
                    .hasMessageContainingAll("after step 1", URL.toString());
        }
        assertThat(events).hasSize(2).allMatch(event -> event.type() == RunNotice.Type.MIRROR_FAILED);
    }

    @ParameterizedTest
    @CsvSource({"no-put, create", "no-head, read", "no-delete, delete", "no-parts, upload large"})
    void theProbeNamesTheOperationThatIsRefused(String bucket, String verb) {
        MirrorProbe probe = new MirrorProbe(
                new Mirror(new S3Url(bucket, "run"), dir, dir), bucket.equals("no-parts") ? Long.MAX_VALUE : 0);

        assertThatThrownBy(() -> probe.run(server.settings()))
                .hasMessageContainingAll("s3://" + bucket + "/run", "cannot " + verb + " objects");
        assertThat(server.objects()).hasSize(bucket.equals("no-delete") ? 1 : 0);
    }

    @Test
    void unreachableStorageRefusesANewRun() throws IOException {
        Mirror mirror = folder("new", "local").mirror();
        MirrorProbe probe = new MirrorProbe(mirror, 0);
        try (FaultyProxy proxy = server.proxy()) {
            proxy.unreachable(true);

            assertThatThrownBy(() -> probe.run(proxy.settings()))
                    .hasMessageContainingAll(URL.toString(), "AWS_ENDPOINT_URL");
            assertThatThrownBy(() -> new RestoreRun(mirror, "", null, probe).run(proxy.settings(), null))
                    .hasMessageContaining("AWS_ENDPOINT_URL");
        }
    }

    @Test
    void aRollbackToTheStartAsksTheMirrorOnlyBriefly() throws IOException {
        MirroredFolder run = mirroredRun(2);
        run.catalog().quarantineAfter(1);
        try (FaultyProxy proxy = server.proxy()) {
            proxy.injectFault(request -> true, 100, FaultyProxy.Fault.SLOW_DOWN);
            MirrorResume resume =
                    new MirrorResume(run.mirror(), () -> proxy.settings().withAttempts(5));

            assertThat(resume.fetchNewer(0, 1, false, event -> {})).isFalse();
            assertThat(proxy.requests()).hasSize(2);
            assertThat(resume.fetchNewer(0, Long.MAX_VALUE, false, event -> {})).isFalse();
            assertThat(proxy.requests())
                    .as("a resume without any checkpoint uses all attempts")
                    .hasSize(2 + 5);
        }
    }

    @Test
    void aChildProcessDownloadsALostCheckpoint() throws IOException {
        MirroredFolder run = mirroredRun(1, 2);
        server.objects()
                .replaceAll((key, bytes) -> key.contains("step-00000002/buckets") ? new byte[bytes.length] : bytes);
        Disk.delete(run.mirror().checkpoints());
        List<RunNotice> events = new ArrayList<>();
        Set<ProcessHandle> before = ProcessHandle.current().children().collect(Collectors.toSet());
        MirrorResume resume = run.resume()
                .downloadingIn(ChildTasks.of(Map.of(ChildTask.Kind.JOB, new TaskSettings("mirror", 512, 1))));

        assertThat(resume.fetchNewer(0, Long.MAX_VALUE, false, events::add)).isTrue();

        assertThat(ProcessHandle.current().children()).anyMatch(child -> !before.contains(child));
        assertThat(events)
                .filteredOn(event -> event.type() == RunNotice.Type.RESTORED)
                .map(RunNotice::reason)
                .satisfiesExactly(
                        first -> assertThat(first).contains("skipped step 2"),
                        second -> assertThat(second).contains("step 1 was restored"));
        run.save("a", 2);
        try (MirrorWriter writer = run.writer(1, 0).informedBy(resume)) {
            writer.sync(step -> {});
        }
        assertThat(folder("copy", "local").restore(false).newestValidStep()).isEqualTo(2);
    }

    @ParameterizedTest
    @ValueSource(strings = {"unchecked", "audited"})
    void aMarkAfterTheRunsEndReachesItsOwnMirrorOnly(String state) throws IOException {
        MirroredFolder run = folder("run", "ada").train("a", 1, 2);
        Path runDir = run.mirror().dir();
        Files.writeString(
                runDir.resolve(RunFolder.RECIPE), "checkpoint: {mirror: '" + URL + "'}\n", StandardOpenOption.APPEND);
        Files.writeString(runDir.resolve(AuditFile.FILE), """
                {"unchecked": [], "unverified": [], "disputed": [], "superseded": [], "faulty": [],
                 "devices": {"work": [{"worker": "gpu-2/w3", "device": "gpu-2/w3", "from": 1, "to": 2,
                  "since_ms": 1, "until_ms": 2, "state": "%s", "found_by": ""}]}}
                """.formatted(state));
        run.sync(9, 0);
        List<Finding> findings =
                List.of(new Finding("gpu-2/w3", "gpu-2/w3", "other", Reason.plain("wrong"), true, 5, 0, 0));

        Path copy = folder("copy", "ada").restore(false).mirror().dir();
        AuditFile.review(copy, findings);
        Map<String, byte[]> before = Map.copyOf(server.objects());
        MirrorMarks.copy(copy, server::settings);
        MirrorMarks.copy(runDir, server::settings);
        assertThat(server.objects()).isEqualTo(before);

        AuditFile.review(runDir, findings);
        try (FolderLock active = FolderLock.acquireUnfenced(runDir)) {
            assertThatThrownBy(() -> MirrorMarks.copy(runDir, server::settings)).hasMessageContaining("in use");
        }
        MirrorMarks.copy(runDir, server::settings);
        Map<String, byte[]> marked = Map.copyOf(server.objects());
        MirrorMarks.copy(runDir, server::settings);
        assertThat(server.objects()).isEqualTo(marked);
        Path restored = folder("restored", "ada").restore(false).mirror().dir();
        assertThat(AuditFile.read(restored).trustAt(2).devices()).containsExactly("gpu-2/w3");

        run.train("a", 3).sync(9, 0);
        assertThat(invariants.steps()).containsExactly(1L, 2L, 3L);
    }
}
