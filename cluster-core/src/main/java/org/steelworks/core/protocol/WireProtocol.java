package org.steelworks.core.protocol;

import org.steelworks.core.frame.sbe.DataFrameDecoder;

/**
 * What nodes and workers of this program speak with each other. Nodes of other builds are in one cluster where this is the
 * same; one that speaks another is not let in.
 */
public final class WireProtocol {
    /**
     * Messages of the control link. One more whenever a build of before would misunderstand one of them, or cannot read one that
     * it needs. One that it does not need, it drops and logs.
     */
    public static final int MESSAGES = 8;

    /** Frames of the data plane: the version in {@code steel-frames.xml}. */
    public static final int FRAMES = DataFrameDecoder.SCHEMA_VERSION;

    private WireProtocol() {}

    /** Both, such as {@code 3.1}. */
    public static String version() {
        return MESSAGES + "." + FRAMES;
    }
}
