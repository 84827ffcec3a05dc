package org.steelworks.ops.admin.backup;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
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
        NodeBackup.write(node, file, (done, total) -> {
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

        NodeBackup.restore(file, (done, total) -> {});

        assertThat(run.resolve("checkpoints/step-00000010/manifest.json")).hasContent("manifest 10");
        assertThat(run.resolve("checkpoints/step-00000010/part-0")).hasContent("part 10");
        assertThat(run.resolve("ledger.jsonl")).hasContent("up to 20");
        assertThat(FactFolder.in(node).read(Fact.RESTORED)).isPresent();
    }

    private Path backUpWithJobsOutside() throws IOException {
        Path jobs = Files.move(node.resolve("jobs"), dir.resolve("shared"));
        JobsLocation.note(node, jobs);
        run = jobs.resolve("sft-0001");
        Files.writeString(Files.createDirectory(jobs.resolve("sft-0002")).resolve("ledger.jsonl"), "up to 3");
        NodeBackup.write(node, file, (done, total) -> {});
        Disk.delete(node);
        return jobs;
    }

    @Test
    void shouldRestoreAFolderOfJobsOutsideTheNode() throws IOException {
        Path jobs = backUpWithJobsOutside();
        Disk.delete(jobs);

        NodeBackup.restore(file, (done, total) -> {});

        assertThat(run.resolve("checkpoints/step-00000010/part-0")).hasContent("part 10");
        assertThat(jobs.toFile().list()).containsExactlyInAnyOrder("sft-0001", "sft-0002");
        assertThat(node.toFile().list()).containsExactly(FactFolder.NAME);
        assertThat(JobsLocation.of(node)).contains(jobs);
    }

    @Test
    void shouldRestoreOnlyTheJobsThatAFolderOutsideTheNodeLacks() throws IOException {
        Path jobs = backUpWithJobsOutside();
        save(20);
        Disk.delete(run.resolve("checkpoints/step-00000010"));
        Disk.delete(jobs.resolve("sft-0002"));

        NodeBackup.restore(file, (done, total) -> {});

        assertThat(run.resolve("ledger.jsonl")).hasContent("up to 20");
        assertThat(run.resolve("checkpoints").toFile().list()).containsExactly("step-00000020");
        assertThat(jobs.resolve("sft-0002/ledger.jsonl")).hasContent("up to 3");
    }

    @Test
    void shouldLeaveNoFileIfItIsInterrupted() {
        assertThatThrownBy(() -> NodeBackup.write(node, file, (done, total) -> {
                    assertThat(file).doesNotExist();
                    throw new IllegalStateException("interrupted");
                }))
                .hasMessage("interrupted");

        assertThat(dir.toFile().list()).containsExactly("node");
    }
}
