package org.steelworks.ops.transfer.mirror;

import java.io.IOException;
import java.io.OutputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.FileTime;
import java.util.HashMap;
import java.util.Map;
import java.util.function.Consumer;
import org.steelworks.checkpoint.catalog.CheckpointCatalog;
import org.steelworks.checkpoint.catalog.CheckpointFolder;
import org.steelworks.checkpoint.catalog.CheckpointPublisher;
import org.steelworks.checkpoint.format.CheckpointMetadata;
import org.steelworks.checkpoint.format.FormatException;
import org.steelworks.checkpoint.format.Manifest;
import org.steelworks.checkpoint.format.ManifestCodec;
import org.steelworks.checkpoint.store.DirectoryStore;
import org.steelworks.core.digest.Sha256;
import org.steelworks.core.generation.Chapter;
import org.steelworks.core.io.Disk;
import org.steelworks.core.reason.Reason;
import org.steelworks.core.reason.ReasonCode;
import org.steelworks.ops.platform.machine.ByteSize;
import org.steelworks.ops.remote.s3.S3Object;
import org.steelworks.ops.transfer.mirror.MirrorIndex.StoredCheckpoint;
import org.steelworks.ops.transfer.mirror.MirrorIndex.StoredFile;

/**
 * Downloads and verifies the files and checkpoints of a mirror. Files downloaded by an interrupted attempt are reused.
 * Missing or corrupt objects cause a {@link FormatException}.
 */
final class MirrorDownload {
    private static final long REPORT_INTERVAL_NS = 1_000_000_000L;

    private final MirrorStore store;
    private final Map<String, S3Object> objects;
    private final Consumer<Reason> progress;
    private long doneBytes;
    private long lastReportNs = System.nanoTime() - REPORT_INTERVAL_NS;

    MirrorDownload(MirrorStore store, Consumer<Reason> progress) throws IOException {
        this.store = store;
        this.objects = store.objects();
        this.progress = progress;
    }

    void file(StoredFile file, Path run) throws IOException {
        Path target = run.resolve(file.name());
        if (Files.exists(target)) {
            return;
        }
        Path scratch = Files.createDirectories(run.resolve("blocks-" + Sha256.of(file.name())));
        Map<Path, S3Object> blocks = new HashMap<>();
        for (int i = 0; i < file.blocks().size(); i++) {
            blocks.put(scratch.resolve("block-" + i), object(file.key(i)));
        }
        fetch(blocks, scratch);
        Path assembled = Files.write(scratch.resolve("whole"), new byte[0]);
        for (int i = 0; i < file.blocks().size(); i++) {
            Path block = scratch.resolve("block-" + i);
            requireDigest(block, file.blocks().get(i).sha256(), file.key(i));
            if (i == 0) {
                Files.move(block, assembled, StandardCopyOption.REPLACE_EXISTING);
            } else {
                try (OutputStream out = Files.newOutputStream(assembled, StandardOpenOption.APPEND)) {
                    Files.copy(block, out);
                }
            }
        }
        if (MirrorNames.isInSubfolder(file.name())) {
            // Restore the modification time, so that the next upload need not hash the file.
            Files.setLastModifiedTime(assembled, FileTime.fromMillis(file.modifiedMs()));
        }
        Files.createDirectories(target.getParent());
        Disk.publish(assembled, target);
        Disk.delete(scratch);
    }

    /** Downloads a checkpoint to resume from, and rejects one that the chapter has superseded. */
    void checkpoint(StoredCheckpoint checkpoint, Path checkpoints, Chapter chapter) throws IOException {
        download(checkpoint, checkpoints.resolve(CheckpointMetadata.folder(checkpoint.step())), chapter);
    }

    /** Downloads a checkpoint that was set aside, under the name of a quarantined one. */
    void setAside(StoredCheckpoint checkpoint, Path checkpoints) throws IOException {
        download(
                checkpoint,
                checkpoints.resolve(CheckpointMetadata.folder(checkpoint.step()) + CheckpointCatalog.QUARANTINE_SUFFIX),
                Chapter.first(null));
    }

    private void download(StoredCheckpoint checkpoint, Path folder, Chapter chapter) throws IOException {
        Files.createDirectories(folder);
        try {
            Path manifest = folder.resolve(Manifest.FILE);
            String key = checkpoint.key() + "/" + Manifest.FILE;
            if (object(key).bytes() > ManifestCodec.MAX_BYTES) {
                throw new FormatException(store.url().resolve(key) + " is larger than a manifest may be");
            }
            fetch(Map.of(manifest, object(key)), folder);
            requireDigest(manifest, checkpoint.manifest(), key);
            Manifest parsed = ManifestCodec.parse(Files.readAllBytes(manifest), key);
            // An index of format 1 still lists a superseded checkpoint whose local copy was damaged.
            if (CheckpointPublisher.isSuperseded(parsed.facts(), chapter)) {
                throw new FormatException("chapter " + chapter.number() + " has superseded it");
            }
            Map<Path, S3Object> parts = new HashMap<>();
            // The manifest parser accepts only plain file names, which prevents path traversal.
            for (String name : parsed.files().keySet()) {
                parts.put(folder.resolve(name), object(checkpoint.key() + "/" + name));
            }
            fetch(parts, folder);
            CheckpointFolder.open(new DirectoryStore(folder), "").verify();
        } catch (FormatException e) {
            Disk.delete(folder);
            throw e;
        }
        if (checkpoint.timed()) {
            Files.write(folder.resolve(CheckpointPublisher.TIMED_MARKER_FILE), new byte[0]);
        }
        Disk.sync(folder);
    }

    private S3Object object(String key) {
        if (!objects.containsKey(key)) {
            throw new FormatException(store.url().resolve(key) + " is missing");
        }
        return objects.get(key);
    }

    private void requireDigest(Path file, String sha256, String key) throws IOException {
        if (!FileUploads.sha256(file).equals(sha256)) {
            Files.delete(file);
            throw new FormatException(store.url().resolve(key) + " does not match its checksum");
        }
    }

    private void fetch(Map<Path, S3Object> files, Path folder) throws IOException {
        Map<Path, S3Object> missing = new HashMap<>(files);
        missing.keySet().removeIf(Files::exists);
        long needed = files.values().stream().mapToLong(S3Object::bytes).sum()
                - Disk.list(folder).stream()
                        .mapToLong(file -> file.toFile().length())
                        .sum();
        long free = Files.getFileStore(folder).getUsableSpace();
        if (needed > free) {
            throw new IOException(
                    "restoring " + store.url() + " needs at least " + ByteSize.format(needed) + " more in " + folder
                            + ", but only " + ByteSize.format(free) + " are free: free some space and try again");
        }
        store.storage().downloadAll(missing, this::onBytesReceived);
    }

    private synchronized void onBytesReceived(long bytes) {
        doneBytes += bytes;
        if (System.nanoTime() - lastReportNs >= REPORT_INTERVAL_NS) {
            lastReportNs = System.nanoTime();
            progress.accept(ReasonCode.MIRROR_RESTORING.of(store.url(), ByteSize.format(doneBytes)));
        }
    }
}
