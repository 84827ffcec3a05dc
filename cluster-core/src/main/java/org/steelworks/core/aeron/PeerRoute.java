package org.steelworks.core.aeron;

import java.util.function.Predicate;
import org.steelworks.core.aeron.DataPlaneCounters.Counter;
import org.steelworks.core.frame.FrameKey;
import org.steelworks.core.tcp.TcpLink;
import org.steelworks.core.tcp.TcpTransport;

/**
 * The links to one peer, which always include an Aeron stream.
 *
 * <p>Between workers on different machines, that stream has small buffers. Bulk items, such as gradients, then use the
 * first open link of these: TCP, a fallback Aeron stream with large buffers that exists only while TCP is unusable, or
 * the small stream. Items never wait for a link to open. Not thread-safe.
 */
final class PeerRoute {
    private final PeerId peer;
    private final Endpoint endpoint;
    private final SenderContext context;
    private final PeerLink stream;
    /** The route of the large stream, or null if {@link #stream} is already large. */
    private final StreamPlan.Route largeRoute;
    /** Null if this process does not use TCP. */
    private final TcpTransport transport;

    /** Null until bulk items are expected or sent. */
    private TcpLink tcp;

    private PeerLink largeStream;

    /**
     * @param isWorker whether this process is a worker, as opposed to the data feed, whose token blocks always need a
     *     large stream
     */
    PeerRoute(
            PeerId peer,
            Endpoint endpoint,
            StreamPlan.Route route,
            SenderContext context,
            boolean isWorker,
            TcpTransport transport,
            long nowNs) {
        boolean useSmallStream = isWorker && !route.shared();
        this.peer = peer;
        this.endpoint = endpoint;
        this.context = context;
        this.transport = transport;
        this.largeRoute = useSmallStream ? route : null;
        this.stream = new PeerLink(
                peer,
                endpoint,
                useSmallStream ? StreamPlan.smallRoute(endpoint, context.settings()) : route,
                context,
                nowNs);
    }

    PeerLink stream() {
        return stream;
    }

    /** @param remotePeerCount the number of remote peers that receive bulk items from this process */
    void openBulk(int remotePeerCount, long nowNs) {
        if (largeRoute != null && transport == null) {
            openLarge(nowNs);
        } else if (largeRoute != null && tcp == null) {
            tcp = transport.link(endpoint.udp(), endpoint.stream(), remotePeerCount);
        }
    }

    private void openLarge(long nowNs) {
        if (largeStream == null) {
            largeStream = new PeerLink(peer, endpoint, largeRoute, context, nowNs);
        }
    }

    void closeBulk(boolean revoke, long nowNs) {
        TcpLink closing = tcp;
        tcp = null;
        if (closing != null) {
            closing.close();
        }
        closeLarge(revoke, nowNs);
    }

    private void closeLarge(boolean revoke, long nowNs) {
        PeerLink closing = largeStream;
        largeStream = null;
        if (closing != null) {
            closing.close(revoke, nowNs);
        }
    }

    boolean usesTcp() {
        return tcp != null && tcp.isOpen();
    }

    /** See {@link TcpLink#outageReason}. */
    String tcpOutage() {
        return tcp == null ? "" : tcp.outageReason();
    }

    boolean isQueued(FrameKey key) {
        return stream.isQueued(key)
                || (largeStream != null && largeStream.isQueued(key))
                || (tcp != null && tcp.isInFlight(key));
    }

    int queued() {
        return stream.queued() + (largeStream == null ? 0 : largeStream.queued()) + (tcp == null ? 0 : tcp.queued());
    }

    SendResult send(PendingSend item, int maxChunks, long nowNs) {
        if (largeRoute == null || !item.key().kind().bulk()) {
            return stream.send(item, maxChunks, nowNs);
        }
        if (isQueued(item.key())) {
            item.finish(SendListener.Outcome.DROPPED);
            return SendResult.SENT;
        }
        openBulk(Integer.MAX_VALUE, nowNs);
        if (usesTcp()) {
            return sendOverTcp(item);
        }
        if (!tcpOutage().isEmpty()) {
            openLarge(nowNs);
        }
        return (largeStream != null && largeStream.connected() ? largeStream : stream).send(item, maxChunks, nowNs);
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
        if (usesTcp()) {
            moveToTcp(stream);
        }
        if (usesTcp() && largeStream != null) {
            moveToTcp(largeStream);
            if (largeStream.queued() == 0) {
                closeLarge(false, nowNs);
            }
        }
        return stream.doWork(maxChunks, nowNs) + (largeStream == null ? 0 : largeStream.doWork(maxChunks, nowNs));
    }

    private void moveToTcp(PeerLink link) {
        if (link.queued() == 0) {
            return;
        }
        for (PendingSend item : link.withdrawBulk()) {
            if (sendOverTcp(item) != SendResult.SENT) {
                item.finish(SendListener.Outcome.DROPPED);
            }
        }
    }

    void cancel(Predicate<FrameKey> filter) {
        stream.cancel(filter);
        if (largeStream != null) {
            largeStream.cancel(filter);
        }
        if (tcp != null) {
            tcp.cancel(filter);
        }
    }

    void close(boolean revoke, long nowNs) {
        stream.close(revoke, nowNs);
        closeBulk(revoke, nowNs);
    }
}
