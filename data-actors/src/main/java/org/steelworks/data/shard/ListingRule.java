package org.steelworks.data.shard;

import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import org.steelworks.data.growth.ListedShard;

/**
 * Decides whether the shards of a run can be told from one node to another: all of them are listed in one message, which has
 * 16 MiB at most. That is enough for 100,000 shards with names of a hundred bytes.
 */
public final class ListingRule {
    /** Leaves a mebibyte for what else the message says. */
    static final long MOST_BYTES = 15L << 20;

    /** A shard's hash and blocks, and the lengths and classes around them. */
    static final int SHARD_BYTES = 48;

    /** Sentences that name a shard each. */
    static final int MOST_SENTENCES = 20;

    private ListingRule() {}

    /**
     * Why these sets are too long to be told, with what to do; empty where they are not.
     *
     * @param sets the shards of each set
     */
    public static String refusal(List<List<ListedShard>> sets) {
        long shards = 0;
        long bytes = 0;
        for (List<ListedShard> set : sets) {
            shards += set.size();
            for (ListedShard shard : set) {
                bytes += SHARD_BYTES + shard.name().getBytes(StandardCharsets.UTF_8).length;
            }
        }
        return bytes <= MOST_BYTES
                ? ""
                : "the run would have " + shards + " shards, whose list takes " + bytes
                        + " bytes, and the limit for a message between nodes is " + MOST_BYTES
                        + ": pack the text into fewer shards, with a larger --blocks-per-shard";
    }

    /** The first of many sentences, and how many more there are. */
    public static List<String> shortened(List<String> sentences) {
        if (sentences.size() <= MOST_SENTENCES) {
            return sentences;
        }
        List<String> first = new ArrayList<>(sentences.subList(0, MOST_SENTENCES));
        first.add("and " + (sentences.size() - MOST_SENTENCES) + " more of this sort");
        return first;
    }
}
