package org.steelworks.core.witness;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class FactFolderTest {
    @TempDir
    Path dir;

    @Test
    void shouldKeepTheNewerFactOfTwoWritersOnSharedStorage() throws IOException {
        FactFolder stale = FactFolder.in(dir);
        stale.write(new Fact("sft-0001", 1, "queued"));
        FactFolder.in(dir).write(new Fact("sft-0001", 9, "succeeded"));
        stale.write(new Fact("sft-0001", 2, "running"));

        assertThat(FactFolder.in(dir).read("sft-0001")).contains(new Fact("sft-0001", 9, "succeeded"));
        assertThat(dir.resolve(FactFolder.NAME).toFile().list()).containsExactly("sft-0001@9");
    }

    @Test
    void shouldSetADamagedFactAside() throws IOException {
        FactFolder facts = FactFolder.in(dir);
        facts.write(new Fact("sft-0001", 3, "succeeded"));
        Path file = dir.resolve(FactFolder.NAME).resolve("sft-0001@3");
        Files.writeString(file, Files.readString(file).replace("succeeded", "failed"));

        assertThat(facts.read("sft-0001")).isEmpty();
        assertThat(facts.versions()).isEmpty();
        assertThat(file.resolveSibling("sft-0001.damaged")).exists();
    }

    @Test
    void shouldRefuseAKeyThatIsAPath() {
        assertThatThrownBy(() -> FactFolder.in(dir).write(new Fact("../tokens", 1, "")))
                .hasMessageContaining("is not the key of a fact");
    }
}
