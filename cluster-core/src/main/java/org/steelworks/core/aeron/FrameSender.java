package org.steelworks.core.aeron;

import java.nio.ByteBuffer;
import java.security.SecureRandom;
import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import org.agrona.concurrent.NanoClock;
import org.steelworks.core.frame.FrameKey;
import org.steelworks.core.frame.FrameKind;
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
    private final long routingId = new SecureRandom().nextLong();
    private long routingItems;
    private PeerRoute[] routes = NO_ROUTES;
    private int firstRoute;
    private long roundTripNs;

    /** @param tcp null if this process does not use TCP */
    FrameSender(SenderContext context, Endpoint localEndpoint, NanoClock clock, boolean isWorker, TcpTransport tcp) {
        this.isWorker = isWorker;
        this.tcp = tcp;
        this.context = context;
        this.localEndpoint = localEndpoint;
        this.clock = clock;
    }

    /**
     * Starts opening the links to a worker or a feed. If the peer's endpoint has changed, the old ones are revoked
     * first.
     */
    void connect(PeerId peer, Endpoint endpoint) {
        StreamPlan.Route route = StreamPlan.route(localEndpoint, endpoint, context.settings());
        // The feed's token blocks always need a large stream.
        connect(
                peer,
                endpoint,
                isWorker && !route.shared()
                        ? new PeerRoute.Channels(
                                StreamPlan.smallRoute(localEndpoint, endpoint, context.settings()),
                                route,
                                StreamPlan.isRouted(localEndpoint, endpoint))
                        : new PeerRoute.Channels(route, null, false));
    }

    /** Starts opening a stream from or to a router. An endpoint without a UDP address is on this machine. */
    void connectForRouting(PeerId peer, Endpoint endpoint) {
        StreamPlan.Route route = endpoint.udp().isEmpty()
                ? StreamPlan.localRouterRoute(endpoint.stream())
                : StreamPlan.smallRoute(localEndpoint, endpoint, context.settings());
        connect(peer, endpoint, new PeerRoute.Channels(route, null, false));
    }

    private void connect(PeerId peer, Endpoint endpoint, PeerRoute.Channels channels) {
        PeerRoute existing = routesByPeer.get(peer);
        if (existing != null && existing.endpoint().equals(endpoint)) {
            return;
        }
        disconnect(peer, true);
        routesByPeer.put(peer, new PeerRoute(peer, endpoint, channels, context, tcp, clock.nanoTime()));
        routes = routesByPeer.values().toArray(NO_ROUTES);
    }

    /** See {@link PeerLink#retryNow}. */
    void retryNow(PeerId peer) {
        routesByPeer.get(peer).retryNow(clock.nanoTime());
    }

    /** Returns the addresses of the routers of all routed peers. */
    Set<String> routers() {
        return Arrays.stream(routes)
                .filter(PeerRoute::isRouted)
                .map(route -> route.endpoint().router())
                .collect(Collectors.toSet());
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
        return peerRoute != null && peerRoute.isStreamConnected();
    }

    void expectBulk(Set<PeerId> peers) {
        long nowNs = clock.nanoTime();
        routesByPeer.forEach((peer, peerRoute) -> {
            if (!peers.contains(peer)) {
                peerRoute.closeBulk(false, nowNs);
            }
        });
        openBulk(peers);
    }

    void openBulk(Set<PeerId> peers) {
        long nowNs = clock.nanoTime();
        List<PeerRoute> remote = peers.stream()
                .map(routesByPeer::get)
                .filter(route -> route != null && !route.sharesMemory())
                .toList();
        remote.forEach(route -> route.openBulk(remote.size(), nowNs));
    }

    long roundTripNs() {
        return roundTripNs;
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
        LocationFrame location = peerRoute.sharesMemory() ? context.memory().find(payload, offset, length) : null;
        PendingSend item = location == null
                ? new PendingSend(key, payload, offset, length, listener)
                : PendingSend.ofLocation(key, location, length, listener);
        return peerRoute.send(item, MAX_CHUNKS_PER_ROUND, clock.nanoTime());
    }

    /** Sends an item from or to a router under a new key, or drops and counts it. Its bytes must never change. */
    void sendForRouting(PeerId peer, FrameKind kind, ByteBuffer bytes) {
        FrameKey key = FrameKey.ofRouting(kind, localEndpoint.stream(), routingId, routingItems++);
        if (send(peer, key, bytes, bytes.position(), bytes.remaining(), SendListener.NONE) != SendResult.SENT) {
            context.counters().add(DataPlaneCounters.Counter.DROPPED_ITEMS, 1);
        }
    }

    void cancel(Predicate<FrameKey> filter) {
        for (PeerRoute peerRoute : routes) {
            peerRoute.cancel(filter);
        }
    }

    /** Returns the work count. If it is 0, the caller may idle. */
    int doWork() {
        PeerRoute[] snapshot = routes;
        roundTripNs = 0;
        if (snapshot.length == 0) {
            return 0;
        }
        long nowNs = clock.nanoTime();
        int workCount = 0;
        firstRoute = (firstRoute + 1) % snapshot.length;
        for (int i = 0; i < snapshot.length; i++) {
            workCount += snapshot[(firstRoute + i) % snapshot.length].doWork(MAX_CHUNKS_PER_ROUND, nowNs);
            roundTripNs = Math.max(roundTripNs, snapshot[i].roundTripNs());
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
