package org.steelworks.checkpoint.bucket;

import java.io.Closeable;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.HashMap;
import java.util.Map;
import org.steelworks.checkpoint.format.BucketEntry;
import org.steelworks.checkpoint.format.FormatException;
import org.steelworks.checkpoint.format.Manifest;
import org.steelworks.checkpoint.format.StatePart;
import org.steelworks.checkpoint.store.AtomicPublish;
import org.steelworks.checkpoint.store.Store;
import org.steelworks.core.digest.Digest128;
import org.steelworks.core.digest.DigestStream;

/**
 * Reads selected buckets of a published checkpoint and verifies their checksums. Opens each bucket file once. Not
 * thread-safe.
 */
public final class BucketGroupReader implements Closeable {
    private final Store store;
    private final String folder;
    private final Manifest manifest;
    private final Map<String, Store.Input> inputs = new HashMap<>();

    public BucketGroupReader(Store store, String folder, Manifest manifest) {
        this.store = store;
        this.folder = folder;
        this.manifest = manifest;
    }

    /**
     * Reads and verifies all three parts of a bucket. Each buffer receives {@code 4 * bucket length} bytes at its
     * position.
     *
     * @throws FormatException if a checksum does not match; the buffers' contents must then not be used
     */
    public void read(int bucket, ByteBuffer weights, ByteBuffer firstMoments, ByteBuffer secondMoments)
            throws IOException {
        read(bucket, StatePart.WEIGHTS, weights);
        read(bucket, StatePart.FIRST_MOMENT, firstMoments);
        read(bucket, StatePart.SECOND_MOMENT, secondMoments);
    }

    /** Reads one part of a bucket into {@code out}, advancing its position, and verifies the checksum. */
    public void read(int bucket, StatePart part, ByteBuffer out) throws IOException {
        BucketEntry entry = manifest.buckets().get(bucket);
        int start = out.position();
        int bytes = Math.toIntExact(entry.partBytes());
        readRange(entry, part, 0, out.slice(start, bytes));
        requireChecksum(entry, part, Digest128.of(out.slice(start, bytes)));
        out.position(start + bytes);
    }

    /**
     * Verifies the checksum of one part of a bucket, reading it in chunks through {@code scratch}.
     *
     * @throws FormatException if the checksum does not match
     */
    public void verifyChecksum(BucketEntry entry, StatePart part, ByteBuffer scratch) throws IOException {
        DigestStream digest = new DigestStream();
        for (long offset = 0; offset < entry.partBytes(); offset += scratch.capacity()) {
            scratch.clear().limit((int) Math.min(scratch.capacity(), entry.partBytes() - offset));
            readRange(entry, part, offset, scratch);
            digest.put(scratch.flip());
        }
        requireChecksum(entry, part, digest.digest());
    }

    private void requireChecksum(BucketEntry entry, StatePart part, Digest128 actual) {
        if (!actual.equals(entry.checksum(part))) {
            throw new FormatException(displayPath(entry.file()) + ": tensor "
                    + part.tensorName(entry.bucket().ordinal()) + " has checksum " + actual + ", the manifest says "
                    + entry.checksum(part) + ": damaged; use another checkpoint");
        }
    }

    /**
     * Reads a byte range of one part without verifying it. The caller must have verified the checkpoint.
     *
     * @param offset the byte offset within the part
     */
    public void readRange(BucketEntry entry, StatePart part, long offset, ByteBuffer out) throws IOException {
        if (offset < 0 || offset + out.remaining() > entry.partBytes()) {
            throw new IllegalArgumentException("bytes " + offset + " to " + (offset + out.remaining())
                    + " are not inside a part of " + entry.partBytes() + " bytes");
        }
        input(entry.file()).read(entry.position(part) + offset, out);
    }

    /** Returns the named checkpoint file, opening it on first use. */
    public Store.Input input(String file) throws IOException {
        Store.Input open = inputs.get(file);
        if (open == null) {
            open = store.open(AtomicPublish.join(folder, file));
            inputs.put(file, open);
        }
        return open;
    }

    private String displayPath(String file) {
        return store.describe(AtomicPublish.join(folder, file));
    }

    @Override
    public void close() throws IOException {
        IOException firstFailure = null;
        for (Store.Input input : inputs.values()) {
            try {
                input.close();
            } catch (IOException e) {
                if (firstFailure == null) {
                    firstFailure = e;
                } else {
                    firstFailure.addSuppressed(e);
                }
            }
        }
        inputs.clear();
        if (firstFailure != null) {
            throw firstFailure;
        }
    }
}
