package org.steelworks.core.aeron;

import java.nio.ByteBuffer;
import org.steelworks.core.frame.FrameKey;

/** Provides the buffers for incoming items. All methods are called on the data plane's thread. */
public interface ChunkSink {
    /**
     * Called for the first chunk of an item that is not already being assembled.
     *
     * @param totalLength the item's size in bytes; return null if the size is unexpected
     * @return the buffer to fill from its position, or null to reject the item. A completed item must be rejected,
     *     because a late duplicate would overwrite data that has since been processed
     */
    ByteBuffer destination(FrameKey key, int totalLength);

    /**
     * Offers an item that can be read directly from the sender's shared memory.
     *
     * @return true if the sink will read the item on demand, or false to have it copied to {@link #destination}
     *     immediately
     */
    default boolean onRemote(FrameKey key, int totalLength, RemoteItem item) {
        return false;
    }

    /**
     * Called when the whole item has arrived.
     *
     * @param buffer the buffer returned by {@link #destination}
     */
    void onComplete(FrameKey key, ByteBuffer buffer);

    /** Called when a partly received item is abandoned. Nothing more will be written to {@code buffer}. */
    default void onAbandoned(FrameKey key, ByteBuffer buffer) {}
}
