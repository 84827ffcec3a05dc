package org.steelworks.data.shard.format;

/** How the last shard is handled when it is partly filled or empty. */
public enum RemainderRule {
    /** Pads the remainder and writes it once. */
    KEEP_ONCE,
    /**
     * Steel-LLM with one process. The remainder is always written. If it fills over 5% of a shard, a padding-only shard
     * follows.
     */
    ORIGINAL_SINGLE,
    /**
     * Steel-LLM with several processes. The remainder is written if it fills over 5% of a shard, and discarded
     * otherwise.
     */
    ORIGINAL_MULTIPLE;

    private static final double ORIGINAL_THRESHOLD = 0.05;

    /**
     * The action for the last shard, with its reason.
     *
     * @param writeRemainder whether to write the remaining tokens, padded
     * @param writePadding whether to append a padding-only shard
     */
    public record Decision(boolean writeRemainder, boolean writePadding, String reason) {}

    /**
     * Decides on a shard with {@code usedTokens} of {@code tokensPerShard} ids.
     *
     * @param stopped whether an error ended the packing early
     */
    public Decision decide(long usedTokens, long tokensPerShard, boolean stopped) {
        String fill = "the last shard has " + usedTokens + " of " + tokensPerShard + " tokens";
        boolean aboveThreshold = !stopped && (double) usedTokens / tokensPerShard > ORIGINAL_THRESHOLD;
        return switch (this) {
            case KEEP_ONCE ->
                new Decision(
                        usedTokens > 0,
                        false,
                        usedTokens > 0
                                ? "the last shard has " + usedTokens
                                        + " tokens, and is padded; blocks of only padding are not samples"
                                : "all shards are full");
            case ORIGINAL_SINGLE ->
                new Decision(
                        true,
                        aboveThreshold,
                        aboveThreshold
                                ? fill + ", which is over 5 %, so it is padded and followed by a shard of padding"
                                : fill + ", and is padded");
            case ORIGINAL_MULTIPLE ->
                new Decision(
                        aboveThreshold,
                        false,
                        aboveThreshold
                                ? fill + ", which is over 5 %, so it is padded and written"
                                : fill + ", and is discarded"
                                        + (stopped
                                                ? " because an error ended the process"
                                                : " because that is at most 5 %"));
        };
    }
}
