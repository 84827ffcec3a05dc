package org.steelworks.core.aeron;

import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Consumer;
import org.steelworks.core.frame.FrameKey;
import org.steelworks.core.frame.FrameKind;
import org.steelworks.core.frame.RoutedFrame;
import org.steelworks.core.frame.RoutesFrame;

/**
 * A worker's connection to its {@link MachineRouter}. It tells the router which machines the worker needs, and hands it
 * the small items for them. It does nothing while the worker has no routed peer. Not thread-safe.
 */
final class RouterClient {
    private static final PeerId ROUTER = new PeerId("router");
    private static final long RENEW_NS = 1_000_000_000L;
    /** Replaces {@link #RENEW_NS} while some machine is not reached, so that the router's answers are recent. */
    private static final long RENEW_WHILE_OPENING_NS = 100_000_000L;

    private final FrameSender sender;
    private final Endpoint router;
    private Set<String> wanted = Set.of();
    private Set<String> reached = Set.of();
    private int inboundStreams;
    private boolean peersChanged;
    private boolean renewalDue;
    private long renewedNs;

    RouterClient(FrameSender sender, Endpoint local) {
        this.sender = sender;
        this.router = new Endpoint(local.machine(), StreamPlan.ROUTER_STREAM, "");
    }

    void onPeersChanged() {
        peersChanged = true;
    }

    void doWork(long nowNs) {
        if (peersChanged) {
            peersChanged = false;
            wanted = sender.routers();
            renewalDue = !wanted.isEmpty();
            if (renewalDue) {
                sender.connectForRouting(ROUTER, router);
            }
        }
        if (!wanted.isEmpty()
                && nowNs - renewedNs >= (reached.size() == wanted.size() ? RENEW_NS : RENEW_WHILE_OPENING_NS)) {
            renewalDue = true;
        }
        if (renewalDue && sender.connected(ROUTER)) {
            renewalDue = false;
            renewedNs = nowNs;
            sender.sendForRouting(ROUTER, FrameKind.ROUTES, new RoutesFrame(List.copyOf(wanted), 0).encode());
        }
    }

    void onAnswer(RoutesFrame answer) {
        reached = Set.copyOf(answer.routers());
        inboundStreams = answer.inboundStreams();
    }

    /** Sends one copy of an item to each machine that has any of the recipients. */
    void send(List<Endpoint> recipients, FrameKey key, ByteBuffer item) {
        Map<String, List<Integer>> streamsByRouter = new LinkedHashMap<>();
        for (Endpoint recipient : recipients) {
            streamsByRouter
                    .computeIfAbsent(recipient.router(), address -> new ArrayList<>())
                    .add(recipient.stream());
        }
        streamsByRouter.forEach((address, streams) ->
                sender.sendForRouting(ROUTER, FrameKind.ROUTED, new RoutedFrame(address, streams, key, item).encode()));
    }

    /** Whether the peer's router reads the stream from this machine, according to the last answer. */
    boolean reaches(Endpoint peer) {
        return sender.connected(ROUTER) && reached.contains(peer.router());
    }

    /** Whether the router has fewer streams from other machines than this worker needs. */
    boolean lacksInboundStreams() {
        return inboundStreams < wanted.size();
    }

    /** See {@link DataPlane#unansweredRouter}. */
    String unansweredRouter() {
        return inboundStreams > 0
                ? ""
                : reached.stream().filter(wanted::contains).sorted().findFirst().orElse("");
    }

    /** Takes the items from the router, and leaves all others to the worker's sink. */
    record Sink(
            ChunkSink sink, Consumer<RoutedFrame> onRouted, Consumer<RoutesFrame> onAnswer, DataPlaneCounters counters)
            implements ChunkSink {

        @Override
        public ByteBuffer destination(FrameKey key, int totalLength) {
            return key.kind().isRouting() ? ByteBuffer.allocate(totalLength) : sink.destination(key, totalLength);
        }

        @Override
        public boolean onRemote(FrameKey key, int totalLength, RemoteItem item) {
            return !key.kind().isRouting() && sink.onRemote(key, totalLength, item);
        }

        @Override
        public void onComplete(FrameKey key, ByteBuffer bytes) {
            if (key.kind() == FrameKind.ROUTED) {
                RoutedFrame.decode(bytes).ifPresentOrElse(onRouted, counters::refuseMalformed);
            } else if (key.kind() == FrameKind.ROUTES) {
                RoutesFrame.decode(bytes).ifPresentOrElse(onAnswer, counters::refuseMalformed);
            } else {
                sink.onComplete(key, bytes);
            }
        }

        @Override
        public void onAbandoned(FrameKey key, ByteBuffer bytes) {
            if (!key.kind().isRouting()) {
                sink.onAbandoned(key, bytes);
            }
        }
    }
}
