package org.steelworks.core.reward;

import java.util.Optional;

/**
 * A run's record of what environments and reward programs have replied. An entry covers one micro-batch, and is one line
 * of JSON. It <i>fits</i> if generating with its replies gives the tokens that it was made for. Entries are only
 * appended, and every worker uses the oldest that fits, so all workers compute the same step.
 */
public interface ReplyRecord {
    /** The maximum size of an entry in UTF-8. */
    int MAX_ENTRY_BYTES = 64 << 20;

    /** A micro-batch that was played live, and its entry. */
    record Played<T>(T result, String entry) {}

    /** Plays one micro-batch with the current weights. */
    interface Player<T> {
        /** Plays with the replies of an entry, and contacts nothing. Returns empty if the entry does not fit. */
        Optional<T> repeat(String entry);

        /** Plays against the outside world. The entry fits, and repeating it gives the same result. */
        Played<T> playLive();
    }

    /**
     * Returns the result of the oldest entry that fits. If none does, it first plays live, and waits until the new entry
     * is durable.
     *
     * @param onProgress called periodically while waiting. It throws to cancel the wait
     * @throws RewardFailed if the record is damaged, or if it is read-only and no entry fits
     */
    <T> T play(ReplyKey key, Player<T> player, Runnable onProgress);
}
