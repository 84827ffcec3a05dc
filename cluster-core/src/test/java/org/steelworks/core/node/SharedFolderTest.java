package org.steelworks.core.node;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class SharedFolderTest {
    @TempDir
    Path dir;

    @Test
    void shouldDistinguishSharedFromSeparateStorage() {
        String first = SharedFolder.readOrCreateMarker(dir.resolve("shared"), 1);

        assertThat(SharedFolder.readOrCreateMarker(dir.resolve("shared"), 2)).isEqualTo(first);
        assertThat(SharedFolder.readOrCreateMarker(dir.resolve("other"), 3)).isNotEqualTo(first);
    }

    @Test
    void shouldReportAnUnusableFolder() throws IOException {
        Path file = Files.writeString(dir.resolve("file"), "");

        assertThatThrownBy(() -> SharedFolder.readOrCreateMarker(file, 1))
                .hasMessageStartingWith("steel.jobs.dir " + file)
                .hasMessageContaining("is its storage mounted on this machine");
    }
}
