package org.steelworks.checkpoint.bucket;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import org.steelworks.checkpoint.format.BucketEntry;
import org.steelworks.checkpoint.format.CheckpointMetadata;
import org.steelworks.checkpoint.format.SafetensorsHeader;
import org.steelworks.checkpoint.format.StatePart;
import org.steelworks.checkpoint.store.AtomicPublish;
import org.steelworks.checkpoint.store.SafetensorsWriter;
import org.steelworks.checkpoint.store.Store;
import org.steelworks.core.bucket.Bucket;
import org.steelworks.core.digest.Digest128;

/**
 * Streams one member's buckets into a file in the step's temporary folder, borrowing one bucket at a time. Runs on a
 * dedicated thread, never on the device thread.
 *
 * @param store the store that holds the checkpoint folders
 */
public record BucketGroupWriter(Store store) {

    /** Name of a member's file, such as {@code buckets-node-1-w0.safetensors} for {@code node-1/w0}. */
    public static String fileName(String member) {
        return "buckets-" + member.toLowerCase(Locale.ROOT).replaceAll("[^a-z0-9]+", "-") + ".safetensors";
    }

    /**
     * Writes and fsyncs the file. On return the file and its directory entry are durable, but not yet published.
     *
     * @param member the owner of the buckets; each member writes one file per step
     * @param buckets the buckets, in writing order
     * @throws IOException if the disk or the source fails; the partial file is removed
     */
    public BucketGroup write(long step, String member, List<Bucket> buckets, BucketSource source) throws IOException {
        String folder = CheckpointMetadata.temporaryFolder(step);
        String file = fileName(member);
        String path = AtomicPublish.join(folder, file);
        store.makeFolder(folder);
        SafetensorsHeader header = BucketEntry.layout(buckets);
        try {
            List<BucketEntry> entries = new ArrayList<>(buckets.size());
            try (SafetensorsWriter writer = SafetensorsWriter.create(store, path, header)) {
                for (Bucket bucket : buckets) {
                    entries.add(write(bucket, file, source, writer));
                }
                writer.finish();
            }
            store.syncFolder(folder);
            return new BucketGroup(member, step, file, header.fileBytes(), entries);
        } catch (IOException | RuntimeException e) {
            try {
                store.delete(path);
            } catch (IOException deleteFailure) {
                e.addSuppressed(deleteFailure);
            }
            throw e;
        }
    }

    private static BucketEntry write(Bucket bucket, String file, BucketSource source, SafetensorsWriter writer)
            throws IOException {
        List<Long> positions = new ArrayList<>();
        List<Digest128> checksums = new ArrayList<>();
        source.withState(bucket, (weights, firstMoments, secondMoments) -> {
            ByteBuffer[] parts = {weights, firstMoments, secondMoments};
            for (StatePart part : StatePart.values()) {
                ByteBuffer bytes = parts[part.ordinal()].duplicate();
                if (bytes.remaining() != 4L * bucket.length()) {
                    throw new IllegalArgumentException("tensor " + part.tensorName(bucket.ordinal()) + " needs "
                            + 4L * bucket.length() + " bytes, the source gave " + bytes.remaining());
                }
                positions.add(writer.position());
                checksums.add(Digest128.of(bytes));
                writer.write(bytes);
            }
        });
        return new BucketEntry(bucket, file, positions, checksums);
    }
}
