package org.steelworks.checkpoint.bucket;

import java.util.List;
import org.steelworks.checkpoint.format.BucketEntry;

/**
 * Describes the bucket file that one member wrote for a step.
 *
 * @param file the file name in the checkpoint's temporary folder
 * @param fileBytes the file size
 * @param entries the file's buckets and their checksums
 */
public record BucketGroup(String member, long step, String file, long fileBytes, List<BucketEntry> entries) {
    public BucketGroup {
        entries = List.copyOf(entries);
    }
}
