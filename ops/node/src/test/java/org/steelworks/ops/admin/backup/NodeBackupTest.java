package org.steelworks.ops.admin.backup;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.io.RandomAccessFile;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Random;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.steelworks.core.io.Disk;
import org.steelworks.core.witness.Fact;
import org.steelworks.core.witness.FactFolder;
import org.steelworks.core.witness.JournalMark;
import org.steelworks.ops.admin.support.JobsLocation;

class NodeBackupTest {
    @TempDir
    Path dir;

    private Path node;
    private Path run;
    private Path file;

    @BeforeEach
    void createNode() throws IOException {
        node = Files.createDirectory(dir.resolve("node"));
        run = node.resolve("jobs/sft-0001");
        file = dir.resolve("node.zip");
        FactFolder.in(node).write(Fact.of(Fact.MARK, 1, JournalMark.EMPTY));
        save(10);
    }

    private void save(int step) throws IOException {
        Path checkpoint = Files.createDirectories(run.resolve("checkpoints/step-000000" + step));
        Files.writeString(checkpoint.resolve("manifest.json"), "manifest " + step);
        Files.writeString(checkpoint.resolve("part-0"), "part " + step);
        Files.writeString(run.resolve("ledger.jsonl"), "up to " + step);
    }

    @Test
    void shouldKeepAWholeCheckpointThatTheRunDeletesMeanwhile() throws IOException {
        long facts = Files.size(node.resolve(".witness/_mark@1"));
        NodeBackup.write(node, file, true, (done, total) -> {
            try {
                if (done > facts) {
                    save(20);
                    Disk.delete(run.resolve("checkpoints/step-00000010"));
                }
            } catch (IOException e) {
                throw new UncheckedIOException(e);
            }
        });
        Disk.delete(node);

        NodeRestore.run(file, null, null, (done, total) -> {});

        assertThat(run.resolve("checkpoints/step-00000010/manifest.json")).hasContent("manifest 10");
        assertThat(run.resolve("checkpoints/step-00000010/part-0")).hasContent("part 10");
        assertThat(run.resolve("ledger.jsonl")).hasContent("up to 20");
        assertThat(FactFolder.in(node).read(Fact.RESTORED)).isPresent();
    }

    @Test
    void shouldHaveTheRepliesOfEveryStepInTheLedger() throws IOException {
        Path replies = run.resolve("replies/steps-1-100.jsonl");
        AtomicInteger step = new AtomicInteger(10);
        long facts = Files.size(node.resolve(".witness/_mark@1"));

        // The run records its first replies after its folder was listed.
        NodeBackup.write(node, file, true, (done, total) -> {
            try {
                if (done > facts) {
                    Files.createDirectories(replies.getParent());
                    Files.writeString(replies, "up to " + step.incrementAndGet());
                    Files.writeString(run.resolve("ledger.jsonl"), "up to " + step.get());
                }
            } catch (IOException e) {
                throw new UncheckedIOException(e);
            }
        });
        Disk.delete(node);
        NodeRestore.run(file, null, null, (done, total) -> {});

        assertThat(Files.readString(replies)).isGreaterThanOrEqualTo(Files.readString(run.resolve("ledger.jsonl")));
    }

    /** Returns the restored ledger, after the run has changed it during the copy of its first chunk. */
    private byte[] backUpWhile(byte[] ledger, Change change) throws IOException {
        Files.write(run.resolve("ledger.jsonl"), ledger);
        AtomicBoolean changed = new AtomicBoolean();
        NodeBackup.write(node, file, true, (done, total) -> {
            if (done > 1 << 20 && !changed.getAndSet(true)) {
                try (RandomAccessFile open =
                        new RandomAccessFile(run.resolve("ledger.jsonl").toFile(), "rw")) {
                    change.apply(open);
                } catch (IOException e) {
                    throw new UncheckedIOException(e);
                }
            }
        });
        assertThat(changed).isTrue();
        Disk.delete(node);
        NodeRestore.run(file, null, null, (done, total) -> {});
        return Files.readAllBytes(run.resolve("ledger.jsonl"));
    }

    private interface Change {
        void apply(RandomAccessFile ledger) throws IOException;
    }

    @Test
    void shouldRestoreAFileThatChangesWhileItIsCopied() throws IOException {
        byte[] ledger = new byte[(3 << 20) + 99];
        new Random(1).nextBytes(ledger);
        int cut = (2 << 20) + 5;

        assertThat(backUpWhile(ledger, open -> open.setLength(4 << 20))).isEqualTo(ledger);
        assertThat(backUpWhile(ledger, open -> open.setLength(cut))).isEqualTo(Arrays.copyOf(ledger, cut));
        assertThat(backUpWhile(ledger, open -> open.setLength(5))).isEqualTo(Arrays.copyOf(ledger, 1 << 20));
    }

    @Test
    void shouldFailIfTheCopyDiffersFromAnUnchangedFile() throws IOException {
        Path weights = Files.write(run.resolve("weights"), new byte[(3 << 20) + 99]);

        // The second chunk is wrong only while it is copied.
        assertThatThrownBy(() -> NodeBackup.write(node, file, true, (done, total) -> {
                    try (RandomAccessFile open = new RandomAccessFile(weights.toFile(), "rw")) {
                        open.seek((1 << 20) + 1);
                        open.write(done >> 20 == 1 ? 1 : 0);
                    } catch (IOException e) {
                        throw new UncheckedIOException(e);
                    }
                }))
                .hasMessageContaining("weights: its copy differs");
        assertThat(file).doesNotExist();
    }

    @Test
    void shouldReportProgressUpToTheSizeOfLinkedFiles() throws IOException {
        Files.write(run.resolve("weights"), new byte[(3 << 20) + 99]);
        Files.createSymbolicLink(node.resolve("jobs"), Files.move(node.resolve("jobs"), dir.resolve("large")));
        long size =
                Files.size(node.resolve(".witness/_mark@1")) + (3 << 20) + 99 + "manifest 10part 10up to 10".length();
        List<List<Long>> reports = new ArrayList<>();

        NodeBackup.write(node, file, true, (done, total) -> reports.add(List.of(done, total)));
        assertThat(reports).last().isEqualTo(List.of(size, size));
        reports.clear();
        NodeRestore.run(file, dir.resolve("copy"), null, (done, total) -> reports.add(List.of(done, total)));
        assertThat(reports).last().isEqualTo(List.of(size, size));
    }

    private Path backUpWithJobsOutside() throws IOException {
        Path jobs = Files.move(node.resolve("jobs"), dir.resolve("shared"));
        JobsLocation.note(node, jobs);
        run = jobs.resolve("sft-0001");
        Files.writeString(Files.createDirectory(jobs.resolve("sft-0002")).resolve("ledger.jsonl"), "up to 3");
        NodeBackup.write(node, file, true, (done, total) -> {});
        Disk.delete(node);
        return jobs;
    }

    @Test
    void shouldRestoreAFolderOfJobsOutsideTheNode() throws IOException {
        Path jobs = backUpWithJobsOutside();
        Disk.delete(jobs);

        NodeRestore.run(file, null, null, (done, total) -> {});

        assertThat(run.resolve("checkpoints/step-00000010/part-0")).hasContent("part 10");
        assertThat(jobs.toFile().list()).containsExactlyInAnyOrder("sft-0001", "sft-0002");
        assertThat(node.toFile().list()).containsExactly(FactFolder.NAME);
        assertThat(JobsLocation.of(node)).isEqualTo(jobs);
    }

    @Test
    void shouldRestoreOnlyTheJobsThatAFolderOutsideTheNodeLacks() throws IOException {
        Path jobs = backUpWithJobsOutside();
        save(20);
        Disk.delete(run.resolve("checkpoints/step-00000010"));
        Disk.delete(jobs.resolve("sft-0002"));

        NodeRestore.run(file, null, null, (done, total) -> {});

        assertThat(run.resolve("ledger.jsonl")).hasContent("up to 20");
        assertThat(run.resolve("checkpoints").toFile().list()).containsExactly("step-00000020");
        assertThat(jobs.resolve("sft-0002/ledger.jsonl")).hasContent("up to 3");
    }

    @Test
    void shouldLeaveNoFileIfItIsInterrupted() {
        assertThatThrownBy(() -> NodeBackup.write(node, file, true, (done, total) -> {
                    assertThat(file).doesNotExist();
                    throw new IllegalStateException("interrupted");
                }))
                .hasMessage("interrupted");

        assertThat(dir.toFile().list()).containsExactly("node");
    }
}
