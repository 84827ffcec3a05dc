package org.steelworks.core.tcp;

import java.nio.ByteBuffer;
import org.steelworks.core.frame.FrameKey;

/**
 * Supplies the destination buffers for received items. All calls come from {@link TcpTransport#doWork} or
 * {@link TcpTransport#abandon}.
 */
public interface TcpSink {
    /**
     * Returns the memory of an item, from the buffer's position on, or null if the item is not wanted. Another thread writes there
     * until one of the other methods is called.
     */
    ByteBuffer destination(FrameKey key, int totalLength);

    /** Every byte has arrived and was verified. */
    void onComplete(FrameKey key, ByteBuffer memory);

    /** The item will not be completed. The memory's content is undefined, and nothing more is written to it. */
    void onAbandoned(FrameKey key, ByteBuffer memory);
}
