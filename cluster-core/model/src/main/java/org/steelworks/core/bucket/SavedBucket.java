package org.steelworks.core.bucket;

import java.util.List;
import org.steelworks.core.digest.Digest128;

/**
 * Where a bucket lies in a worker's part of a checkpoint.
 *
 * @param positions first bytes of weights, first and second moments in the file
 * @param checksums of the same
 */
public record SavedBucket(int bucket, List<Long> positions, List<Digest128> checksums) {
    public SavedBucket {
        positions = List.copyOf(positions);
        checksums = List.copyOf(checksums);
    }
}
