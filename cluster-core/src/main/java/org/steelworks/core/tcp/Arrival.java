package org.steelworks.core.tcp;

import java.nio.ByteBuffer;
import org.steelworks.core.frame.FrameKey;

/**
 * An item that a connection is receiving. The owner's thread gives it memory and may take that back. The connection's thread writes
 * only while it holds this object's monitor, so nothing is written after {@link #revoke} has returned.
 */
final class Arrival {
    final FrameKey key;
    final int total;

    /** The item's bytes received in complete records. Accessed only on the connection's thread. */
    int received;

    /** Null if the item is not wanted. */
    private volatile ByteBuffer memory;

    Arrival(FrameKey key, int total) {
        this.key = key;
        this.total = total;
    }

    void grant(ByteBuffer destination) {
        memory = destination;
    }

    /** Withdraws the granted memory and returns it. */
    synchronized ByteBuffer revoke() {
        ByteBuffer granted = memory;
        memory = null;
        return granted;
    }

    boolean isWanted() {
        return memory != null;
    }

    /** A view of a part of the item's memory, or null if the item is not wanted. Valid while the caller holds the monitor. */
    ByteBuffer part(int offset, int length) {
        ByteBuffer granted = memory;
        return granted == null ? null : granted.slice(granted.position() + offset, length);
    }
}
