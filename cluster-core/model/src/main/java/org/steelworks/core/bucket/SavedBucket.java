package org.steelworks.core.bucket;

import java.util.List;
import org.steelworks.core.digest.Digest128;

/**
 * The location of a bucket in a worker's checkpoint file.
 *
 * @param positions the byte offsets of the weights, first moments and second moments
 * @param checksums the checksums of those three arrays
 */
public record SavedBucket(int bucket, List<Long> positions, List<Digest128> checksums) {
    public SavedBucket {
        positions = List.copyOf(positions);
        checksums = List.copyOf(checksums);
    }
}
