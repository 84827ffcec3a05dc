package org.steelworks.data.shard.format;

/**
 * Packs token IDs into fixed-size shards. Documents may span blocks and shards. As in Steel-LLM, a full shard is sealed
 * only when the next ID arrives or packing ends. Not thread-safe.
 */
public final class Packer {

    /** Receives the packed tokens in order. */
    public interface ShardSink {
        /** Appends IDs to the current shard. */
        void tokens(int[] ids, int from, int to);

        /** Ends the current shard after {@code tokensInShard} IDs. The rest is padding. */
        void seal(long tokensInShard);
    }

    private final long tokensPerShard;
    private final ShardSink shards;
    private long tokensInShard;
    private long tokens;
    private long sealed;

    /** @param tokensPerShard the number of tokens per shard, a multiple of the block length */
    public Packer(long tokensPerShard, ShardSink shards) {
        this(tokensPerShard, shards, 0, 0);
    }

    /**
     * Resumes packing after {@code sealed} finished shards. Token IDs that belong to those shards are counted but not
     * written again.
     *
     * @param tokens the position of the next token, at most the end of the finished shards
     */
    public Packer(long tokensPerShard, ShardSink shards, long sealed, long tokens) {
        if (tokensPerShard < 1) {
            throw new IllegalArgumentException("a shard holds at least one token, got " + tokensPerShard);
        }
        this.tokensPerShard = tokensPerShard;
        this.shards = shards;
        this.sealed = sealed;
        this.tokens = tokens;
    }

    /** Appends all of {@code ids}. */
    public void append(int[] ids) {
        int from = (int) Math.min(ids.length, Math.max(0, sealed * tokensPerShard - tokens));
        tokens += from;
        while (tokensInShard + (ids.length - from) > tokensPerShard) {
            int freeTokens = (int) (tokensPerShard - tokensInShard);
            emit(ids, from, from + freeTokens);
            from += freeTokens;
            seal();
        }
        emit(ids, from, ids.length);
    }

    /** Ends the packing, and applies the rule to the unsealed last shard. */
    public RemainderRule.Decision finish(RemainderRule rule, boolean stopped) {
        RemainderRule.Decision decision = rule.decide(tokensInShard, tokensPerShard, stopped);
        if (decision.writeRemainder()) {
            seal();
        }
        if (decision.writePadding()) {
            seal();
        }
        return decision;
    }

    /** Ids appended so far. */
    public long tokens() {
        return tokens;
    }

    /** Shards sealed so far. */
    public long sealed() {
        return sealed;
    }

    private void emit(int[] ids, int from, int to) {
        if (from < to) {
            shards.tokens(ids, from, to);
            tokensInShard += to - from;
            tokens += to - from;
        }
    }

    private void seal() {
        shards.seal(tokensInShard);
        tokensInShard = 0;
        sealed++;
    }
}
