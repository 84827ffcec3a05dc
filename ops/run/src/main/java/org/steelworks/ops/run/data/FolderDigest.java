package org.steelworks.ops.run.data;

import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.DigestInputStream;
import java.security.MessageDigest;
import java.util.List;
import org.steelworks.checkpoint.huggingface.MergedAdapterFile;
import org.steelworks.core.digest.Sha256;
import org.steelworks.core.hub.HubName;
import org.steelworks.core.io.Disk;
import org.steelworks.ops.remote.hub.RepositoryFiles;

/**
 * Hashes the names and contents of a model folder's weight and configuration files. The folder's path does not affect
 * the digest.
 */
final class FolderDigest {
    private FolderDigest() {}

    /** @param key the recipe key that names the model */
    static String of(String key, Path folder) throws IOException {
        MessageDigest sha256 = Sha256.digest();
        List<Path> files = Disk.list(folder, FolderDigest::isHashed);
        if (HubName.ofSnapshot(folder).isPresent() && files.stream().anyMatch(Files::isSymbolicLink)) {
            // another tool may add weights of another format to the snapshot at any time
            List<String> weights = RepositoryFiles.weights(folder);
            files = files.stream()
                    .filter(file -> isModel(file.getFileName().toString(), weights))
                    .toList();
        }
        if (files.isEmpty()) {
            throw new IOException(key + " " + folder + " holds no safetensors file and no config.json");
        }
        for (Path file : files) {
            sha256.update(file.getFileName().toString().getBytes(StandardCharsets.UTF_8));
            sha256.update((byte) 0);
            try (InputStream in = new DigestInputStream(Files.newInputStream(file), sha256)) {
                in.transferTo(OutputStream.nullOutputStream());
            }
        }
        return Sha256.hex(sha256);
    }

    private static boolean isModel(String name, List<String> weights) {
        return weights.contains(name)
                || name.equals(MergedAdapterFile.FILE)
                || name.equals(RepositoryFiles.CONFIG)
                || name.equals(RepositoryFiles.INDEX);
    }

    private static boolean isHashed(Path file) {
        String name = file.getFileName().toString();
        return name.endsWith(".safetensors")
                || name.equals(MergedAdapterFile.FILE)
                || name.equals("config.json")
                || name.endsWith(".safetensors.index.json");
    }
}
