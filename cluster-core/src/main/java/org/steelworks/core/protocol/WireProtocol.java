package org.steelworks.core.protocol;

import org.steelworks.core.frame.sbe.DataFrameDecoder;

/**
 * The version of the protocol between nodes and workers. Different builds can share a cluster if their versions match.
 * A node with another version cannot join.
 */
public final class WireProtocol {
    /**
     * The version of the control messages. Increment it whenever an older build would misinterpret a message, or could
     * not read one that it needs. Older builds log and drop unknown messages that they do not need.
     */
    public static final int MESSAGE_VERSION = 14;

    /** The version of the data-plane frames, from {@code steel-frames.xml}. */
    public static final int FRAME_VERSION = DataFrameDecoder.SCHEMA_VERSION;

    private WireProtocol() {}

    /** Returns both versions, such as {@code 3.1}. */
    public static String version() {
        return MESSAGE_VERSION + "." + FRAME_VERSION;
    }
}
