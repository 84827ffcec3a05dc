package org.steelworks.checkpoint.bucket;

import java.io.IOException;
import java.nio.ByteBuffer;
import org.steelworks.core.bucket.Bucket;

/** Gives a checkpoint writer temporary access to the weights and AdamW moments of one bucket at a time. */
@FunctionalInterface
public interface BucketSource {
    /** A callback that reads a borrowed bucket. */
    @FunctionalInterface
    interface StateConsumer {
        /** Reads the three buffers from position to limit. Must not retain them. */
        void accept(ByteBuffer weights, ByteBuffer firstMoments, ByteBuffer secondMoments) throws IOException;
    }

    /**
     * Calls {@code consumer} once with the bucket's state at the checkpoint's step. Each buffer holds
     * {@code bucket.length()} little-endian fp32 values. The bytes must stay unchanged (pinned) until this method
     * returns.
     *
     * @throws IOException if {@code consumer} throws it, or if the state is no longer available
     */
    void withState(Bucket bucket, StateConsumer consumer) throws IOException;
}
