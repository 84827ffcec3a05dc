package org.steelworks.core.aeron;

import java.util.function.Predicate;
import org.steelworks.core.aeron.DataPlaneCounters.Counter;
import org.steelworks.core.frame.FrameKey;
import org.steelworks.core.tcp.TcpLink;
import org.steelworks.core.tcp.TcpTransport;

/**
 * The direct links to one peer.
 *
 * <p>Between workers on different machines, bulk items such as gradients use the first open link of these: TCP, an
 * Aeron stream with large buffers that exists only while TCP is unusable, or a stream with small buffers. If routers
 * carry the peer's small items, the small stream too exists only while TCP is not open, and bulk items wait until some
 * link is. Not thread-safe.
 */
final class PeerRoute {
    /**
     * Items wait this long for a first TCP connection before a stream is opened, so that a working network needs none.
     */
    private static final long TCP_WAIT_NS = 500_000_000L;

    /**
     * The Aeron channels to a peer.
     *
     * @param large the route of the large stream, or null if {@code stream} is the only link
     * @param routed whether small items pass the routers instead of {@code stream}
     */
    record Channels(StreamPlan.Route stream, StreamPlan.Route large, boolean routed) {}

    private final PeerId peer;
    private final Endpoint endpoint;
    private final Channels channels;
    private final SenderContext context;
    /** Null if this process does not use TCP. */
    private final TcpTransport transport;
    /** The bulk items for which no link is open. */
    private final SendQueue waiting;

    private long waitingSinceNs;
    /** Null while a routed peer does not need it. */
    private PeerLink stream;
    /** Null until bulk items are expected or sent. */
    private TcpLink tcp;

    private PeerLink largeStream;

    PeerRoute(
            PeerId peer,
            Endpoint endpoint,
            Channels channels,
            SenderContext context,
            TcpTransport transport,
            long nowNs) {
        this.peer = peer;
        this.endpoint = endpoint;
        this.channels = channels;
        this.context = context;
        this.transport = transport;
        this.waiting = new SendQueue(context.settings().maxQueuedItems());
        this.stream = channels.routed ? null : new PeerLink(peer, channels.stream, context, nowNs);
    }

    Endpoint endpoint() {
        return endpoint;
    }

    /** Whether the peer can read this process's shared memory. */
    boolean sharesMemory() {
        return channels.stream.shared();
    }

    boolean isRouted() {
        return channels.routed;
    }

    boolean isStreamConnected() {
        return stream != null && stream.connected();
    }

    /** See {@link PeerLink#retryNow}. */
    void retryNow(long nowNs) {
        if (stream != null) {
            stream.retryNow(nowNs);
        }
    }

    /** @param remotePeerCount the number of remote peers that receive bulk items from this process */
    void openBulk(int remotePeerCount, long nowNs) {
        if (channels.large != null && transport == null) {
            openLarge(nowNs);
        } else if (channels.large != null && tcp == null) {
            tcp = transport.link(endpoint.udp(), endpoint.stream(), remotePeerCount);
        }
    }

    private void openLarge(long nowNs) {
        if (largeStream == null) {
            largeStream = new PeerLink(peer, channels.large, context, nowNs);
        }
    }

    void closeBulk(boolean revoke, long nowNs) {
        TcpLink closing = tcp;
        tcp = null;
        if (closing != null) {
            closing.close();
        }
        dropWaiting(key -> true);
        closeLarge(revoke, nowNs);
        if (channels.routed) {
            closeStream(revoke, nowNs);
        }
    }

    private void closeLarge(boolean revoke, long nowNs) {
        PeerLink closing = largeStream;
        largeStream = null;
        if (closing != null) {
            closing.close(revoke, nowNs);
        }
    }

    private void closeStream(boolean revoke, long nowNs) {
        PeerLink closing = stream;
        stream = null;
        if (closing != null) {
            closing.close(revoke, nowNs);
        }
    }

    boolean usesTcp() {
        return tcp != null && tcp.isOpen();
    }

    long roundTripNs() {
        return tcp == null ? 0 : tcp.roundTripNs();
    }

    /** See {@link TcpLink#outageReason}. */
    String tcpOutage() {
        return tcp == null ? "" : tcp.outageReason();
    }

    boolean isQueued(FrameKey key) {
        return waiting.contains(key)
                || (stream != null && stream.isQueued(key))
                || (largeStream != null && largeStream.isQueued(key))
                || (tcp != null && tcp.isInFlight(key));
    }

    int queued() {
        return waiting.size() + queued(stream) + queued(largeStream) + (tcp == null ? 0 : tcp.queued());
    }

    private static int queued(PeerLink link) {
        return link == null ? 0 : link.queued();
    }

    SendResult send(PendingSend item, int maxChunks, long nowNs) {
        if (channels.large == null || !item.key().kind().bulk()) {
            return stream == null ? SendResult.NOT_CONNECTED : stream.send(item, maxChunks, nowNs);
        }
        if (isQueued(item.key())) {
            item.finish(SendListener.Outcome.DROPPED);
            return SendResult.SENT;
        }
        openBulk(Integer.MAX_VALUE, nowNs);
        if (!tcpOutage().isEmpty()) {
            openLarge(nowNs);
        }
        return channels.routed && !hasOpenLink() ? hold(item, nowNs) : sendBulk(item, maxChunks, nowNs);
    }

    private boolean hasOpenLink() {
        return usesTcp() || isLargeConnected() || isStreamConnected();
    }

    private boolean isLargeConnected() {
        return largeStream != null && largeStream.connected();
    }

    private SendResult hold(PendingSend item, long nowNs) {
        if (waiting.size() == 0) {
            waitingSinceNs = nowNs;
        }
        if (waiting.offer(item)) {
            return SendResult.SENT;
        }
        context.counters().add(Counter.BACK_PRESSURED, 1);
        return SendResult.BACK_PRESSURED;
    }

    private SendResult sendBulk(PendingSend item, int maxChunks, long nowNs) {
        return usesTcp() ? sendOverTcp(item) : (isLargeConnected() ? largeStream : stream).send(item, maxChunks, nowNs);
    }

    private SendResult sendOverTcp(PendingSend item) {
        DataPlaneCounters counters = context.counters();
        if (tcp.queued() >= context.settings().maxQueuedItems()) {
            counters.add(Counter.BACK_PRESSURED, 1);
            return SendResult.BACK_PRESSURED;
        }
        tcp.send(item.key(), item.bytes(), delivered -> {
            counters.add(delivered ? Counter.ITEMS_OUT : Counter.DROPPED_ITEMS, 1);
            counters.add(Counter.TCP_BYTES_OUT, delivered ? item.itemLength() : 0);
            item.finish(delivered ? SendListener.Outcome.LOGGED : SendListener.Outcome.DROPPED);
        });
        return SendResult.SENT;
    }

    int doWork(int maxChunks, long nowNs) {
        if (tcp != null) {
            tcp.doWork(nowNs);
        }
        if (waiting.size() > 0) {
            sendWaiting(maxChunks, nowNs);
        }
        if (usesTcp()) {
            leaveStreams(nowNs);
        }
        return (stream == null ? 0 : stream.doWork(maxChunks, nowNs))
                + (largeStream == null ? 0 : largeStream.doWork(maxChunks, nowNs));
    }

    private void sendWaiting(int maxChunks, long nowNs) {
        while (waiting.size() > 0 && hasOpenLink()) {
            PendingSend item = waiting.peek();
            waiting.removeNext(item);
            if (sendBulk(item, maxChunks, nowNs) != SendResult.SENT) {
                drop(item);
            }
        }
        boolean needsStream = nowNs - waitingSinceNs >= TCP_WAIT_NS || (tcp != null && tcp.hasFailed());
        if (waiting.size() > 0 && stream == null && needsStream) {
            stream = new PeerLink(peer, channels.stream, context, nowNs);
        }
    }

    /** Moves queued bulk items to TCP, and closes the streams that only replaced it. */
    private void leaveStreams(long nowNs) {
        moveToTcp(stream);
        moveToTcp(largeStream);
        if (queued(largeStream) == 0) {
            closeLarge(false, nowNs);
        }
        if (channels.routed && queued(stream) == 0) {
            closeStream(false, nowNs);
        }
    }

    private void moveToTcp(PeerLink link) {
        if (queued(link) == 0) {
            return;
        }
        for (PendingSend item : link.withdrawBulk()) {
            if (sendOverTcp(item) != SendResult.SENT) {
                drop(item);
            }
        }
    }

    void cancel(Predicate<FrameKey> filter) {
        dropWaiting(filter);
        if (stream != null) {
            stream.cancel(filter);
        }
        if (largeStream != null) {
            largeStream.cancel(filter);
        }
        if (tcp != null) {
            tcp.cancel(filter);
        }
    }

    private void dropWaiting(Predicate<FrameKey> filter) {
        waiting.removeAll(item -> filter.test(item.key())).forEach(this::drop);
    }

    private void drop(PendingSend item) {
        context.counters().add(Counter.DROPPED_ITEMS, 1);
        item.finish(SendListener.Outcome.DROPPED);
    }

    void close(boolean revoke, long nowNs) {
        closeStream(revoke, nowNs);
        closeBulk(revoke, nowNs);
    }
}
