package org.steelworks.core.simulation;

import java.util.Optional;
import java.util.function.LongSupplier;
import org.steelworks.core.protocol.ReplyChunk;
import org.steelworks.core.reward.ReplyRecord;

/**
 * The episodes of one leaf. A token is one bit, so an entry of other weights often fits. An entry has the tokens, the
 * replies and some padding.
 *
 * @param policy a hash of everything but the replies on which the tokens depend
 * @param outside draws all replies of an episode
 */
record SimEpisode(long policy, LongSupplier outside) implements ReplyRecord.Player<Long> {
    private static final int TURNS = 2;
    private static final int BITS_PER_REPLY = 8;

    /** One in so many entries needs three chunks. */
    private static final int LARGE_ENTRY_INTERVAL = 400;

    private long tokens(long replies) {
        long tokens = 0;
        for (int turn = 0; turn < TURNS; turn++) {
            long earlierReplies = replies & ((1L << (BITS_PER_REPLY * turn)) - 1);
            tokens = 2 * tokens + (SimValues.mix(policy + 31 * earlierReplies + turn) & 1);
        }
        return tokens;
    }

    private static long result(long tokens, long replies) {
        return SimValues.mix(SimValues.mix(replies) + tokens);
    }

    @Override
    public Optional<Long> repeat(String entry) {
        String[] fields = entry.split(",", 4);
        long tokens = Long.parseLong(fields[1]);
        long replies = Long.parseLong(fields[2]);
        return tokens(replies) == tokens ? Optional.of(result(tokens, replies)) : Optional.empty();
    }

    @Override
    public ReplyRecord.Played<Long> playLive() {
        long replies = outside.getAsLong();
        int padding = replies % LARGE_ENTRY_INTERVAL == 1 ? 2 * ReplyChunk.MAX_BYTES : 0;
        return new ReplyRecord.Played<>(
                result(tokens(replies), replies),
                "[0," + tokens(replies) + "," + replies + ",0" + " ".repeat(padding) + "]");
    }
}
