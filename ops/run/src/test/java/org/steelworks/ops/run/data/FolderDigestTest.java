package org.steelworks.ops.run.data;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.MessageDigest;
import java.util.HexFormat;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.steelworks.checkpoint.huggingface.MergedAdapterFile;
import org.steelworks.core.hub.HubName;
import org.steelworks.core.hub.HubPart;
import org.steelworks.ops.remote.hub.Hub;
import org.steelworks.ops.remote.hub.HubProgress;
import org.steelworks.ops.remote.hub.LocalHub;
import org.steelworks.ops.testkit.RandomFiles;

class FolderDigestTest {
    @Test
    void hubSnapshotDigestMatchesALocalCopyAndIgnoresExtraFiles(@TempDir Path folder) throws IOException {
        Path local = folder.resolve("model");
        try (LocalHub server = new LocalHub()) {
            RandomFiles.write(local.resolve(MergedAdapterFile.FILE), 100);
            server.push("main", LocalHub.FIRST_COMMIT, LocalHub.tinyModel(local));
            Path snapshot = new Hub(server.settings(folder), HubProgress.NONE)
                    .fetch(new HubName(LocalHub.REPO_ID, ""), HubPart.MODEL);
            assertThat(FolderDigest.of("model.init", snapshot)).isEqualTo(FolderDigest.of("model.init", local));
            Files.createSymbolicLink(snapshot.resolve("consolidated.safetensors"), local.resolve("vocab.json"));
            assertThat(FolderDigest.of("model.init", snapshot)).isEqualTo(FolderDigest.of("model.init", local));
        }
    }

    @Test
    void coversEveryByteOfTheWeightsAndOfMergedAdapters(@TempDir Path folder) throws Exception {
        MessageDigest expected = MessageDigest.getInstance("SHA-256");
        int length = 100_000;
        for (String name : List.of("config.json", "model.safetensors", MergedAdapterFile.FILE)) {
            expected.update((name + "\0").getBytes(StandardCharsets.UTF_8));
            expected.update(Files.readAllBytes(RandomFiles.write(folder.resolve(name), length++)));
        }

        assertThat(FolderDigest.of("model.init", folder))
                .isEqualTo(HexFormat.of().formatHex(expected.digest()));
    }
}
