package org.steelworks.ops.transfer.mirror;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.attribute.BasicFileAttributes;
import java.nio.file.attribute.FileTime;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.UUID;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.steelworks.checkpoint.catalog.CheckpointCatalog;
import org.steelworks.checkpoint.catalog.CheckpointFolder;
import org.steelworks.checkpoint.format.CheckpointMetadata;
import org.steelworks.checkpoint.format.FormatException;
import org.steelworks.checkpoint.format.Manifest;
import org.steelworks.checkpoint.store.DirectoryStore;
import org.steelworks.core.io.Disk;
import org.steelworks.ops.transfer.mirror.MirrorIndex.StoredCheckpoint;

/** Reads the local checkpoints of a run that may publish and delete them concurrently. Not thread-safe. */
final class LocalCheckpoints {
    private static final Logger LOG = LoggerFactory.getLogger(LocalCheckpoints.class);
    private static final Pattern PUBLISHED = Pattern.compile("step-([0-9]{8})");

    private record ManifestKey(long step, Object file, FileTime modified) {}

    private final Path folder;
    private final Path linkFolder;
    private final Map<ManifestKey, String> digests = new HashMap<>();
    private final Map<ManifestKey, String> verificationErrors = new HashMap<>();

    /** Deletes the temporary hard-link folders left by an earlier mirror writer. */
    LocalCheckpoints(Path folder) throws IOException {
        this.folder = Files.createDirectories(folder);
        this.linkFolder = folder.resolve("mirror-" + UUID.randomUUID() + ".tmp");
        for (Path leftover :
                Disk.list(folder, path -> path.getFileName().toString().matches("mirror-[0-9a-f-]{36}\\.tmp"))) {
            Disk.delete(leftover);
        }
    }

    /**
     * Returns the SHA-256 of each checkpoint's manifest by step, excluding checkpoints known to be corrupt. Each
     * manifest is read only once.
     */
    NavigableMap<Long, String> list() throws IOException {
        NavigableMap<Long, String> digestsByStep = new TreeMap<>();
        Set<ManifestKey> present = new HashSet<>();
        for (Path checkpoint : Disk.list(folder, path -> Files.isDirectory(path, LinkOption.NOFOLLOW_LINKS))) {
            Matcher name = PUBLISHED.matcher(checkpoint.getFileName().toString());
            if (!name.matches()) {
                continue;
            }
            try {
                Path manifest = checkpoint.resolve(Manifest.FILE);
                BasicFileAttributes attributes = Files.readAttributes(manifest, BasicFileAttributes.class);
                ManifestKey manifestKey = new ManifestKey(
                        Long.parseLong(name.group(1)), attributes.fileKey(), attributes.lastModifiedTime());
                if (!digests.containsKey(manifestKey)) {
                    digests.put(manifestKey, FileUploads.sha256(manifest));
                }
                present.add(manifestKey);
                if (!verificationErrors.containsKey(manifestKey)) {
                    digestsByStep.put(manifestKey.step(), digests.get(manifestKey));
                }
            } catch (NoSuchFileException deleted) {
                LOG.debug("{} was deleted while it was listed", checkpoint, deleted);
            }
        }
        digests.keySet().retainAll(present);
        verificationErrors.keySet().retainAll(present);
        return digestsByStep;
    }

    /** Whether the folder has a quarantined copy of this checkpoint. */
    static boolean isQuarantined(Path folder, StoredCheckpoint checkpoint) {
        return isCopyOf(
                folder.resolve(CheckpointMetadata.folder(checkpoint.step()) + CheckpointCatalog.QUARANTINE_SUFFIX),
                checkpoint);
    }

    /** Whether a checkpoint's folder has the manifest of a mirrored checkpoint. */
    static boolean isCopyOf(Path checkpointDir, StoredCheckpoint checkpoint) {
        try {
            return FileUploads.sha256(checkpointDir.resolve(Manifest.FILE)).equals(checkpoint.manifest());
        } catch (IOException unreadable) {
            return false;
        }
    }

    /**
     * Hard-links a checkpoint into a temporary folder, so that its files survive retention until {@link #release}.
     * Returns the folder to read from.
     */
    Path hold(long step) throws IOException {
        Path checkpoint = folder.resolve(CheckpointMetadata.folder(step));
        release();
        try {
            Files.createDirectory(linkFolder);
            for (Path file : Disk.list(checkpoint)) {
                Files.createLink(linkFolder.resolve(file.getFileName()), file);
            }
            return linkFolder;
        } catch (IOException | UnsupportedOperationException e) {
            // Fall back to reading in place. The upload then fails if the checkpoint is deleted before it finishes.
            LOG.debug("{} cannot be linked", checkpoint, e);
            return checkpoint;
        }
    }

    void release() throws IOException {
        Disk.delete(linkFolder);
    }

    /**
     * Verifies a checkpoint's checksums, because a corrupt checkpoint must not replace an intact one in the mirror.
     * Returns empty if it is corrupt.
     */
    Optional<CheckpointFolder> verify(long step, Path checkpointDir) throws IOException {
        try {
            CheckpointFolder checkpoint = CheckpointFolder.open(new DirectoryStore(checkpointDir), "");
            checkpoint.verify();
            return Optional.of(checkpoint);
        } catch (FormatException e) {
            String fault = "the checkpoint of step " + step + " in " + folder + " is damaged and is not mirrored: "
                    + e.getMessage();
            LOG.warn("{}", fault);
            digests.keySet().stream()
                    .filter(manifestKey -> manifestKey.step() == step)
                    .forEach(manifestKey -> verificationErrors.put(manifestKey, fault));
            return Optional.empty();
        }
    }

    /** Returns the error message of any checkpoint newer than {@code step} that failed {@link #verify}. */
    Optional<String> verificationErrorAfter(long step) {
        return verificationErrors.keySet().stream()
                .filter(manifestKey -> manifestKey.step() > step)
                .map(verificationErrors::get)
                .findAny();
    }
}
