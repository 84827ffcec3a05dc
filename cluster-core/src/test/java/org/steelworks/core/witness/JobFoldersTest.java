package org.steelworks.core.witness;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class JobFoldersTest {
    @TempDir
    Path dir;

    private void note(String cluster, String key) {
        JobFolders.note(dir, cluster, new Fact(key, 1, ""));
    }

    @Test
    void shouldKeepTheHighestNumberOfEachClustersFolders() throws IOException {
        List<String> folders = List.of("dpo-0012", "sft-0003", "sft-0009", "sft-20250131");
        for (String name : folders) {
            Files.createDirectory(dir.resolve(name));
        }
        Files.createFile(dir.resolve("sft-0040"));

        List.of("sft-0009", "sft-0003", "sft-0040", "sft-0050", Fact.MARK).forEach(key -> note("ours", key));
        note("theirs", "dpo-0012");
        note("third", "sft-0003");
        note("", "sft-20250131");

        assertThat(JobFolders.read(dir, "ours")).isEqualTo(new JobFolders(folders, 9, 12));
        assertThat(JobFolders.read(dir, "theirs")).isEqualTo(new JobFolders(folders, 12, 9));
    }

    @Test
    void shouldReplaceADamagedNoteAndCreateNoFolder() throws IOException {
        Files.write(dir.resolve(".last-job.ours"), new byte[] {-1, 0, '7'});
        Files.createDirectory(dir.resolve("sft-0003"));
        assertThat(JobFolders.read(dir, "ours").lastOwn()).isZero();

        note("ours", "sft-0003");
        JobFolders.note(dir.resolve("unmounted"), "ours", new Fact("sft-0004", 1, ""));

        assertThat(JobFolders.read(dir, "ours")).isEqualTo(new JobFolders(List.of("sft-0003"), 3, 0));
        assertThat(JobFolders.read(dir.resolve("unmounted"), "ours")).isEqualTo(JobFolders.NONE);
    }
}
