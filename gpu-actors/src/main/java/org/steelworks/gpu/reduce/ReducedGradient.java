package org.steelworks.gpu.reduce;

import java.nio.ByteBuffer;
import java.util.Map;
import org.steelworks.core.aeron.RemoteItem;

/**
 * The reduced buckets that one update reads. They stay readable while the next step's forward pass runs, but its
 * backward pass may overwrite them.
 */
public final class ReducedGradient implements AutoCloseable {
    private final Map<Integer, ByteBuffer> bytes;
    private final Map<Integer, RemoteItem.View> remoteViews;

    /** @param remoteViews the buckets in their primaries' memory. This object closes them. */
    ReducedGradient(Map<Integer, ByteBuffer> bytes, Map<Integer, RemoteItem.View> remoteViews) {
        this.bytes = bytes;
        this.remoteViews = remoteViews;
    }

    /** Returns a view of a bucket, which the caller must not modify. */
    public ByteBuffer bytes(int bucket) {
        return bytes.get(bucket);
    }

    /**
     * Whether everything read from the bucket so far was valid. If not, its primary has entered a generation without
     * this member.
     */
    public boolean isValid(int bucket) {
        RemoteItem.View remote = remoteViews.get(bucket);
        return remote == null || remote.intact();
    }

    @Override
    public void close() {
        remoteViews.values().forEach(RemoteItem.View::close);
    }
}
