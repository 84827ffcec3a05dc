package org.steelworks.data.shard;

import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import org.steelworks.data.growth.ListedShard;

/**
 * Checks that a run's list of shards fits in one cluster message of 16 MiB. That allows 100,000 shards with 100-byte
 * names.
 */
public final class ListingRule {
    /** Leaves 1 MiB for the rest of the message. */
    static final long MAX_BYTES = 15L << 20;

    /** The serialized size of a shard's hash and block count, including length and class tags. */
    static final int SHARD_BYTES = 48;

    /** The maximum number of per-shard messages in a list. */
    static final int MAX_MESSAGES = 20;

    private ListingRule() {}

    /**
     * Returns an error message with a remedy if the listing is too large, or an empty string if it fits.
     *
     * @param sets the shards of each set
     */
    public static String sizeError(List<List<ListedShard>> sets) {
        long shards = 0;
        long bytes = 0;
        for (List<ListedShard> set : sets) {
            shards += set.size();
            for (ListedShard shard : set) {
                bytes += SHARD_BYTES + shard.name().getBytes(StandardCharsets.UTF_8).length;
            }
        }
        return bytes <= MAX_BYTES
                ? ""
                : "the run would have " + shards + " shards, whose list takes " + bytes
                        + " bytes, and the limit for a message between nodes is " + MAX_BYTES
                        + ": pack the text into fewer shards, with a larger --blocks-per-shard";
    }

    /** Truncates a long list of messages, and appends the number omitted. */
    public static List<String> truncate(List<String> messages) {
        if (messages.size() <= MAX_MESSAGES) {
            return messages;
        }
        List<String> truncated = new ArrayList<>(messages.subList(0, MAX_MESSAGES));
        truncated.add("and " + (messages.size() - MAX_MESSAGES) + " more of this sort");
        return truncated;
    }
}
