package org.steelworks.core.aeron;

import java.util.EnumMap;
import java.util.Map;
import java.util.concurrent.atomic.AtomicLongArray;
import org.steelworks.core.frame.FrameRejection;

/** Cumulative counters of a data plane. Only its thread writes them, and any thread may read them. */
public final class DataPlaneCounters {
    public enum Counter {
        FRAMES_OUT,
        BYTES_OUT,
        ITEMS_OUT,
        /** Bytes of items that a peer has read from a TCP connection. */
        TCP_BYTES_OUT,
        /** TCP connections that ended without having authenticated. */
        REFUSED_CONNECTIONS,
        /** Items dropped before all their bytes were in the log. */
        DROPPED_ITEMS,
        /** Items rejected because a peer's queue was full. */
        BACK_PRESSURED,
        /** Aeron publications that were reopened. */
        REOPENED,
        FRAMES_IN,
        BYTES_IN,
        ITEMS_IN,
        /** Non-duplicate chunks received for items that are still incomplete. */
        PARTS_IN,
        /** Valid frames whose bytes had all been received before. */
        DUPLICATE_FRAMES,
        /** Partly received items that were evicted, or whose generation ended. */
        ABANDONED_ITEMS
    }

    private static final Counter[] COUNTERS = Counter.values();

    private final AtomicLongArray values = new AtomicLongArray(COUNTERS.length);
    private final AtomicLongArray refusals = new AtomicLongArray(FrameRejection.values().length);

    public long get(Counter counter) {
        return values.get(counter.ordinal());
    }

    /** Frames refused for this reason. */
    public long refused(FrameRejection reason) {
        return refusals.get(reason.ordinal());
    }

    /** Frames refused for any reason. */
    public long refused() {
        long sum = 0;
        for (int i = 0; i < refusals.length(); i++) {
            sum += refusals.get(i);
        }
        return sum;
    }

    public Map<Counter, Long> snapshot() {
        Map<Counter, Long> snapshot = new EnumMap<>(Counter.class);
        for (Counter counter : COUNTERS) {
            snapshot.put(counter, get(counter));
        }
        return snapshot;
    }

    void add(Counter counter, long amount) {
        int index = counter.ordinal();
        values.setOpaque(index, values.getOpaque(index) + amount);
    }

    /** Counts an intact item whose content does not decode. */
    void refuseMalformed() {
        refuse(FrameRejection.BOUNDS);
    }

    void refuse(FrameRejection reason) {
        int index = reason.ordinal();
        refusals.setOpaque(index, refusals.getOpaque(index) + 1);
    }
}
