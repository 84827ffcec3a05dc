package org.steelworks.checkpoint.format;

import java.util.ArrayList;
import java.util.List;
import org.steelworks.core.bucket.Bucket;
import org.steelworks.core.digest.Digest128;
import org.steelworks.core.tensor.Shape;

/**
 * The location and checksums of one bucket in a checkpoint.
 *
 * @param bucket the parameter range
 * @param file the file name in the checkpoint's folder
 * @param positions the file offsets of the weights, first moments and second moments
 * @param checksums the checksums of those three parts
 */
public record BucketEntry(Bucket bucket, String file, List<Long> positions, List<Digest128> checksums) {
    private static final String FILE_NAME = "buckets-[a-z0-9-]{1,96}\\.safetensors";

    public BucketEntry {
        positions = List.copyOf(positions);
        checksums = List.copyOf(checksums);
        if (!file.matches(FILE_NAME)) {
            throw new IllegalArgumentException(
                    "bucket " + bucket.ordinal() + ": file name '" + file + "' must match " + FILE_NAME);
        }
        int parts = StatePart.values().length;
        if (positions.size() != parts || checksums.size() != parts) {
            throw new IllegalArgumentException("bucket " + bucket.ordinal() + " needs " + parts
                    + " positions and checksums, it has " + positions.size() + " and " + checksums.size());
        }
    }

    /** Returns the size of one part in bytes. */
    public long partBytes() {
        return 4L * bucket.length();
    }

    public long position(StatePart part) {
        return positions.get(part.ordinal());
    }

    public Digest128 checksum(StatePart part) {
        return checksums.get(part.ordinal());
    }

    /** Returns the header of a bucket file that holds these buckets in this order. */
    public static SafetensorsHeader layout(List<Bucket> buckets) {
        List<SafetensorsHeader.TensorSpec> tensors = new ArrayList<>();
        for (Bucket bucket : buckets) {
            for (StatePart part : StatePart.values()) {
                tensors.add(new SafetensorsHeader.TensorSpec(
                        part.tensorName(bucket.ordinal()), ElementType.F32, Shape.of(bucket.length())));
            }
        }
        return SafetensorsHeader.inOrder(tensors);
    }
}
