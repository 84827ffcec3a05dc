package org.steelworks.ops.admin.join;

import static java.nio.file.StandardCopyOption.REPLACE_EXISTING;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.steelworks.core.database.Database;

class RegistryCacheTest {
    @TempDir
    Path dir;

    private RegistryCache open() {
        String url = "jdbc:h2:file:" + dir.resolve("journal") + ";DATABASE_TO_UPPER=false";
        return new RegistryCache(new RegistryDatabase(new Database(Database.Kind.H2, url, "", "", 1, dir)));
    }

    @Test
    void shouldRevokeAMachineAgainIfTheDatabaseGoesBack() throws IOException {
        open().change(registry -> registry.name("gpu-1"));
        Path dump = Files.copy(dir.resolve("journal.mv.db"), dir.resolve("dump"));
        Instant revoked = Instant.ofEpochSecond(1000);
        open().change(registry -> registry.revoke("gpu-1", revoked));
        Files.copy(dump, dir.resolve("journal.mv.db"), REPLACE_EXISTING);

        RegistryCache restarted = open();

        assertThat(restarted.change(registry -> registry).revoked().times()).containsEntry("gpu-1", revoked);
        assertThat(restarted.takeRestoredRevocations()).containsExactly("machine gpu-1");
    }
}
