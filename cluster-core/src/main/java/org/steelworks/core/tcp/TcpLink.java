package org.steelworks.core.tcp;

import java.net.InetSocketAddress;
import java.nio.ByteBuffer;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.concurrent.TimeUnit;
import java.util.function.Predicate;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.steelworks.core.frame.FrameKey;
import org.steelworks.core.frame.FrameKind;

/**
 * A set of parallel connections to one peer, which take items from one queue. The link is open while its base
 * connections are, each on its own I/O thread. If one of them fails, the link drops its queued items and reconnects
 * later. It adds the connections that its {@link LinkWindow} asks for. If one of those fails, the link drops only that
 * connection's items, and adds none for a minute. It never retransmits by itself. All methods are non-blocking and must
 * be called on the thread that owns the {@link TcpTransport}.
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
    private final int baseLanes;
    private final LinkWindow window;
    private final List<Lane> lanes = new ArrayList<>();
    private final Map<FrameKey, OutboundItem> queued = new HashMap<>();
    /** The times at which items were acknowledged, oldest first. It has only those of the last round trip. */
    private final Map<FrameKey, Long> justDelivered = new LinkedHashMap<>();

    /** Guards the items that no connection has taken yet, and {@link Lane#dropped}. */
    private final Object lock = new Object();

    private final Queue<OutboundItem> stepItems = new ArrayDeque<>();
    private final Queue<OutboundItem> stateItems = new ArrayDeque<>();
    private InetSocketAddress resolved;
    private int openBaseLanes;
    private long growAtNs;
    /** The time at which the link was last created, opened or lost. */
    private long lastStateChangeNs;

    private long retryAtNs;
    private long retryDelayNs = FIRST_RETRY_NS;
    private String failure = "";
    private boolean closed;

    TcpLink(TcpTransport transport, String address, int streamId, int baseLanes, LinkWindow window) {
        this.transport = transport;
        this.address = address;
        this.streamId = streamId;
        this.baseLanes = baseLanes;
        this.window = window;
        this.lastStateChangeNs = transport.nowNs();
        this.growAtNs = lastStateChangeNs;
        connect();
    }

    public boolean isOpen() {
        return openBaseLanes == baseLanes;
    }

    /** See {@link LinkWindow#roundTripNs}. */
    public long roundTripNs() {
        return window.roundTripNs();
    }

    int connections() {
        return lanes.size();
    }

    /** Returns the cause if the link has been down for several seconds, or else an empty string. */
    public String outageReason() {
        return isOpen() || transport.nowNs() - lastStateChangeNs < OUTAGE_NS ? "" : failure;
    }

    /** Whether a connection attempt has ever failed, or a connection was lost. */
    public boolean hasFailed() {
        return !failure.isEmpty();
    }

    /**
     * Whether the item is queued here, in a socket buffer or on the network. For a distant peer, that lasts one round trip
     * beyond the acknowledgement, which may overtake a request that the peer sent before the item arrived.
     */
    public boolean isInFlight(FrameKey key) {
        return queued.containsKey(key) || justDelivered.containsKey(key);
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
        if (queued.isEmpty()) {
            window.onBusy(transport.nowNs());
        }
        OutboundItem item = new OutboundItem(key, bytes.slice(), callback);
        queued.put(key, item);
        synchronized (lock) {
            (key.kind() == FrameKind.STATE ? stateItems : stepItems).add(item);
        }
        lanes.forEach(lane -> lane.connection.wake());
    }

    /** Drops the items that match. */
    public void cancel(Predicate<FrameKey> filter) {
        cancelItems(item -> filter.test(item.key));
    }

    private void cancelItems(Predicate<OutboundItem> filter) {
        for (OutboundItem item : List.copyOf(queued.values())) {
            if (filter.test(item)) {
                item.cancel();
                complete(item, false);
            }
        }
    }

    private void complete(OutboundItem item, boolean delivered) {
        if (queued.remove(item.key, item)) {
            if (delivered) {
                window.onDelivered(item.bytes.capacity(), transport.nowNs());
                justDelivered.put(item.key, transport.nowNs());
            }
            item.callback.accept(delivered);
        }
    }

    /** Reconnects after the retry delay if the link is down, or else adjusts the number of connections. */
    public void doWork(long nowNs) {
        if (lanes.isEmpty() && !closed && nowNs - retryAtNs >= 0) {
            connect();
        } else if (isOpen()) {
            resize(nowNs);
        }
        Iterator<Long> times = justDelivered.values().iterator();
        while (times.hasNext() && nowNs - times.next() >= roundTripNs()) {
            times.remove();
        }
    }

    private void resize(long nowNs) {
        int wanted = Math.max(baseLanes, window.connections());
        while (lanes.size() < wanted && nowNs - growAtNs >= 0 && transport.extraLanes.tryAcquire()) {
            Lane lane = new Lane(true);
            lanes.add(lane);
            lane.connection.connect(resolved);
        }
        // The first round trips may have been measured on a busy machine. An idle link loses no item with a connection.
        while (lanes.size() > wanted && queued.isEmpty()) {
            lanes.get(lanes.size() - 1).drop();
        }
    }

    private void connect() {
        for (int i = 0; i < baseLanes; i++) {
            lanes.add(new Lane(false));
        }
        List<Lane> connecting = List.copyOf(lanes);
        transport.resolve(
                address,
                target -> connecting.forEach(lane -> {
                    lane.post(() -> resolved = target);
                    lane.connection.connect(target);
                }));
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
        List.copyOf(lanes).forEach(Lane::drop);
        synchronized (lock) {
            stepItems.clear();
            stateItems.clear();
        }
        openBaseLanes = 0;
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
                new OutboundConnection(transport.nextSender(), transport.handshake(streamId), this, transport::nowNs);
        private final boolean extra;

        private boolean dropped;

        Lane(boolean extra) {
            this.extra = extra;
        }

        void drop() {
            synchronized (lock) {
                dropped = true;
            }
            connection.disconnect();
            lanes.remove(this);
            transport.extraLanes.release(extra ? 1 : 0);
        }

        @Override
        public OutboundItem take(boolean optimizerState) {
            synchronized (lock) {
                OutboundItem item = dropped ? null : (optimizerState ? stateItems : stepItems).poll();
                if (item != null) {
                    item.connection = connection;
                }
                return item;
            }
        }

        private void post(Runnable event) {
            transport.post(() -> {
                if (!dropped) {
                    event.run();
                }
            });
        }

        @Override
        public void onOpen(long roundTripNs) {
            post(() -> {
                window.onRoundTrip(roundTripNs);
                if (!extra && ++openBaseLanes == baseLanes) {
                    lastStateChangeNs = transport.nowNs();
                }
            });
        }

        @Override
        public void onDelivered(OutboundItem item, long roundTripNs) {
            post(() -> {
                window.onRoundTrip(roundTripNs);
                complete(item, true);
            });
        }

        @Override
        public void onClosed(String reason) {
            post(() -> {
                if (extra) {
                    LOG.debug("a further TCP connection to {} is lost: {}", address, reason);
                    growAtNs = transport.nowNs() + MAX_RETRY_NS;
                    drop();
                    cancelItems(item -> connection.equals(item.connection));
                } else {
                    fail(reason);
                }
            });
        }
    }
}
