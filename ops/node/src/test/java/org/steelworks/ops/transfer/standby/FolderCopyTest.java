package org.steelworks.ops.transfer.standby;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.FileTime;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.steelworks.checkpoint.huggingface.MergedAdapterFile;
import org.steelworks.ops.run.files.Replication;
import org.steelworks.ops.run.folder.FolderLock;
import org.steelworks.ops.transfer.standby.StandbyProtocol.Change;
import org.steelworks.ops.transfer.standby.StandbyProtocol.Copied;

class FolderCopyTest {
    private static final String RUN = "pretrain-0001";

    @TempDir
    private Path folder;

    private final AtomicLong nowNs = new AtomicLong();
    private Path remoteDir;
    private Path ours;
    private StandbyTracker tracker;
    private JobsFolder source;
    private FolderCopy copy;

    @BeforeEach
    void setUp() throws IOException {
        remoteDir = Files.createDirectories(folder.resolve("theirs")).toRealPath();
        ours = Files.createDirectories(folder.resolve("ours")).toRealPath();
        tracker = new StandbyTracker(remoteDir, nowNs::get);
        source = new JobsFolder(remoteDir, tracker, nowNs::get);
        copy = new FolderCopy(ours, source);
    }

    private Path write(String name, byte[] bytes) throws IOException {
        Path file = remoteDir.resolve(RUN).resolve(name);
        Files.createDirectories(file.getParent());
        return Files.write(file, bytes);
    }

    private static byte[] bytes(int length, long seed) {
        byte[] bytes = new byte[length];
        new SplittableRandom(seed).nextBytes(bytes);
        return bytes;
    }

    /** Returns the contents of a run's files by relative path, excluding the lock file. */
    private static Map<String, String> files(Path jobs) throws IOException {
        Map<String, String> contents = new TreeMap<>();
        Path run = jobs.resolve(RUN);
        try (Stream<Path> all = Files.walk(run)) {
            for (Path file : all.filter(Files::isRegularFile).toList()) {
                if (!file.endsWith(FolderLock.FILE)) {
                    contents.put(run.relativize(file).toString(), Files.readString(file, ISO_8859_1));
                }
            }
        }
        return contents;
    }

    private void copyAll() throws IOException {
        copy.copyTopLevelFiles(RUN);
        copy.copySubfolders(RUN);
    }

    @Test
    void shouldRewriteOnlyTheTailOfALongLog() throws IOException {
        byte[] commonPrefix = bytes(JobsFolder.MAX_READ_BYTES, 1);
        Path localFile = Files.createDirectories(ours.resolve(RUN)).resolve("metrics.jsonl");
        Path hardLink = Files.createLink(folder.resolve("link"), Files.write(localFile, commonPrefix));
        int round = 0;
        for (int tailLength : new int[] {0, 900, 900, 300, 0, 500, 2 * JobsFolder.MAX_READ_BYTES}) {
            Path file = Files.write(
                    write("metrics.jsonl", commonPrefix), bytes(tailLength, ++round), StandardOpenOption.APPEND);
            Files.setLastModifiedTime(file, FileTime.fromMillis(round));
            copy.copyTopLevelFiles(RUN);

            assertThat(Files.mismatch(localFile, file)).isEqualTo(-1);
            assertThat(Files.isSameFile(localFile, hardLink)).isTrue();
        }
        Path other = write("metrics.jsonl", bytes(3 * JobsFolder.MAX_READ_BYTES, 99));
        copy.copyTopLevelFiles(RUN);
        assertThat(Files.mismatch(localFile, other)).isEqualTo(-1);
    }

    @Test
    void shouldMatchTheSourceAfterRandomChanges() throws IOException {
        SplittableRandom random = new SplittableRandom(Long.getLong("steel.seed", 23));
        for (int round = 0; round < 60; round++) {
            String name = "file-" + random.nextInt(4) + (random.nextBoolean() ? ".jsonl" : "/part.bin");
            Path file = remoteDir.resolve(RUN).resolve(name);
            int length = random.nextInt(4) == 0 ? random.nextInt(2 * JobsFolder.MAX_READ_BYTES) : random.nextInt(200);
            if (Files.exists(file) && random.nextBoolean()) {
                Files.write(file, bytes(length, round), StandardOpenOption.APPEND);
            } else {
                write(name, bytes(length, round));
            }
            // simulate a file system with exact timestamps
            Files.setLastModifiedTime(file, FileTime.fromMillis(1_000_000 + round));
            if (random.nextInt(3) > 0) {
                copyAll();
                assertThat(files(ours)).as("round %s", round).isEqualTo(files(remoteDir));
            }
        }
    }

    @Test
    void shouldCopyEachTeacherOfARun() throws IOException {
        for (int step : new int[] {1, 11}) {
            write("teachers/from-step-" + step + "/teacher.json", bytes(20, step));
            write("teachers/from-step-" + step + "/start/model.safetensors", bytes(500, step));
        }

        copyAll();

        assertThat(files(ours)).hasSize(4).isEqualTo(files(remoteDir));
    }

    @Test
    void shouldOverwriteADivergedLocalCopy() throws IOException {
        write("metrics.jsonl", "{\"step\":1}\n{\"step\":2,\"seconds\":0.5}\n{\"step\":3}\n".getBytes(UTF_8));
        Files.createDirectories(ours.resolve(RUN));
        Files.writeString(ours.resolve(RUN).resolve("metrics.jsonl"), "{\"step\":1}\n{\"step\":2,\"seconds\":0.7}\n");

        copy.copyTopLevelFiles(RUN);

        assertThat(files(ours)).isEqualTo(files(remoteDir));
    }

    @Test
    void shouldCopyCompleteCheckpointsAndReplicateDeletions() throws IOException {
        write("checkpoints/step-00000010/manifest.json", bytes(50, 1));
        write("checkpoints/step-00000010/part-0.safetensors", bytes(JobsFolder.MAX_READ_BYTES + 9, 2));
        write("checkpoints/step-00000020.tmp/part-0.safetensors", bytes(9, 3));
        write("plots/loss.svg.next", bytes(9, 4));
        copyAll();
        assertThat(files(ours).keySet())
                .containsExactly(
                        "checkpoints/step-00000010/manifest.json", "checkpoints/step-00000010/part-0.safetensors");

        write("checkpoints/step-00000020/manifest.json", bytes(50, 4));
        Files.move(remoteDir.resolve(RUN).resolve("checkpoints/step-00000010"), folder.resolve("gone"));
        copyAll();
        assertThat(files(ours).keySet()).containsExactly("checkpoints/step-00000020/manifest.json");

        // the step was computed again from other data
        write("checkpoints/step-00000020/manifest.json", bytes(51, 5));
        copyAll();
        assertThat(files(ours).get("checkpoints/step-00000020/manifest.json")).hasSize(51);

        // the source has no checkpoint left, so the copy must be kept for a resume
        Files.move(remoteDir.resolve(RUN).resolve("checkpoints/step-00000020"), folder.resolve("gone-too"));
        copyAll();
        assertThat(files(ours)).hasSize(1);
    }

    @Test
    void shouldCopyTheLedgerBeforeACheckpoint() throws IOException {
        write("ledger.jsonl", bytes(50, 1));
        write("checkpoints/step-00000010/manifest.json", bytes(50, 2));

        copy.copySubfolders(RUN);

        assertThat(files(ours)).isEqualTo(files(remoteDir)).hasSize(2);
    }

    @Test
    void shouldSyncOnlyFromTheNewerCopyToTheOlder() throws IOException {
        Path ledger = write("ledger.jsonl", bytes(50, 1));
        Files.setLastModifiedTime(ledger, FileTime.fromMillis(1_000));
        write("checkpoints/step-00000010/manifest.json", bytes(50, 2));
        Path suspectCheckpoint =
                write("checkpoints/step-00000020/manifest.json", bytes(50, 3)).getParent();
        copyAll();
        // this node is offline while the run continues
        Files.write(ledger, bytes(50, 4), StandardOpenOption.APPEND);
        Files.move(suspectCheckpoint, suspectCheckpoint.resolveSibling("step-00000020.doubtful"));
        write("checkpoints/step-00000090/manifest.json", bytes(50, 5));
        Map<String, String> newest = files(remoteDir);

        FolderCopy reverseCopy = new FolderCopy(remoteDir, new JobsFolder(ours, tracker, nowNs::get));
        assertThatThrownBy(() -> reverseCopy.copySubfolders(RUN)).hasMessageContaining("has later steps");
        assertThat(reverseCopy.isBehind(RUN)).isFalse();
        assertThat(copy.isBehind(RUN)).isTrue();
        copy.catchUp(RUN);
        assertThat(copy.isBehind(RUN)).isFalse();
        assertThat(files(ours)).isEqualTo(newest).isEqualTo(files(remoteDir));
    }

    @Test
    void shouldCopyANewerLedgerEvenIfItIsShorter() throws IOException {
        Files.setLastModifiedTime(write("ledger.jsonl", bytes(90, 1)), FileTime.fromMillis(1_000));
        copyAll();
        write("ledger.jsonl", bytes(50, 2));

        copyAll();
        assertThat(files(ours)).isEqualTo(files(remoteDir));
    }

    @Test
    void shouldNotModifyALockedFolder() throws IOException {
        write("ledger.jsonl", bytes(50, 1));
        Files.createDirectories(ours.resolve(RUN));
        try (FolderLock lock = FolderLock.acquireUnfenced(ours.resolve(RUN))) {
            assertThatThrownBy(() -> copy.copyTopLevelFiles(RUN))
                    .isInstanceOf(IOException.class)
                    .hasMessageContaining("another copy")
                    .hasMessageNotContaining("stop it");
            assertThat(files(ours)).isEmpty();
        }
    }

    @Test
    void shouldListRunsAndStagesButNotPrepareJobs() throws IOException {
        for (String run : new String[] {"pretrain-0001", "prepare-0002", "pipeline-0003/1-sft", "pipeline-0003"}) {
            Files.createDirectories(remoteDir.resolve(run));
            Files.createFile(remoteDir.resolve(run).resolve(FolderLock.FILE));
        }
        Files.createFile(remoteDir.resolve("pipeline-0003/1-sft/ledger.jsonl"));

        assertThat(source.runs("")).containsExactly("pipeline-0003", "pipeline-0003/1-sft", "pretrain-0001");
        assertThat(source.runs("pipeline-0003/1-sft")).containsExactly("pretrain-0001");
        assertThat(source.files("pipeline-0003", true, ""))
                .as("a stage's files are listed under the stage, not the pipeline")
                .isEmpty();
        assertThat(source.activeRuns()).isEmpty();
        try (FolderLock lock = FolderLock.acquireUnfenced(remoteDir.resolve(RUN))) {
            assertThat(source.activeRuns()).containsExactly(new Change(RUN, 0));
        }
        assertThat(source.activeRuns())
                .as("a run stays active after it ends so that its last lines are copied")
                .hasSize(1);
        nowNs.addAndGet(600_000_000_000L);
        assertThat(source.activeRuns()).isEmpty();
    }

    @Test
    void shouldWaitOnlyForInSyncStandbys() {
        Replication run = tracker.of(remoteDir.resolve(RUN));
        long first = run.markChanged();
        assertThat(run.isReplicated(first, true)).as("there is no standby").isTrue();

        tracker.onAck(new Copied("node-2", RUN, first, false));
        long second = run.markChanged();
        assertThat(run.isReplicated(first, true)).isTrue();
        assertThat(run.isReplicated(second, false)).isFalse();
        tracker.onAck(new Copied("node-2", RUN, second, false));
        tracker.onAck(new Copied("node-2", RUN, first, true));
        assertThat(run.isReplicated(second, false)).isTrue();
        assertThat(run.isReplicated(second, true))
                .as("the standby is still copying checkpoints")
                .isFalse();

        tracker.onAck(new Copied("node-2", RUN, -1, true));
        assertThat(run.isReplicated(second, true))
                .as("a standby that cannot copy checkpoints is not awaited")
                .isTrue();
        tracker.onAck(new Copied("node-2", RUN, first, false));
        nowNs.addAndGet(StandbyTracker.ACK_TIMEOUT_NS + 1);
        assertThat(run.isReplicated(second, false))
                .as("a standby that timed out is not awaited")
                .isTrue();
        assertThat(tracker.of(folder.resolve("elsewhere")).isReplicated(9, true))
                .isTrue();
    }

    @Test
    void shouldCopyAndResumeFilesOfManyPieces() throws IOException {
        int piece = JobsFolder.MAX_READ_BYTES;
        byte[] weights = bytes(5 * piece + 1001, 1);
        write("start/" + MergedAdapterFile.FILE, bytes(3 * piece + 1001, 2));
        write("start/model.safetensors", bytes(3 * piece, 3));
        write("checkpoints/step-00000010/part-0.safetensors", weights);
        Path interrupted =
                Files.createDirectories(ours.resolve(RUN + "/checkpoints/step-00000010" + FolderCopy.TEMP_SUFFIX));
        Path kept = Files.createLink(
                folder.resolve("link"),
                Files.write(interrupted.resolve("part-0.safetensors"), Arrays.copyOf(weights, 2 * piece + 77)));

        copyAll();

        assertThat(files(ours).equals(files(remoteDir))).isTrue();
        assertThat(Files.size(kept)).as("the interrupted copy was continued").isEqualTo(weights.length);
    }

    @ParameterizedTest
    @CsvSource({
        // the distance of a rewritten byte from the end of the copy, the number of such bytes, and the repair
        "1, 1, true",
        "65536, 1, true",
        "262144, 262144, true",
        "262145, 262145, false"
    })
    void shouldRepairALogInPlaceOnlyIfNoMoreThanItsTailDiffers(int distance, int changed, boolean inPlace)
            throws IOException {
        int length = 3 * JobsFolder.MAX_READ_BYTES + 1001;
        byte[] log = bytes(length + 500, 1);
        Path local = Files.createDirectories(ours.resolve(RUN)).resolve("metrics.jsonl");
        Path link = Files.createLink(folder.resolve("link"), Files.write(local, Arrays.copyOf(log, length)));
        for (int i = 0; i < changed; i++) {
            log[length - distance + i] ^= 1;
        }
        Path rewritten = write("metrics.jsonl", log);

        copy.copyTopLevelFiles(RUN);

        assertThat(Files.mismatch(local, rewritten)).isEqualTo(-1);
        assertThat(Files.isSameFile(local, link)).isEqualTo(inPlace);
    }

    @Test
    void shouldCopyEveryPageOfFilesAndListEveryPageOfRuns() throws IOException {
        List<String> runs = new ArrayList<>(List.of(RUN));
        for (int i = 0; i < 3 * JobsFolder.PAGE_SIZE + 5; i++) {
            write("checkpoints/step-00000010/part-" + i, new byte[0]);
            runs.add(Files.createDirectory(remoteDir.resolve("sft-" + (10_000 + i)))
                    .getFileName()
                    .toString());
        }

        copy.copySubfolders(RUN);

        assertThat(files(ours).keySet()).isEqualTo(files(remoteDir).keySet());
        assertThat(source.allRuns()).isEqualTo(runs);
    }
}
