package org.steelworks.ops.run.data;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.steelworks.core.hub.HubName;
import org.steelworks.core.hub.HubPart;
import org.steelworks.ops.remote.hub.Hub;
import org.steelworks.ops.remote.hub.HubProgress;
import org.steelworks.ops.remote.hub.LocalHub;

class FolderDigestTest {
    @Test
    void hubSnapshotDigestMatchesALocalCopyAndIgnoresExtraFiles(@TempDir Path folder) throws IOException {
        Path local = folder.resolve("model");
        try (LocalHub server = new LocalHub()) {
            server.push("main", LocalHub.FIRST_COMMIT, LocalHub.tinyModel(local));
            Path snapshot = new Hub(server.settings(folder), HubProgress.NONE)
                    .fetch(new HubName(LocalHub.REPO_ID, ""), HubPart.MODEL);
            assertThat(FolderDigest.of("model.init", snapshot)).isEqualTo(FolderDigest.of("model.init", local));
            Files.createSymbolicLink(snapshot.resolve("consolidated.safetensors"), local.resolve("vocab.json"));
            assertThat(FolderDigest.of("model.init", snapshot)).isEqualTo(FolderDigest.of("model.init", local));
        }
    }
}
