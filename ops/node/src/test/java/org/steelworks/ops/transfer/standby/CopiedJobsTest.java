package org.steelworks.ops.transfer.standby;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.steelworks.checkpoint.catalog.NewerCopy;
import org.steelworks.core.io.Disk;
import org.steelworks.core.witness.Fact;
import org.steelworks.core.witness.FactFolder;

class CopiedJobsTest {
    private static final String JOB = "sft-0001";

    @TempDir
    Path dir;

    private Path jobs;
    private Path run;
    private CopiedJobs copies;

    @BeforeEach
    void createCopies() throws IOException {
        jobs = Files.createDirectory(dir.resolve("jobs"));
        run = jobs.resolve(JOB);
        copies = new CopiedJobs(jobs, "node-2", FactFolder.in(jobs));
    }

    private static Path write(Path file) throws IOException {
        Files.createDirectories(file.getParent());
        return Files.writeString(file, "content");
    }

    private void learnDeletion(Path folder, boolean files, String node, String... kept) throws IOException {
        Map<String, Object> deletion =
                Map.of("dir", folder.toString(), "files", files, "node", node, "kept", List.of(kept));
        Fact fact = Fact.of(JOB, Long.MAX_VALUE, Map.of("id", JOB, "deletion", deletion));
        copies.onFact(fact);
        copies.facts().write(fact);
    }

    @Test
    void shouldDeleteTheCopyOfAJobThatWasDeletedWithItsFiles() throws IOException {
        write(run.resolve("checkpoints/step-00000003/part-0"));
        Path other = write(jobs.resolve("sft-0002/ledger.jsonl"));
        assertThat(copies.isDeleted(JOB)).isFalse();

        learnDeletion(run, true, "node-1");

        assertThat(run).doesNotExist();
        assertThat(other).exists();
        assertThat(copies.isDeleted(JOB)).isTrue();
        assertThat(copies.isDeleted(JOB + "/1-sft")).isTrue();
        assertThat(copies.isDeleted("sft-0002")).isFalse();
    }

    @Test
    void shouldKeepTheUsersOwnFiles() throws IOException {
        Path data = write(run.resolve("own/data.jsonl"));
        Path shard = write(run.resolve("more/a.bin"));
        write(run.resolve("own/plot.svg"));
        write(run.resolve("ledger.jsonl"));

        learnDeletion(run, true, "node-1", "own/data.jsonl", "more");

        assertThat(List.of(data, shard)).allMatch(Files::exists);
        assertThat(Disk.list(run)).containsExactlyInAnyOrder(data.getParent(), shard.getParent());
        assertThat(Disk.list(data.getParent())).containsExactly(data);
    }

    @ParameterizedTest
    @CsvSource({
        "jobs/sft-0001, false, node-1",
        "jobs/sft-0001, true, node-2",
        "jobs/chosen, true, node-1",
        "elsewhere, true, node-1",
        "jobs, true, node-1"
    })
    void shouldLeaveEveryOtherFolder(String folder, boolean files, String node) throws IOException {
        Path ledger = write(dir.resolve(folder).resolve("ledger.jsonl"));

        learnDeletion(dir.resolve(folder), files, node);

        assertThat(ledger).exists();
    }

    @Test
    void shouldRemoveTheNoteOfANewerCopyWithItsJob() throws IOException {
        new NewerCopy(JOB, 40, "node-1").noteFor(run);
        assertThat(Disk.list(jobs)).hasSize(1);

        learnDeletion(run, false, "node-1");

        assertThat(Disk.list(jobs)).containsExactly(jobs.resolve(FactFolder.NAME));
    }
}
