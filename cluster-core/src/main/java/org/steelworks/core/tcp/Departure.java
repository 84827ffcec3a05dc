package org.steelworks.core.tcp;

import java.lang.invoke.VarHandle;
import java.nio.ByteBuffer;
import org.steelworks.core.frame.FrameKey;

/** An item that is queued or not yet acknowledged. It refers to its owner's memory. */
final class Departure {
    final FrameKey key;
    final ByteBuffer bytes;
    final TcpLink.Done done;

    /** Bytes of the item that are in records. Connection's thread. */
    int sent;

    /** Bytes of the connection up to the end of the item's last record. Connection's thread. */
    long end;

    private volatile boolean cancelled;

    Departure(FrameKey key, ByteBuffer bytes, TcpLink.Done done) {
        this.key = key;
        this.bytes = bytes;
        this.done = done;
    }

    /** The owner may overwrite the memory as soon as this returns. */
    void cancel() {
        cancelled = true;
        VarHandle.fullFence();
    }

    /** If not, everything that the caller has read so far was the item. */
    boolean isCancelled() {
        VarHandle.fullFence();
        return cancelled;
    }
}
