package org.steelworks.gpu.state;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.List;
import org.steelworks.core.bucket.Bucket;
import org.steelworks.core.bucket.SavedBucket;

/** Writes a worker's part of a checkpoint. Called on the snapshot thread, one snapshot at a time. */
public interface SnapshotSink {
    /** Provides a bucket's state and keeps it pinned during the callback. */
    interface BucketProvider {
        void withBucket(Bucket bucket, BucketConsumer consumer) throws IOException;
    }

    /** A callback that reads a pinned bucket. */
    interface BucketConsumer {
        void accept(ByteBuffer weights, ByteBuffer firstMoment, ByteBuffer secondMoment) throws IOException;
    }

    /** A written checkpoint file and its buckets. */
    record Part(String file, long bytes, List<SavedBucket> buckets) {}

    /** Writes the buckets of {@code step} durably; they are not published yet. */
    Part write(long step, List<Bucket> buckets, BucketProvider provider) throws IOException;
}
