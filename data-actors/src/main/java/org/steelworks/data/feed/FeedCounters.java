package org.steelworks.data.feed;

import java.util.concurrent.atomic.AtomicLongArray;

/** A feed agent's cumulative counters over all runs. Written by the agent's thread and readable from any thread. */
public final class FeedCounters {
    /** The available counters. */
    public enum Counter {
        /** Leaves requested. */
        ASKED,
        /** Requested leaves that were already queued or in flight to the same member. */
        REPEATED,
        /** Requested leaves dropped because the member's queue was full. The earliest steps are kept. */
        TURNED_AWAY,
        /** Invalid requests: undecodable, or for leaves or steps that do not exist. */
        MALFORMED,
        /** Leaves read from shards. */
        READ,
        /** Leaves written completely to a member's Aeron log buffer. */
        LOGGED,
        /** Leaves abandoned in flight because the generation ended or the member left. */
        DROPPED
    }

    private final AtomicLongArray values = new AtomicLongArray(Counter.values().length);

    public long get(Counter counter) {
        return values.get(counter.ordinal());
    }

    void add(Counter counter) {
        values.incrementAndGet(counter.ordinal());
    }
}
