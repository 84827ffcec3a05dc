package org.steelworks.core.tcp;

import java.nio.ByteBuffer;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Predicate;
import org.steelworks.core.frame.FrameKey;

/**
 * Tracks the transfers in progress on all incoming connections. An item has one writer at a time, even if two peers
 * send it. Otherwise the slower transfer could overwrite a buffer that a later step has reused.
 */
final class Arrivals {
    private final TcpSink sink;
    private final Executor owner;
    private final int maxConnections;
    private final AtomicInteger connections = new AtomicInteger();
    private final AtomicLong reads = new AtomicLong();
    /** Keyed by {@link FrameKey#withoutSender}. Accessed only on the owner's thread. */
    private final Map<FrameKey, Arrival> granted = new HashMap<>();

    Arrivals(TcpSink sink, Executor owner, int maxConnections) {
        this.sink = sink;
        this.owner = owner;
        this.maxConnections = maxConnections;
    }

    // ---- the connections' threads

    /** Counts a connection until {@link #leave}, and returns whether it is within the limit. */
    boolean admit() {
        return connections.incrementAndGet() <= maxConnections;
    }

    void leave() {
        connections.decrementAndGet();
    }

    /** Requests a destination buffer from the sink, then runs {@code answered}. Both happen on the owner thread. */
    void offer(Arrival arrival, Runnable answered) {
        owner.execute(() -> {
            ByteBuffer memory = isReceiving(arrival.key) ? null : sink.destination(arrival.key, arrival.total);
            if (memory != null) {
                granted.put(arrival.key.withoutSender(), arrival);
                arrival.grant(memory);
            }
            answered.run();
        });
    }

    void progressed() {
        reads.incrementAndGet();
    }

    void ended(Arrival arrival, boolean complete) {
        owner.execute(() -> end(arrival, complete));
    }

    // ---- the owner's thread

    private void end(Arrival arrival, boolean complete) {
        if (!granted.remove(arrival.key.withoutSender(), arrival)) {
            return;
        }
        if (complete) {
            sink.onComplete(arrival.key, arrival.revoke());
        } else {
            sink.onAbandoned(arrival.key, arrival.revoke());
        }
    }

    boolean isReceiving(FrameKey key) {
        return !granted.isEmpty() && granted.containsKey(key.withoutSender());
    }

    void abandon(Predicate<FrameKey> filter) {
        for (Arrival arrival : List.copyOf(granted.values())) {
            if (filter.test(arrival.key)) {
                end(arrival, false);
            }
        }
    }

    /** Returns and resets the count of socket reads that delivered bytes of a wanted item. */
    long takeReads() {
        return reads.getAndSet(0);
    }
}
