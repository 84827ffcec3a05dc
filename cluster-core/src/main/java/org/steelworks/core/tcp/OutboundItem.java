package org.steelworks.core.tcp;

import java.lang.invoke.VarHandle;
import java.nio.ByteBuffer;
import org.steelworks.core.frame.FrameKey;

/**
 * An outbound item (one bulk payload) that is queued or awaiting acknowledgement. It references the caller's buffer
 * without copying it.
 */
final class OutboundItem {
    final FrameKey key;
    final ByteBuffer bytes;
    final TcpLink.SendCallback callback;

    /** The item's bytes already packed into records. Accessed only on the connection's thread. */
    int sentBytes;

    /** The stream offset at which the item's last record ends. Accessed only on the connection's thread. */
    long endOffset;

    /** The time at which the last record was built. Accessed only on the connection's thread. */
    long endNs;

    /** The connection that has taken the item, or null. */
    volatile OutboundConnection connection;

    private volatile boolean cancelled;

    OutboundItem(FrameKey key, ByteBuffer bytes, TcpLink.SendCallback callback) {
        this.key = key;
        this.bytes = bytes;
        this.callback = callback;
    }

    /** Cancels the send. The caller may overwrite the buffer as soon as this returns. */
    void cancel() {
        cancelled = true;
        VarHandle.fullFence();
    }

    /** A false result guarantees that the bytes that the caller has read so far were not overwritten. */
    boolean isCancelled() {
        VarHandle.fullFence();
        return cancelled;
    }
}
