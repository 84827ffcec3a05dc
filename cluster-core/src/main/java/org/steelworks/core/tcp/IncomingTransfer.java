package org.steelworks.core.tcp;

import java.nio.ByteBuffer;
import org.steelworks.core.frame.FrameKey;

/**
 * An item that is being received over TCP. The owner thread grants a destination buffer and may revoke it. The
 * connection thread writes only while it holds this object's monitor, so nothing is written after {@link #revoke}
 * returns.
 */
final class IncomingTransfer {
    final FrameKey key;
    final int totalBytes;

    /** The item's bytes received in complete records. Accessed only on the connection's thread. */
    int receivedBytes;

    /** The destination buffer, or null if the item is to be discarded. */
    private volatile ByteBuffer buffer;

    IncomingTransfer(FrameKey key, int totalBytes) {
        this.key = key;
        this.totalBytes = totalBytes;
    }

    void grant(ByteBuffer destination) {
        buffer = destination;
    }

    /** Revokes the destination buffer and returns it. */
    synchronized ByteBuffer revoke() {
        ByteBuffer granted = buffer;
        buffer = null;
        return granted;
    }

    boolean hasBuffer() {
        return buffer != null;
    }

    /**
     * Returns a slice of the destination buffer, or null if there is no buffer. Valid only while the caller holds the
     * monitor.
     */
    ByteBuffer slice(int offset, int length) {
        ByteBuffer granted = buffer;
        return granted == null ? null : granted.slice(granted.position() + offset, length);
    }
}
