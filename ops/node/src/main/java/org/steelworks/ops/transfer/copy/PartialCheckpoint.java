package org.steelworks.ops.transfer.copy;

import java.io.IOException;
import java.io.RandomAccessFile;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.BitSet;
import java.util.List;
import java.util.Map;
import org.steelworks.checkpoint.format.BucketEntry;
import org.steelworks.checkpoint.format.Manifest;
import org.steelworks.checkpoint.format.ManifestCodec;
import org.steelworks.core.io.Disk;

/**
 * A node's local copy of some buckets of a checkpoint, stored as the manifest plus full-length sparse files. Workers
 * open it like any checkpoint. They verify the checksum of each bucket that they read, so a missing range cannot be
 * mistaken for weights.
 *
 * <p>Thread-safe, but only one fetch may run at a time.
 */
final class PartialCheckpoint {
    private final Path folder;
    private final BitSet present = new BitSet();
    private volatile long generation = -1;

    PartialCheckpoint(Path folder) {
        this.folder = folder;
    }

    /** Creates the sparse files, and returns the requested buckets that are still missing. Blocks on disk I/O. */
    synchronized List<BucketEntry> prepare(byte[] manifestBytes, BitSet requested) throws IOException {
        Path file = folder.resolve(Manifest.FILE);
        Manifest manifest = ManifestCodec.parse(manifestBytes, file.toString());
        // after a rollback, the run may have written another checkpoint of the same step
        if (!Files.exists(file) || !Arrays.equals(Files.readAllBytes(file), manifestBytes)) {
            present.clear();
            Disk.delete(folder);
            Files.createDirectories(folder);
            for (Map.Entry<String, List<BucketEntry>> part : manifest.files().entrySet()) {
                try (RandomAccessFile sparse =
                        new RandomAccessFile(folder.resolve(part.getKey()).toFile(), "rw")) {
                    sparse.setLength(BucketEntry.layout(part.getValue().stream()
                                    .map(BucketEntry::bucket)
                                    .toList())
                            .fileBytes());
                }
            }
            Files.write(file, manifestBytes);
        }
        return requested.stream()
                .filter(bucket -> !present.get(bucket))
                .mapToObj(manifest.buckets()::get)
                .toList();
    }

    synchronized void markPresent(BucketEntry entry) {
        present.set(entry.bucket().ordinal());
    }

    void markCompleteFor(long generationNumber) {
        generation = generationNumber;
    }

    /** Returns whether all buckets assigned to this node in the given generation have been downloaded. */
    boolean isCompleteFor(long generationNumber) {
        return generation == generationNumber;
    }
}
