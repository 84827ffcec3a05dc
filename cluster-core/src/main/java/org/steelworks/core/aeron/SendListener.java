package org.steelworks.core.aeron;

import org.steelworks.core.frame.FrameKey;

/** Notified when the buffer of a {@link SendResult#SENT} item may be reused. */
@FunctionalInterface
public interface SendListener {
    /** A no-op listener, for buffers that are never modified. */
    SendListener NONE = (key, outcome) -> {};

    /** The outcome of a send. */
    enum Outcome {
        /**
         * All bytes were written to the Aeron log buffer, or were read from the TCP connection. This is not an
         * acknowledgement: the receiver may still request the item again.
         */
        LOGGED,
        /** The item's generation was cancelled, the peer is gone, or the same item is already queued. */
        DROPPED
    }

    /** Called once per item, on the thread of the data plane, possibly before {@code send} returns. */
    void onDone(FrameKey key, Outcome outcome);
}
