package org.steelworks.checkpoint.catalog;

import java.io.Closeable;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.BitSet;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.steelworks.checkpoint.bucket.BucketGroupReader;
import org.steelworks.checkpoint.format.BucketEntry;
import org.steelworks.checkpoint.format.Manifest;
import org.steelworks.checkpoint.format.StatePart;

/**
 * Reads any range of a parameter from a checkpoint, across bucket boundaries. Verify the checkpoint first, or use
 * {@link #withVerification}. Not thread-safe.
 */
public final class StateReader implements Closeable {
    private static final int SCRATCH_BYTES = 256 << 10;

    private final Manifest manifest;
    private final BucketGroupReader reader;
    private final Map<Integer, List<BucketEntry>> bucketsByVector = new HashMap<>();

    private final BitSet verifiedParts = new BitSet();
    /** Null if checksums are not verified. */
    private final ByteBuffer scratch;

    /** Creates a reader that does not verify checksums. */
    public StateReader(CheckpointFolder checkpoint) {
        this(checkpoint, null);
    }

    private StateReader(CheckpointFolder checkpoint, ByteBuffer scratch) {
        this.manifest = checkpoint.manifest();
        this.reader = checkpoint.reader();
        this.scratch = scratch;
    }

    /**
     * Creates a reader that verifies the checksum of each bucket part on first access. All files are opened
     * immediately, so they stay readable if the run deletes the checkpoint.
     */
    public static StateReader withVerification(CheckpointFolder checkpoint) throws IOException {
        StateReader state = new StateReader(checkpoint, ByteBuffer.allocateDirect(SCRATCH_BYTES));
        try {
            for (String file : state.manifest.files().keySet()) {
                state.reader.input(file);
            }
            return state;
        } catch (IOException e) {
            try (state) {
                throw e;
            }
        }
    }

    private void verifyOnce(BucketEntry entry, StatePart part) throws IOException {
        int index = entry.bucket().ordinal() * StatePart.values().length + part.ordinal();
        if (scratch != null && !verifiedParts.get(index)) {
            reader.verifyChecksum(entry, part, scratch);
            verifiedParts.set(index);
        }
    }

    /**
     * Fills {@code out} up to its limit with little-endian fp32 values.
     *
     * @param firstElement the index of the first element to read, relative to the parameter's start
     */
    public void read(Manifest.ParameterEntry parameter, StatePart part, long firstElement, ByteBuffer out)
            throws IOException {
        long elements = out.remaining() / Float.BYTES;
        if (out.remaining() % Float.BYTES != 0 || firstElement < 0 || firstElement + elements > parameter.length()) {
            throw new IllegalArgumentException("elements " + firstElement + " to " + (firstElement + elements)
                    + " are not inside parameter " + parameter.name() + " of " + parameter.length());
        }
        int vector = parameter.vector();
        int end = out.limit();
        for (long offset = parameter.offset() + firstElement; out.position() < end; ) {
            List<BucketEntry> entries = bucketsByVector.computeIfAbsent(vector, manifest::bucketsOfVector);
            BucketEntry entry = bucketContaining(entries, offset);
            long bucketEnd = entry.bucket().offset() + entry.bucket().length();
            if (offset >= bucketEnd) {
                // after the last bucket of a vector, the parameter continues in the next one
                offset -= bucketEnd;
                vector++;
                continue;
            }
            long offsetInBucket = offset - entry.bucket().offset();
            int count = (int) Math.min(entry.bucket().length() - offsetInBucket, (end - out.position()) / Float.BYTES);
            out.limit(out.position() + count * Float.BYTES);
            verifyOnce(entry, part);
            reader.readRange(entry, part, offsetInBucket * Float.BYTES, out);
            out.limit(end);
            offset += count;
        }
    }

    /** Finds the last bucket that starts at or before the element. A vector's buckets are sorted and contiguous. */
    private static BucketEntry bucketContaining(List<BucketEntry> entries, long element) {
        int low = 0;
        int high = entries.size() - 1;
        while (low < high) {
            int middle = (low + high + 1) >>> 1;
            if (entries.get(middle).bucket().offset() <= element) {
                low = middle;
            } else {
                high = middle - 1;
            }
        }
        return entries.get(low);
    }

    @Override
    public void close() throws IOException {
        reader.close();
    }
}
