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
final class IncomingTransfers {
    private final TcpSink sink;
    private final Executor ownerExecutor;
    private final int maxConnections;
    private final AtomicInteger connections = new AtomicInteger();
    private final AtomicLong reads = new AtomicLong();
    /** Keyed by {@link FrameKey#withoutSender}. Accessed only on the owner's thread. */
    private final Map<FrameKey, IncomingTransfer> activeTransfers = new HashMap<>();

    IncomingTransfers(TcpSink sink, Executor ownerExecutor, int maxConnections) {
        this.sink = sink;
        this.ownerExecutor = ownerExecutor;
        this.maxConnections = maxConnections;
    }

    // ---- the connections' threads

    /** Counts a connection until {@link #unregisterConnection}, and returns whether it is within the limit. */
    boolean registerConnection() {
        return connections.incrementAndGet() <= maxConnections;
    }

    void unregisterConnection() {
        connections.decrementAndGet();
    }

    /** Requests a destination buffer from the sink, then runs {@code callback}. Both happen on the owner thread. */
    void requestBuffer(IncomingTransfer transfer, Runnable callback) {
        ownerExecutor.execute(() -> {
            ByteBuffer buffer = isReceiving(transfer.key) ? null : sink.destination(transfer.key, transfer.totalBytes);
            if (buffer != null) {
                activeTransfers.put(transfer.key.withoutSender(), transfer);
                transfer.grant(buffer);
            }
            callback.run();
        });
    }

    void recordRead() {
        reads.incrementAndGet();
    }

    void onTransferEnded(IncomingTransfer transfer, boolean complete) {
        ownerExecutor.execute(() -> end(transfer, complete));
    }

    // ---- the owner's thread

    private void end(IncomingTransfer transfer, boolean complete) {
        if (!activeTransfers.remove(transfer.key.withoutSender(), transfer)) {
            return;
        }
        if (complete) {
            sink.onComplete(transfer.key, transfer.revoke());
        } else {
            sink.onAbandoned(transfer.key, transfer.revoke());
        }
    }

    boolean isReceiving(FrameKey key) {
        return !activeTransfers.isEmpty() && activeTransfers.containsKey(key.withoutSender());
    }

    void abandon(Predicate<FrameKey> filter) {
        for (IncomingTransfer transfer : List.copyOf(activeTransfers.values())) {
            if (filter.test(transfer.key)) {
                end(transfer, false);
            }
        }
    }

    /** Returns and resets the count of socket reads that delivered bytes of a wanted item. */
    long takeReads() {
        return reads.getAndSet(0);
    }
}
