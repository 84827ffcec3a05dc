package org.steelworks.core.aeron;

import java.nio.ByteBuffer;
import org.steelworks.core.frame.FrameKey;
import org.steelworks.core.frame.LocationFrame;

/**
 * A queued item and its send progress. The payload is a reference to the owner's buffer, or a single chunk that holds
 * the item's shared-memory location.
 */
final class PendingSend {
    private final FrameKey key;
    private final ByteBuffer payload;
    private final int offset;
    private final int length;
    private final SendListener listener;
    /** The item's size in bytes if only its location is sent, otherwise -1. */
    private final int sharedLength;

    private int bytesSent;
    private LinkFaults.Fault injectedFault;

    PendingSend(FrameKey key, ByteBuffer payload, int offset, int length, SendListener listener) {
        this(key, payload, offset, length, listener, -1);
    }

    private PendingSend(
            FrameKey key, ByteBuffer payload, int offset, int length, SendListener listener, int sharedLength) {
        this.key = key;
        this.payload = payload;
        this.offset = offset;
        this.length = length;
        this.listener = listener;
        this.sharedLength = sharedLength;
    }

    /** Creates a send of the location only. The receiver reads the {@code length} bytes from shared memory. */
    static PendingSend ofLocation(FrameKey key, LocationFrame location, int length, SendListener listener) {
        ByteBuffer bytes = location.encode();
        return new PendingSend(key, bytes, 0, bytes.remaining(), listener, length);
    }

    /** Whether the payload is the item's shared-memory location. */
    boolean isLocation() {
        return sharedLength >= 0;
    }

    /** Returns the size of the item itself in bytes, even if only its location is sent. */
    int itemLength() {
        return isLocation() ? sharedLength : length;
    }

    FrameKey key() {
        return key;
    }

    ByteBuffer payload() {
        return payload;
    }

    /** A view of the whole payload. */
    ByteBuffer bytes() {
        return payload.duplicate().clear().slice(offset, length);
    }

    /** Returns the bytes sent so far. */
    int bytesSent() {
        return bytesSent;
    }

    /** Returns the offset of the next chunk in {@link #payload()}. */
    int nextChunkOffset() {
        return offset + bytesSent;
    }

    int nextChunkLength(int maxBytes) {
        return Math.min(maxBytes, length - bytesSent);
    }

    /** Returns the injected fault for the next chunk. It is drawn once, and reused for retries. */
    LinkFaults.Fault injectedFault(LinkFaults faults, PeerId peer) {
        if (injectedFault == null) {
            injectedFault = faults.faultFor(peer, key, bytesSent);
        }
        return injectedFault;
    }

    /** Records that a chunk was sent, and returns whether it was the last. */
    boolean advance(int chunkBytes) {
        bytesSent += chunkBytes;
        injectedFault = null;
        return bytesSent == length;
    }

    void finish(SendListener.Outcome outcome) {
        listener.onDone(key, outcome);
    }
}
