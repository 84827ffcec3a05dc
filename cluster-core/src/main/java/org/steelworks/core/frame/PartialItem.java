package org.steelworks.core.frame;

import java.nio.ByteBuffer;
import org.agrona.DirectBuffer;

/** A partly received item and its reassembly buffer. Not thread-safe. */
public final class PartialItem {
    private final FrameKey key;
    private final int totalLength;
    private final ByteBuffer destination;
    private final int baseOffset;
    private final ReceivedRanges received = new ReceivedRanges();

    PartialItem(FrameKey key, int totalLength, ByteBuffer destination) {
        this.key = key;
        this.totalLength = totalLength;
        this.destination = destination;
        this.baseOffset = destination.position();
    }

    /** The result of adding a chunk. */
    public enum Progress {
        /** The chunk added bytes, and more are missing. */
        PARTIAL,
        /** The chunk completed the item. */
        COMPLETE,
        /** All its bytes had been received before. Nothing was written. */
        DUPLICATE,
        /** The item has too many gaps to track. Nothing was written. */
        SCATTERED
    }

    public FrameKey key() {
        return key;
    }

    /** Returns the item's size in bytes. */
    public int totalLength() {
        return totalLength;
    }

    /** Returns the destination buffer. The item starts at its position. */
    public ByteBuffer destination() {
        return destination;
    }

    public long receivedBytes() {
        return received.bytes();
    }

    /** Copies a chunk to its offset in the destination buffer. */
    public Progress accept(DirectBuffer source, int sourceOffset, long payloadOffset, int chunkLength) {
        if (chunkLength > 0 && received.contains(payloadOffset, payloadOffset + chunkLength)) {
            return Progress.DUPLICATE;
        }
        if (!received.add(payloadOffset, payloadOffset + chunkLength)) {
            return Progress.SCATTERED;
        }
        source.getBytes(sourceOffset, destination, baseOffset + (int) payloadOffset, chunkLength);
        return received.bytes() == totalLength ? Progress.COMPLETE : Progress.PARTIAL;
    }
}
