package org.steelworks.core.aeron;

import java.nio.ByteBuffer;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Set;
import java.util.function.Predicate;
import org.agrona.concurrent.NanoClock;
import org.steelworks.core.frame.FrameKey;
import org.steelworks.core.frame.LocationFrame;
import org.steelworks.core.tcp.TcpTransport;

/**
 * Sends items to peers through their {@link PeerRoute}s, without blocking. Items that do not fit in the Aeron log
 * buffer are queued by reference, and {@link #doWork()} sends them round-robin across peers. Not thread-safe.
 */
final class FrameSender {
    /** The maximum number of chunks sent to one peer per round. */
    private static final int BURST = 16;

    private static final PeerRoute[] NO_LINKS = {};

    private final SenderContext context;
    private final Endpoint localEndpoint;
    private final NanoClock clock;
    private final boolean worker;
    private final TcpTransport tcp;
    private final Map<PeerId, PeerRoute> links = new LinkedHashMap<>();
    private PeerRoute[] routes = NO_LINKS;
    private int firstRoute;

    /** @param tcp null if this process does not use TCP */
    FrameSender(SenderContext context, Endpoint localEndpoint, NanoClock clock, boolean worker, TcpTransport tcp) {
        this.worker = worker;
        this.tcp = tcp;
        this.context = context;
        this.localEndpoint = localEndpoint;
        this.clock = clock;
    }

    /** Starts opening a stream to a peer. If the peer's endpoint has changed, the old stream is revoked first. */
    void connect(PeerId peer, Endpoint endpoint) {
        PeerRoute existing = links.get(peer);
        if (existing != null && existing.stream().endpoint().equals(endpoint)) {
            return;
        }
        StreamPlan.Route route = StreamPlan.route(localEndpoint, endpoint, context.settings());
        disconnect(peer, true);
        links.put(peer, new PeerRoute(peer, endpoint, route, context, worker, tcp, clock.nanoTime()));
        routes = links.values().toArray(NO_LINKS);
    }

    void disconnect(PeerId peer, boolean revoke) {
        PeerRoute link = links.remove(peer);
        if (link != null) {
            routes = links.values().toArray(NO_LINKS);
            link.close(revoke, clock.nanoTime());
        }
    }

    boolean connected(PeerId peer) {
        PeerRoute link = links.get(peer);
        return link != null && link.stream().connected();
    }

    void expectBulk(Set<PeerId> peers) {
        long nowNs = clock.nanoTime();
        long remotePeers = peers.stream()
                .filter(peer ->
                        links.containsKey(peer) && !links.get(peer).stream().sharesMemory())
                .count();
        links.forEach((peer, link) -> {
            if (peers.contains(peer)) {
                link.openBulk((int) remotePeers, nowNs);
            } else {
                link.closeBulk(false, nowNs);
            }
        });
    }

    /** Null if the peer is unknown. */
    PeerRoute route(PeerId peer) {
        return links.get(peer);
    }

    int queued(PeerId peer) {
        PeerRoute link = links.get(peer);
        return link == null ? 0 : link.queued();
    }

    SendResult send(PeerId peer, FrameKey key, ByteBuffer payload, int offset, int length, SendListener listener) {
        if (offset < 0 || length < 0 || offset > payload.capacity() - length) {
            throw new IllegalArgumentException("bytes [" + offset + ", " + ((long) offset + length) + ") of " + key
                    + " lie outside of its buffer of " + payload.capacity());
        }
        PeerRoute link = links.get(peer);
        if (link == null) {
            return SendResult.CLOSED;
        }
        LocationFrame location = link.stream().sharesMemory() ? context.memory().find(payload, offset, length) : null;
        PendingSend item = location == null
                ? new PendingSend(key, payload, offset, length, listener)
                : PendingSend.ofLocation(key, location, length, listener);
        return link.send(item, BURST, clock.nanoTime());
    }

    void cancel(Predicate<FrameKey> filter) {
        for (PeerRoute link : routes) {
            link.cancel(filter);
        }
    }

    /** Returns the work count. If it is 0, the caller may idle. */
    int doWork() {
        PeerRoute[] snapshot = routes;
        if (snapshot.length == 0) {
            return 0;
        }
        long nowNs = clock.nanoTime();
        int workCount = 0;
        firstRoute = (firstRoute + 1) % snapshot.length;
        for (int i = 0; i < snapshot.length; i++) {
            workCount += snapshot[(firstRoute + i) % snapshot.length].doWork(BURST, nowNs);
        }
        return workCount;
    }

    void close() {
        long nowNs = clock.nanoTime();
        PeerRoute[] snapshot = routes;
        links.clear();
        routes = NO_LINKS;
        for (PeerRoute link : snapshot) {
            link.close(false, nowNs);
        }
    }
}
