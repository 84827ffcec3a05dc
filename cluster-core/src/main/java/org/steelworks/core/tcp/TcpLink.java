package org.steelworks.core.tcp;

import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.function.Predicate;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.steelworks.core.frame.FrameKey;

/**
 * A set of parallel connections to one peer, each on its own I/O thread. The link is open only while all connections
 * are open. If one fails, the link drops its queued items and reconnects later. It never retransmits by itself. All
 * methods are non-blocking and must be called on the thread that owns the {@link TcpTransport}.
 */
public final class TcpLink implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(TcpLink.class);

    private static final long FIRST_RETRY_NS = TimeUnit.MILLISECONDS.toNanos(100);
    private static final long MAX_RETRY_NS = TimeUnit.SECONDS.toNanos(60);

    /**
     * The minimum duration of a reported outage. A shorter one usually means that the peer was killed, and the next
     * generation excludes that peer.
     */
    private static final long OUTAGE_NS = TimeUnit.SECONDS.toNanos(3);

    /** Called when an item's memory may be reused. */
    @FunctionalInterface
    public interface SendCallback {
        /** @param delivered whether the peer has read the item; it may still have refused it */
        void accept(boolean delivered);
    }

    private final TcpTransport transport;
    private final String address;
    private final int streamId;
    private final int laneCount;
    private final List<Lane> lanes = new ArrayList<>();
    private final Map<FrameKey, Queued> queued = new HashMap<>();
    private int openLanes;
    /** The time at which the link was last created, opened or lost. */
    private long lastStateChangeNs;

    private long retryAtNs;
    private long retryDelayNs = FIRST_RETRY_NS;
    private String failure = "";
    private boolean closed;

    private record Queued(OutboundItem item, Lane lane) {}

    TcpLink(TcpTransport transport, String address, int streamId, int laneCount) {
        this.transport = transport;
        this.address = address;
        this.streamId = streamId;
        this.laneCount = laneCount;
        this.lastStateChangeNs = transport.nowNs();
        connect();
    }

    public boolean isOpen() {
        return openLanes == laneCount;
    }

    /** Returns the cause if the link has been down for several seconds, or else an empty string. */
    public String outageReason() {
        return isOpen() || transport.nowNs() - lastStateChangeNs < OUTAGE_NS ? "" : failure;
    }

    /** Whether a connection attempt has ever failed, or a connection was lost. */
    public boolean hasFailed() {
        return !failure.isEmpty();
    }

    /** Whether the item is queued here, in a socket buffer or on the network. */
    public boolean isInFlight(FrameKey key) {
        return queued.containsKey(key);
    }

    public int queued() {
        return queued.size();
    }

    /**
     * Queues an item. The link must be open, and the item must not already be {@link #isInFlight in flight}.
     *
     * @param bytes the payload, from position to limit. It must not change while the peer needs it, or until
     *     {@code callback} is called
     */
    public void send(FrameKey key, ByteBuffer bytes, SendCallback callback) {
        Lane leastLoaded = lanes.get(0);
        for (Lane lane : lanes) {
            leastLoaded = lane.bytes < leastLoaded.bytes ? lane : leastLoaded;
        }
        OutboundItem item = new OutboundItem(key, bytes.slice(), callback);
        queued.put(key, new Queued(item, leastLoaded));
        leastLoaded.bytes += item.bytes.capacity();
        leastLoaded.connection.send(item);
    }

    /** Drops the items that match. */
    public void cancel(Predicate<FrameKey> filter) {
        for (Queued entry : List.copyOf(queued.values())) {
            if (filter.test(entry.item.key)) {
                entry.item.cancel();
                complete(entry, false);
            }
        }
    }

    private void complete(Queued entry, boolean delivered) {
        if (queued.remove(entry.item.key, entry)) {
            entry.lane.bytes -= entry.item.bytes.capacity();
            entry.item.callback.accept(delivered);
        }
    }

    /** Reconnects if the link is down and the retry delay has elapsed. */
    public void doWork(long nowNs) {
        if (lanes.isEmpty() && !closed && nowNs - retryAtNs >= 0) {
            connect();
        }
    }

    private void connect() {
        for (int i = 0; i < laneCount; i++) {
            lanes.add(new Lane());
        }
        List<OutboundConnection> connections =
                lanes.stream().map(lane -> lane.connection).toList();
        transport.resolve(address, resolved -> connections.forEach(connection -> connection.connect(resolved)));
    }

    private void fail(String reason) {
        long nowNs = transport.nowNs();
        if (isOpen()) {
            LOG.info("the TCP link to {} is lost: {}", address, reason);
            // Reset the backoff only if the link stayed up for a long time.
            retryDelayNs = nowNs - lastStateChangeNs >= MAX_RETRY_NS ? FIRST_RETRY_NS : retryDelayNs;
            lastStateChangeNs = nowNs;
        }
        failure = reason;
        retryAtNs = nowNs + retryDelayNs;
        retryDelayNs = Math.min(2 * retryDelayNs, MAX_RETRY_NS);
        disconnect();
    }

    private void disconnect() {
        lanes.forEach(lane -> lane.connection.disconnect());
        lanes.clear();
        openLanes = 0;
        cancel(key -> true);
    }

    @Override
    public void close() {
        closed = true;
        disconnect();
    }

    /** One connection. Its events are handled on the owner's thread, unless the link has dropped it by then. */
    private final class Lane implements OutboundConnection.Observer {
        private final OutboundConnection connection =
                new OutboundConnection(transport.nextSender(), transport.handshake(streamId), this);
        private long bytes;

        private void post(Runnable event) {
            transport.post(() -> {
                if (lanes.contains(this)) {
                    event.run();
                }
            });
        }

        @Override
        public void onOpen() {
            post(() -> {
                openLanes++;
                if (isOpen()) {
                    lastStateChangeNs = transport.nowNs();
                }
            });
        }

        @Override
        public void onDelivered(OutboundItem item) {
            post(() -> complete(new Queued(item, this), true));
        }

        @Override
        public void onClosed(String reason) {
            post(() -> fail(reason));
        }
    }
}
