package org.steelworks.ops.transfer.upload;

import java.io.IOException;
import java.io.InputStream;
import java.nio.file.FileSystemException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.time.Instant;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.steelworks.checkpoint.store.DirectoryStore;
import org.steelworks.core.io.Disk;
import org.steelworks.ops.run.identity.UploadId;
import org.steelworks.ops.transfer.upload.UploadManifest.Entry;

/**
 * The folder with one token's uploads. The caller holds the space's lock while it changes anything.
 *
 * <pre>
 * ID.json                  the manifest; its modification time is the upload's last use
 * ID.part/SHA-BYTES.part   a partially received file
 * ID.part/SHA-BYTES        a complete file whose hash was verified
 * ID/                      the complete upload; it appears and disappears by one rename
 * </pre>
 */
record UploadSpace(Path dir) {
    private static final String MANIFEST = ".json";
    private static final String PART = ".part";
    private static final String TREE = "tree";

    List<String> ids() throws IOException {
        return new DirectoryStore(dir)
                .list("").stream()
                        .filter(name -> name.matches(UploadId.ID + "\\" + MANIFEST))
                        .map(name -> name.substring(0, name.length() - MANIFEST.length()))
                        .toList();
    }

    Path manifestFile(String id) {
        return dir.resolve(id + MANIFEST);
    }

    UploadManifest manifest(String id) throws IOException {
        try (InputStream in = Files.newInputStream(manifestFile(id))) {
            return UploadManifest.read(in);
        } catch (UploadRefused e) {
            throw new IOException(manifestFile(id) + " is damaged: " + e.getMessage(), e);
        }
    }

    Path folder(String id) {
        return dir.resolve(id);
    }

    Path staging(String id) {
        return dir.resolve(id + PART);
    }

    Path verifiedFile(String id, String sha256, long bytes) {
        return staging(id).resolve(sha256 + "-" + bytes);
    }

    Path partialFile(String id, String sha256, long bytes) {
        return staging(id).resolve(sha256 + "-" + bytes + PART);
    }

    boolean isComplete(String id) {
        return Files.isDirectory(folder(id));
    }

    Instant lastUse(String id) throws IOException {
        return Files.getLastModifiedTime(manifestFile(id)).toInstant();
    }

    void touch(String id, Instant now) throws IOException {
        Files.setLastModifiedTime(manifestFile(id), FileTime.from(now));
    }

    void writeManifest(String id, UploadManifest manifest) throws IOException {
        Path tempFile = dir.resolve("manifest.next");
        Files.write(tempFile, manifest.json());
        Disk.publish(tempFile, manifestFile(id));
    }

    /** Builds the upload's folder from its hash-verified files. Files with equal content become hard links. */
    void publish(String id, UploadManifest manifest) throws IOException {
        Path tree = staging(id).resolve(TREE);
        Disk.delete(tree);
        Map<String, Path> pathByHash = new HashMap<>();
        for (Entry file : manifest.files()) {
            Path target = tree.resolve(file.path());
            Disk.createFolders(target.getParent());
            Path identicalFile = pathByHash.put(file.sha256(), target);
            if (identicalFile == null) {
                Files.move(verifiedFile(id, file.sha256(), file.bytes()), target);
            } else if (!link(target, identicalFile)) {
                Disk.sync(Files.copy(identicalFile, target));
            }
        }
        try (Stream<Path> all = Files.walk(tree)) {
            for (Path folder : all.filter(Files::isDirectory).toList()) {
                Disk.sync(folder);
            }
        }
        Disk.rename(tree, folder(id));
        Disk.sync(dir);
        Disk.delete(staging(id));
    }

    /** Creates a hard link, or returns false if the file system cannot. */
    static boolean link(Path link, Path existing) throws IOException {
        try {
            Files.createLink(link, existing);
            return true;
        } catch (FileSystemException | UnsupportedOperationException e) {
            return false;
        }
    }

    /** Deletes the manifest last, so that anything left by a crash still expires. */
    void remove(String id) throws IOException {
        if (isComplete(id)) {
            Disk.delete(staging(id));
            Disk.rename(folder(id), Files.createDirectory(staging(id)).resolve(TREE));
        }
        Disk.delete(staging(id));
        Files.deleteIfExists(manifestFile(id));
    }
}
