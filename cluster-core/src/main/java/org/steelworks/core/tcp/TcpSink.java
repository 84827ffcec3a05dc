package org.steelworks.core.tcp;

import java.nio.ByteBuffer;
import org.steelworks.core.frame.FrameKey;

/**
 * Supplies the destination buffers for received items. All calls come from {@link TcpTransport#doWork} or
 * {@link TcpTransport#abandon}.
 */
public interface TcpSink {
    /**
     * Returns the buffer that receives an item, starting at its position, or null to discard the item. An I/O thread
     * writes to the buffer until {@link #onComplete} or {@link #onAbandoned} is called.
     */
    ByteBuffer destination(FrameKey key, int totalLength);

    /** Called when the whole item has been received and verified. */
    void onComplete(FrameKey key, ByteBuffer buffer);

    /** Called when a transfer is aborted. The buffer's content is undefined, and nothing more is written to it. */
    void onAbandoned(FrameKey key, ByteBuffer buffer);
}
