package org.steelworks.core.frame;

import org.steelworks.core.leaf.LeafTree;

/**
 * Identifies a data plane item. Equal keys imply equal bytes, so an item may be resent at any time, and a receiver may
 * combine chunks from different transmissions.
 *
 * @param kind the payload type
 * @param runTag the tag derived from the run ID
 * @param generation the membership generation in which the item was sent
 * @param step the training step
 * @param sender the sender's member index, or {@link #NONE} if it is not a member
 * @param bucket the bucket ordinal, or {@link #NONE}
 * @param nodeLevel the level of the leaf tree node, or {@link #NONE}
 * @param nodeIndex the index of the leaf tree node, or {@link #NONE}
 * @param leaf the leaf, a request number, or {@link #NONE}
 */
public record FrameKey(
        FrameKind kind,
        long runTag,
        long generation,
        long step,
        int sender,
        int bucket,
        int nodeLevel,
        int nodeIndex,
        int leaf) {
    /** The field does not apply. */
    public static final int NONE = -1;

    public static FrameKey block(long runTag, long generation, long step, int sender, int leaf) {
        return new FrameKey(FrameKind.BLOCK, runTag, generation, step, sender, NONE, NONE, NONE, leaf);
    }

    /** Returns the key of a sender's numbered request for token blocks. */
    public static FrameKey credit(long runTag, long generation, long step, int sender, int request) {
        return new FrameKey(FrameKind.CREDIT, runTag, generation, step, sender, NONE, NONE, NONE, request);
    }

    public static FrameKey gradient(
            long runTag, long generation, long step, int sender, int bucket, LeafTree.Node root) {
        return new FrameKey(
                FrameKind.GRADIENT, runTag, generation, step, sender, bucket, root.level(), root.index(), NONE);
    }

    public static FrameKey reduced(long runTag, long generation, long step, int sender, int bucket) {
        return ofBucket(FrameKind.REDUCED, runTag, generation, step, sender, bucket);
    }

    public static FrameKey weights(long runTag, long generation, long step, int sender, int bucket) {
        return ofBucket(FrameKind.WEIGHTS, runTag, generation, step, sender, bucket);
    }

    public static FrameKey shared(long runTag, long generation, long step, int sender, int bucket) {
        return ofBucket(FrameKind.SHARED, runTag, generation, step, sender, bucket);
    }

    public static FrameKey state(long runTag, long generation, long step, int sender, int bucket) {
        return ofBucket(FrameKind.STATE, runTag, generation, step, sender, bucket);
    }

    public static FrameKey prepared(long runTag, long generation, long step, int sender) {
        return ofBucket(FrameKind.PREPARED, runTag, generation, step, sender, NONE);
    }

    /** Returns the key of a sender's numbered request for missing items. */
    public static FrameKey missing(long runTag, long generation, long step, int sender, int request) {
        return new FrameKey(FrameKind.MISSING, runTag, generation, step, sender, NONE, NONE, NONE, request);
    }

    /**
     * Returns the key of an item that is exchanged with a router.
     *
     * @param senderStream the stream ID of the sender's inbox
     * @param senderId a random number that distinguishes senders with the same stream ID
     * @param number counts the sender's items
     */
    public static FrameKey ofRouting(FrameKind kind, int senderStream, long senderId, long number) {
        return new FrameKey(kind, senderId, 0, number, senderStream, NONE, NONE, NONE, NONE);
    }

    /** Returns this key without its sender. Two peers may send the same bulk item to the same destination buffer. */
    public FrameKey withoutSender() {
        return new FrameKey(kind, runTag, generation, step, NONE, bucket, nodeLevel, nodeIndex, leaf);
    }

    private static FrameKey ofBucket(FrameKind kind, long runTag, long generation, long step, int sender, int bucket) {
        return new FrameKey(kind, runTag, generation, step, sender, bucket, NONE, NONE, NONE);
    }
}
