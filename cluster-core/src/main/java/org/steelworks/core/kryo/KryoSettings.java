package org.steelworks.core.kryo;

import com.typesafe.config.Config;

/**
 * The limits for one message.
 *
 * @param maxWriteBytes the maximum bytes of an outgoing message. The sender rejects larger ones
 * @param maxReadBytes the maximum bytes of an incoming message, which may differ from the sender's limit
 * @param maxDepth the maximum nesting depth
 */
record KryoSettings(int maxWriteBytes, int maxReadBytes, int maxDepth) {
    /**
     * The lower bound for the message size limit. Smaller settings are raised to it, so that the largest messages of a
     * run with the maximum number of buckets or shards are not dropped.
     */
    static final int MIN_MESSAGE_LIMIT_BYTES = 16 << 20;

    /** The bytes of a frame that are reserved for the sender and receiver addresses and other headers. */
    static final int FRAME_HEADER_BYTES = 16 << 10;

    private static final String FRAME_SIZE_KEY = "pekko.remote.artery.advanced.maximum-frame-size";

    /** At up to about ten stack frames per level, this depth fits easily into the smallest thread stack. */
    private static final int MAX_DEPTH_LIMIT = 256;

    KryoSettings {
        if (maxWriteBytes < 1 || maxReadBytes < 1 || maxDepth < 1 || maxDepth > MAX_DEPTH_LIMIT) {
            throw new IllegalArgumentException(
                    "steel.wire needs max-message-bytes >= 1 and max-depth in 1.." + MAX_DEPTH_LIMIT + ", it has "
                            + maxReadBytes + " and " + maxDepth + "; " + FRAME_SIZE_KEY + " leaves " + maxWriteBytes);
        }
    }

    /** Reads the settings. The write limit is capped by the frame size, because the transport drops larger messages. */
    static KryoSettings from(Config root) {
        Config wire = root.getConfig("steel.wire");
        int limit = Math.max(MIN_MESSAGE_LIMIT_BYTES, Math.toIntExact(wire.getBytes("max-message-bytes")));
        long frame = root.hasPath(FRAME_SIZE_KEY) ? root.getBytes(FRAME_SIZE_KEY) - FRAME_HEADER_BYTES : limit;
        return new KryoSettings((int) Math.min(limit, frame), limit, wire.getInt("max-depth"));
    }
}
