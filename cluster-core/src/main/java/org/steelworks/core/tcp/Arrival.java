package org.steelworks.core.tcp;

import java.nio.ByteBuffer;
import org.steelworks.core.frame.FrameKey;

/**
 * An item that is being received over TCP. The owner thread grants a destination buffer and may revoke it. The
 * connection thread writes only while it holds this object's monitor, so nothing is written after {@link #revoke}
 * returns.
 */
final class Arrival {
    final FrameKey key;
    final int total;

    /** The item's bytes received in complete records. Accessed only on the connection's thread. */
    int received;

    /** The destination buffer, or null if the item is to be discarded. */
    private volatile ByteBuffer memory;

    Arrival(FrameKey key, int total) {
        this.key = key;
        this.total = total;
    }

    void grant(ByteBuffer destination) {
        memory = destination;
    }

    /** Revokes the destination buffer and returns it. */
    synchronized ByteBuffer revoke() {
        ByteBuffer granted = memory;
        memory = null;
        return granted;
    }

    boolean isWanted() {
        return memory != null;
    }

    /**
     * Returns a slice of the destination buffer, or null if there is no buffer. Valid only while the caller holds the
     * monitor.
     */
    ByteBuffer part(int offset, int length) {
        ByteBuffer granted = memory;
        return granted == null ? null : granted.slice(granted.position() + offset, length);
    }
}
