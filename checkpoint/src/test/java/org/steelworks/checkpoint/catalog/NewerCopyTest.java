package org.steelworks.checkpoint.catalog;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class NewerCopyTest {
    @TempDir
    Path jobs;

    private void save(Path run, String checkpoint) throws IOException {
        Files.writeString(
                Files.createDirectories(run.resolve("checkpoints").resolve(checkpoint))
                        .resolve("manifest.json"),
                "{}");
    }

    @Test
    void shouldRefuseAnOlderFolderUntilTheCheckpointArrives() throws IOException {
        Path run = jobs.resolve("sft-0001");
        new NewerCopy("sft-0001", 40, "node-2").noteFor(run);
        assertThatThrownBy(() -> NewerCopy.requireCurrent(run)).hasMessageContaining("has no checkpoint");

        save(run, "step-00000003");
        assertThatThrownBy(() -> NewerCopy.requireCurrent(run))
                .hasMessageContainingAll("saved step 40 on the control node node-2", "ends at step 3");

        save(run, "step-00000040");
        NewerCopy.requireCurrent(run);
        new NewerCopy("sft-0001", 40, "node-2").noteFor(run);
        assertThat(jobs.toFile().list()).containsExactly("sft-0001");
    }
}
