package org.steelworks.ops.remote.hub;

import java.io.IOException;
import java.nio.file.FileSystemException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import org.steelworks.core.hub.HubCache;
import org.steelworks.core.hub.HubName;
import org.steelworks.core.io.Disk;

/**
 * One repository in the cache, in the layout of {@code huggingface_hub}. Safe for several threads and processes.
 *
 * <pre>
 * models--OWNER--NAME/blobs/CHECKSUM[.steel-ID.incomplete]
 *                    /snapshots/COMMIT/FILE    a link to its blob
 *                    /.no_exist/COMMIT/FILE    empty; the commit has no such file
 *                    /refs/REVISION            the commit that a branch or tag last stood for
 * .locks/models--OWNER--NAME/CHECKSUM.lock
 * </pre>
 */
final class CachedRepository {
    private final Path root;

    CachedRepository(Path cache, HubName name) {
        this.root = HubCache.repository(cache, name);
    }

    Path snapshot(HubName pinned) {
        return root.resolve("snapshots").resolve(pinned.revision());
    }

    /** Lists the snapshot folders of all cached commits. */
    List<Path> snapshots() {
        try {
            return Disk.list(root.resolve("snapshots"));
        } catch (IOException e) {
            return List.of();
        }
    }

    Path blob(RemoteFile file) {
        return root.resolve("blobs").resolve(file.checksum());
    }

    /** The longest unfinished download of a file. It may not exist. */
    Path partial(RemoteFile file) {
        return new PartialFiles(blob(file)).longest();
    }

    Path lock(RemoteFile file) {
        return root.resolveSibling(".locks").resolve(root.getFileName()).resolve(file.checksum() + ".lock");
    }

    boolean hasBlob(RemoteFile file) {
        return file.existsWithSize(blob(file));
    }

    /** The commit that a name resolved to at the last hub lookup. */
    Optional<HubName> pinned(HubName name) {
        return HubCache.pinned(root, name);
    }

    private Path ref(HubName name) {
        return HubCache.ref(root, name);
    }

    /** Records the commit that a name resolves to. */
    void saveRef(HubName name, HubName pinned) throws IOException {
        if (!pinned(name).equals(Optional.of(pinned))) {
            write(ref(name), pinned.revision());
        }
    }

    /** Creates or replaces a file atomically. */
    void write(Path file, String text) throws IOException {
        Files.createDirectories(file.getParent());
        Disk.publish(Files.writeString(temporary(), text), file);
    }

    /** Whether the cache has the file, or a marker that the commit has no such file. */
    boolean isResolved(HubName pinned, String file) {
        return Files.isRegularFile(snapshot(pinned).resolve(file)) || Files.exists(absenceMarker(pinned, file));
    }

    private Path absenceMarker(HubName pinned, String file) {
        return root.resolve(".no_exist").resolve(pinned.revision()).resolve(file);
    }

    void markAbsent(HubName pinned, String file) throws IOException {
        if (!isResolved(pinned, file)) {
            Files.createDirectories(absenceMarker(pinned, file).getParent());
            Files.write(absenceMarker(pinned, file), new byte[0]);
        }
    }

    /** Links a verified blob into the snapshot, or copies it if symbolic links are unsupported. */
    void link(HubName pinned, RemoteFile file) throws IOException {
        link(snapshot(pinned).resolve(file.name()), blob(file));
    }

    /** Creates or replaces a relative link atomically. */
    void link(Path link, Path target) throws IOException {
        Files.createDirectories(link.getParent());
        Path temporary = temporary();
        try {
            try {
                Files.createSymbolicLink(temporary, link.getParent().relativize(target));
            } catch (FileSystemException | UnsupportedOperationException noLinks) {
                Files.copy(target, temporary);
            }
            Disk.rename(temporary, link);
        } finally {
            Files.deleteIfExists(temporary);
        }
    }

    private Path temporary() {
        return root.resolve(UUID.randomUUID() + ".tmp");
    }

    /** Bytes that the cache's disk has free. */
    long freeBytes() throws IOException {
        return Files.getFileStore(Files.createDirectories(root)).getUsableSpace();
    }
}
