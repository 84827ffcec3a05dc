package org.steelworks.core.aeron;

import java.nio.ByteBuffer;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Set;
import java.util.function.Predicate;
import org.agrona.concurrent.NanoClock;
import org.steelworks.core.frame.FrameKey;
import org.steelworks.core.frame.PlaceFrame;
import org.steelworks.core.tcp.TcpTransport;

/**
 * Sends items to peers through their {@link PeerRoute}s, without blocking. Items that do not fit in the log are queued
 * by reference, and {@link #doWork()} sends them round-robin across peers. Not thread-safe.
 */
final class FrameSender {
    /** The maximum number of chunks sent to one peer per round. */
    private static final int BURST = 16;

    private static final PeerRoute[] NO_LINKS = {};

    private final SenderContext context;
    private final Endpoint own;
    private final NanoClock clock;
    private final boolean worker;
    private final TcpTransport tcp;
    private final Map<PeerId, PeerRoute> links = new LinkedHashMap<>();
    private PeerRoute[] turns = NO_LINKS;
    private int firstTurn;

    /** @param tcp null if this process does not use TCP */
    FrameSender(SenderContext context, Endpoint own, NanoClock clock, boolean worker, TcpTransport tcp) {
        this.worker = worker;
        this.tcp = tcp;
        this.context = context;
        this.own = own;
        this.clock = clock;
    }

    /** Begins to open the stream to a peer; a stream to another endpoint of the same peer is revoked first. */
    void connect(PeerId peer, Endpoint endpoint) {
        PeerRoute present = links.get(peer);
        if (present != null && present.stream().endpoint().equals(endpoint)) {
            return;
        }
        StreamPlan.Route route = StreamPlan.route(own, endpoint, context.settings());
        disconnect(peer, true);
        links.put(peer, new PeerRoute(peer, endpoint, route, context, worker, tcp, clock.nanoTime()));
        turns = links.values().toArray(NO_LINKS);
    }

    void disconnect(PeerId peer, boolean revoke) {
        PeerRoute link = links.remove(peer);
        if (link != null) {
            turns = links.values().toArray(NO_LINKS);
            link.close(revoke, clock.nanoTime());
        }
    }

    boolean connected(PeerId peer) {
        PeerRoute link = links.get(peer);
        return link != null && link.stream().connected();
    }

    void expectBulk(Set<PeerId> peers) {
        long nowNs = clock.nanoTime();
        long remote = peers.stream()
                .filter(peer ->
                        links.containsKey(peer) && !links.get(peer).stream().sharesMemory())
                .count();
        links.forEach((peer, link) -> {
            if (peers.contains(peer)) {
                link.openBulk((int) remote, nowNs);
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
        PlaceFrame place = link.stream().sharesMemory() ? context.memory().find(payload, offset, length) : null;
        PendingSend item = place == null
                ? new PendingSend(key, payload, offset, length, listener)
                : PendingSend.placed(key, place, length, listener);
        return link.send(item, BURST, clock.nanoTime());
    }

    void cancel(Predicate<FrameKey> which) {
        for (PeerRoute link : turns) {
            link.cancel(which);
        }
    }

    /** Returns the work count. If it is 0, the caller may idle. */
    int doWork() {
        PeerRoute[] now = turns;
        if (now.length == 0) {
            return 0;
        }
        long nowNs = clock.nanoTime();
        int done = 0;
        firstTurn = (firstTurn + 1) % now.length;
        for (int i = 0; i < now.length; i++) {
            done += now[(firstTurn + i) % now.length].doWork(BURST, nowNs);
        }
        return done;
    }

    void close() {
        long nowNs = clock.nanoTime();
        PeerRoute[] last = turns;
        links.clear();
        turns = NO_LINKS;
        for (PeerRoute link : last) {
            link.close(false, nowNs);
        }
    }
}
