package org.steelworks.data.feed;

/**
 * Resource limits of the feed.
 *
 * @param maxBuffers the maximum number of buffered leaves per run
 * @param maxBufferBytes the maximum total size of those buffers, unless a single leaf is larger
 * @param stepsPerMember the size of a member's request queue, in whole steps. With less than a step, a member that
 *     repeats all its requests would receive the same leaves forever.
 * @param commandQueueCapacity the capacity of the agent's command queue
 * @param readerThreads the number of shard reader threads for all runs. Each has at most one file open.
 */
public record FeedLimits(
        int maxBuffers, long maxBufferBytes, int stepsPerMember, int commandQueueCapacity, int readerThreads) {
    /** Allows 64 MiB per run. Workers prefetch fewer than 8 steps. */
    public static final FeedLimits STANDARD = new FeedLimits(64, 64L << 20, 8, 256, 32);

    public FeedLimits {
        if (maxBuffers < 1
                || maxBufferBytes < 1
                || stepsPerMember < 1
                || commandQueueCapacity < 1
                || readerThreads < 1) {
            throw new IllegalArgumentException("feed limits must be at least 1, got " + maxBuffers + ", "
                    + maxBufferBytes + ", " + stepsPerMember + ", " + commandQueueCapacity + " and " + readerThreads);
        }
    }

    /** Returns the capacity of a member's request queue, given the number of leaves per step. */
    int requestQueueCapacity(int leaves) {
        return (int) Math.min(Integer.MAX_VALUE, (long) stepsPerMember * leaves);
    }

    /** Returns the number of buffers within the limits, which is at least one. */
    int bufferCountFor(int leafBytes) {
        return (int) Math.max(1, Math.min(maxBuffers, maxBufferBytes / leafBytes));
    }
}
