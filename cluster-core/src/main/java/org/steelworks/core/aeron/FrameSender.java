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
    private static final int MAX_CHUNKS_PER_ROUND = 16;

    private static final PeerRoute[] NO_ROUTES = {};

    private final SenderContext context;
    private final Endpoint localEndpoint;
    private final NanoClock clock;
    private final boolean isWorker;
    private final TcpTransport tcp;
    private final Map<PeerId, PeerRoute> routesByPeer = new LinkedHashMap<>();
    private PeerRoute[] routes = NO_ROUTES;
    private int firstRoute;

    /** @param tcp null if this process does not use TCP */
    FrameSender(SenderContext context, Endpoint localEndpoint, NanoClock clock, boolean isWorker, TcpTransport tcp) {
        this.isWorker = isWorker;
        this.tcp = tcp;
        this.context = context;
        this.localEndpoint = localEndpoint;
        this.clock = clock;
    }

    /** Starts opening a stream to a peer. If the peer's endpoint has changed, the old stream is revoked first. */
    void connect(PeerId peer, Endpoint endpoint) {
        PeerRoute existing = routesByPeer.get(peer);
        if (existing != null && existing.stream().endpoint().equals(endpoint)) {
            return;
        }
        StreamPlan.Route route = StreamPlan.route(localEndpoint, endpoint, context.settings());
        disconnect(peer, true);
        routesByPeer.put(peer, new PeerRoute(peer, endpoint, route, context, isWorker, tcp, clock.nanoTime()));
        routes = routesByPeer.values().toArray(NO_ROUTES);
    }

    void disconnect(PeerId peer, boolean revoke) {
        PeerRoute peerRoute = routesByPeer.remove(peer);
        if (peerRoute != null) {
            routes = routesByPeer.values().toArray(NO_ROUTES);
            peerRoute.close(revoke, clock.nanoTime());
        }
    }

    boolean connected(PeerId peer) {
        PeerRoute peerRoute = routesByPeer.get(peer);
        return peerRoute != null && peerRoute.stream().connected();
    }

    void expectBulk(Set<PeerId> peers) {
        long nowNs = clock.nanoTime();
        long remotePeers = peers.stream()
                .filter(peer -> routesByPeer.containsKey(peer)
                        && !routesByPeer.get(peer).stream().sharesMemory())
                .count();
        routesByPeer.forEach((peer, peerRoute) -> {
            if (peers.contains(peer)) {
                peerRoute.openBulk((int) remotePeers, nowNs);
            } else {
                peerRoute.closeBulk(false, nowNs);
            }
        });
    }

    /** Null if the peer is unknown. */
    PeerRoute route(PeerId peer) {
        return routesByPeer.get(peer);
    }

    int queued(PeerId peer) {
        PeerRoute peerRoute = routesByPeer.get(peer);
        return peerRoute == null ? 0 : peerRoute.queued();
    }

    SendResult send(PeerId peer, FrameKey key, ByteBuffer payload, int offset, int length, SendListener listener) {
        if (offset < 0 || length < 0 || offset > payload.capacity() - length) {
            throw new IllegalArgumentException("bytes [" + offset + ", " + ((long) offset + length) + ") of " + key
                    + " lie outside of its buffer of " + payload.capacity());
        }
        PeerRoute peerRoute = routesByPeer.get(peer);
        if (peerRoute == null) {
            return SendResult.CLOSED;
        }
        LocationFrame location =
                peerRoute.stream().sharesMemory() ? context.memory().find(payload, offset, length) : null;
        PendingSend item = location == null
                ? new PendingSend(key, payload, offset, length, listener)
                : PendingSend.ofLocation(key, location, length, listener);
        return peerRoute.send(item, MAX_CHUNKS_PER_ROUND, clock.nanoTime());
    }

    void cancel(Predicate<FrameKey> filter) {
        for (PeerRoute peerRoute : routes) {
            peerRoute.cancel(filter);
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
            workCount += snapshot[(firstRoute + i) % snapshot.length].doWork(MAX_CHUNKS_PER_ROUND, nowNs);
        }
        return workCount;
    }

    void close() {
        long nowNs = clock.nanoTime();
        PeerRoute[] snapshot = routes;
        routesByPeer.clear();
        routes = NO_ROUTES;
        for (PeerRoute peerRoute : snapshot) {
            peerRoute.close(false, nowNs);
        }
    }
}
