package org.steelworks.core.aeron;

import org.steelworks.core.frame.FrameKey;

/** Injects link faults for tests. The sender calls it once per chunk. Production uses {@link #NONE}. */
public interface LinkFaults {
    /** Injects no faults. */
    LinkFaults NONE = (peer, key, payloadOffset) -> Fault.PASS;

    /** The fault to apply to a chunk. */
    enum Fault {
        PASS,
        /** The chunk is not sent. */
        DROP,
        /** The chunk is sent twice. */
        DUPLICATE,
        /** The chunk is sent after {@link #delayNs()}, so later chunks overtake it. */
        DELAY,
        /** One bit is flipped after the checksum is computed. */
        CORRUPT
    }

    Fault faultFor(PeerId peer, FrameKey key, long payloadOffset);

    /** How long a delayed chunk is held, nanoseconds. */
    default long delayNs() {
        return 0;
    }
}
