package org.steelworks.core.aeron;

import io.aeron.Aeron;

/**
 * The dependencies shared by all links of one sender.
 *
 * @param cipher the cipher for frames to other machines, or null
 */
record SenderContext(
        Aeron client,
        AeronSettings settings,
        LinkFaults faults,
        DataPlaneCounters counters,
        SharedMemory memory,
        FrameCipher cipher) {}
