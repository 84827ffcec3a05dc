package org.steelworks.core.aeron;

import io.aeron.Subscription;
import io.aeron.exceptions.AeronException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import org.agrona.concurrent.Agent;
import org.agrona.concurrent.NanoClock;
import org.steelworks.core.frame.FrameKey;
import org.steelworks.core.frame.RoutedFrame;
import org.steelworks.core.frame.RoutesFrame;
import org.steelworks.core.tcp.TcpTransport;
import org.steelworks.core.tensor.BufferSource;

/**
 * Transfers items (keyed byte buffers) between processes. The delivery contract:
 *
 * <ul>
 *   <li>An item arrives whole and unchanged, or not at all.
 *   <li>A completed item may arrive again. The sink must then reject it.
 *   <li>Order is not guaranteed, even for one sender. Small urgent items are sent first.
 *   <li>Items are not resent automatically. A receiver requests a lost item with a
 *       {@link org.steelworks.core.frame.FrameKind#MISSING} frame.
 *   <li>No transfer survives the exit of either process.
 * </ul>
 *
 * <p>Unless marked thread-safe, methods must be called from one thread. That thread calls {@link #doWork()} at least
 * once a second, and idles when it returns 0. Every method may throw {@link DataPlaneLost}.
 */
public final class DataPlane implements Agent, AutoCloseable {
    private final DriverClient client;
    private final SharedMemory memory;
    private final Endpoint endpoint;
    private final DataPlaneCounters counters = new DataPlaneCounters();
    private final FrameSender sender;
    private final FrameReceiver receiver;
    private final RouterClient router;
    private final NanoClock clock;
    private final SharedMemoryMonitor spaceWatch;
    /** Null if this process does not use TCP. */
    private final TcpTransport tcp;

    private boolean closed;

    private DataPlane(DataPlaneContext context, DriverClient client, FrameCipher cipher, boolean isWorker) {
        this.client = client;
        this.spaceWatch = new SharedMemoryMonitor(context, client.aeron().countersReader());
        List<Subscription> inbox = client.openInbox();
        Endpoint bound = client.resolve(inbox);
        String routerAddress =
                isWorker && !bound.udp().isEmpty() ? MachineRouter.addressOf(context.driverFolder()) : "";
        this.endpoint = new Endpoint(
                bound.machine(),
                bound.stream(),
                bound.udp(),
                routerAddress,
                DataPort.frameBytes(bound.udp(), context.settings()));
        this.clock = context.nanoClock();
        ChunkSink sink = routerAddress.isEmpty()
                ? context.sink()
                : new RouterClient.Sink(context.sink(), this::onRouted, this::onRouterAnswer, counters);
        SharedFiles files = new SharedFiles(context.driverFolder());
        this.memory = new SharedMemory(context.settings().shareMemory(), files);
        SenderContext senderContext =
                new SenderContext(client.aeron(), context.settings(), context.faults(), counters, memory, cipher);
        this.receiver = new FrameReceiver(
                inbox, sink, counters, context.settings().maxPartialItems(), new SharedReader(files), cipher);
        boolean usesTcp =
                isWorker && context.settings().tcp() && !endpoint.udp().isEmpty();
        this.tcp = usesTcp ? receiver.openTcp(tcpSettings(context, endpoint, cipher)) : null;
        this.sender = new FrameSender(senderContext, endpoint, context.nanoClock(), isWorker, tcp);
        this.router = new RouterClient(sender, endpoint);
    }

    private static TcpTransport.Settings tcpSettings(
            DataPlaneContext context, Endpoint localEndpoint, FrameCipher cipher) {
        AeronSettings settings = context.settings();
        return new TcpTransport.Settings(
                DataPort.listenAddress(localEndpoint.udp(), settings),
                localEndpoint.stream(),
                settings.tcpThreadsFor(Runtime.getRuntime().availableProcessors()),
                settings.maxStreamSessions(),
                cipher == null ? List::of : cipher::secrets,
                context.nanoClock()::nanoTime);
    }

    /** Connects to the media driver and opens the inbox; waits at most the driver timeout for each. */
    public static DataPlane open(DataPlaneContext context) {
        return open(context, false);
    }

    /**
     * Opens a worker's data plane, which also exchanges bulk items with other machines over TCP, on the inbox's port
     * number. Its small items for other machines pass the {@link MachineRouter}, if both machines have one.
     */
    public static DataPlane openForWorker(DataPlaneContext context) {
        return open(context.withInbox(DataPort.withFreeTcpAndUdpPort(context.inbox(), context.settings())), true);
    }

    private static DataPlane open(DataPlaneContext context, boolean isWorker) {
        // Create the cipher first: its warm-up is slow enough for a connected client to time out.
        FrameCipher cipher = FrameCipher.of(context.settings().keyFile());
        DriverClient client = new DriverClient(context);
        try {
            return new DataPlane(context, client, cipher, isWorker);
        } catch (RuntimeException e) {
            client.close();
            throw e;
        }
    }

    /** Returns the address at which peers reach this process. */
    public Endpoint endpoint() {
        return endpoint;
    }

    /**
     * Returns the allocator for zero-copy buffers. For an item in such a buffer, a local peer receives only the
     * location and reads the item from shared memory. The item must not change until its owner calls
     * {@link BufferSource#invalidate}. Peers that have not read it by then lose it. Thread-safe.
     */
    public BufferSource memory() {
        return memory;
    }

    /** Maps a group's buffers, or logs why not and returns empty if shared memory is off or short. Thread-safe. */
    public Optional<GroupMemory> joinGroup(GroupMemory.Membership group) {
        return memory.joinGroup(group);
    }

    /** Frees shared buffers that are no longer referenced. Thread-safe. */
    public void reclaimMemory() {
        memory.reclaim();
    }

    /** Starts opening the stream to a peer. Opening a log is slow, so connect all peers before training. */
    public void connect(PeerId peer, Endpoint peerEndpoint) {
        client.requireOpen();
        sender.connect(peer, peerEndpoint);
        router.onPeersChanged();
    }

    /**
     * Starts opening bulk-transfer links to the given connected peers, and closes all other bulk-transfer links.
     * Sending a bulk item to another peer opens a link on demand.
     */
    public void expectBulk(Set<PeerId> peers) {
        sender.expectBulk(peers);
    }

    /** Starts opening bulk-transfer links to the given connected peers, and keeps all others. */
    public void openBulk(Set<PeerId> peers) {
        sender.openBulk(peers);
    }

    /** Whether bulk items for the peer go over TCP at the moment. */
    public boolean usesTcp(PeerId peer) {
        PeerRoute route = sender.route(peer);
        return route != null && route.usesTcp();
    }

    /**
     * Returns the cause if TCP to the peer has been down for several seconds and bulk items fall back to UDP. Otherwise
     * returns an empty string.
     */
    public String tcpOutage(PeerId peer) {
        PeerRoute route = sender.route(peer);
        return route == null ? "" : route.tcpOutage();
    }

    /** Returns the round trip to the most distant peer with a TCP link, or 0 if all are near. */
    public long roundTripNs() {
        return sender.roundTripNs();
    }

    /** Returns whether an item is still being sent to the peer, in which case resending it is a no-op. */
    public boolean isSending(PeerId peer, FrameKey key) {
        PeerRoute route = sender.route(peer);
        return route != null && route.isQueued(key);
    }

    /**
     * Closes the stream to a peer. Queued items are dropped. Data already in the log lingers until the peer has read
     * it.
     */
    public void disconnect(PeerId peer) {
        sender.disconnect(peer, false);
        router.onPeersChanged();
    }

    /** Closes the stream to a peer immediately and discards unread data. Used when a generation ends. */
    public void revoke(PeerId peer) {
        sender.disconnect(peer, true);
        router.onPeersChanged();
    }

    /** Whether the peer, or the router that delivers its small items, is currently subscribed to its stream. */
    public boolean connected(PeerId peer) {
        return isRouted(peer) ? router.reaches(sender.route(peer).endpoint()) : sender.connected(peer);
    }

    private boolean isRouted(PeerId peer) {
        PeerRoute route = sender.route(peer);
        return route != null && route.isRouted();
    }

    /**
     * Returns the address of another machine's router if that one receives from this machine, while this machine's
     * router receives from nobody. If that lasts, the port of this machine's router is blocked. Otherwise returns an
     * empty string.
     */
    public String unansweredRouter() {
        return router.unansweredRouter();
    }

    /** Whether any stream from another machine is currently connected to this inbox. */
    public boolean hasRemoteSender() {
        return remoteSenderCount() > 0;
    }

    int remoteSenderCount() {
        return receiver.remoteSenderCount();
    }

    /** For the router, which sends with {@link FrameSender#sendForRouting}. */
    FrameSender sender() {
        client.requireOpen();
        return sender;
    }

    /**
     * Returns a diagnostic if this machine's shared memory is full and a stream to or from one of the peers is not
     * connected. Otherwise returns an empty string.
     */
    public String sharedMemoryShortage(Set<PeerId> peers) {
        String sharedMemoryShortage = spaceWatch.shortage();
        boolean missing = !sharedMemoryShortage.isEmpty()
                && (receiver.senderCount() < expectedSenderCount(peers)
                        || router.lacksInboundStreams()
                        || !peers.stream().allMatch(this::connected));
        return missing ? sharedMemoryShortage : "";
    }

    /** All routed peers share the one stream from the router. */
    private long expectedSenderCount(Set<PeerId> peers) {
        long routed = peers.stream().filter(this::isRouted).count();
        return peers.size() - routed + Math.min(1, routed);
    }

    /** Returns the number of items queued for the peer. */
    public int queued(PeerId peer) {
        return sender.queued(peer);
    }

    /**
     * Sends an item. The payload must not change until the listener is called. Buffers from {@link #memory()} must stay
     * unchanged for longer, as described there.
     *
     * @param payload a direct or heap buffer; its position and limit are ignored
     * @param offset the index of the first byte
     * @param length the size in bytes, which may be 0
     */
    public SendResult send(
            PeerId peer, FrameKey key, ByteBuffer payload, int offset, int length, SendListener listener) {
        client.requireOpen();
        if (key.kind().isRouted() && isRouted(peer)) {
            router.send(
                    List.of(sender.route(peer).endpoint()),
                    key,
                    payload.duplicate().clear().slice(offset, length));
            listener.onDone(key, SendListener.Outcome.LOGGED);
            return SendResult.SENT;
        }
        return sender.send(peer, key, payload, offset, length, listener);
    }

    /**
     * Sends a {@code Prepared} message or a repair request to several peers, with one copy for each other machine. The
     * payload's remaining bytes must never change.
     */
    public void sendToAll(List<PeerId> peers, FrameKey key, ByteBuffer payload) {
        client.requireOpen();
        List<Endpoint> routed = new ArrayList<>();
        for (PeerId peer : peers) {
            if (isRouted(peer)) {
                routed.add(sender.route(peer).endpoint());
            } else {
                sender.send(peer, key, payload, payload.position(), payload.remaining(), SendListener.NONE);
            }
        }
        router.send(routed, key, payload);
    }

    /** Drops this run's queued items from older generations, and notifies their listeners. */
    public void cancelOlder(long runTag, long generation) {
        sender.cancel(key -> key.runTag() == runTag && key.generation() < generation);
    }

    /** Starts accepting this run's frames of {@code generation} or later. Older frames are rejected and counted. */
    public void accept(long runTag, long generation) {
        receiver.accept(runTag, generation);
    }

    /** Stops accepting this run's frames, and drops its queued items. */
    public void leave(long runTag) {
        receiver.leave(runTag);
        sender.cancel(key -> key.runTag() == runTag);
    }

    /** Abandons a partly received item, so that its buffer can be reused. */
    public void abandon(FrameKey key) {
        receiver.abandon(key);
    }

    /** Thread-safe. */
    public DataPlaneCounters counters() {
        return counters;
    }

    @Override
    public int doWork() {
        // The client's housekeeping does not count as work, so it does not prevent idling.
        client.doWork();
        try {
            router.doWork(clock.nanoTime());
            return receiver.doWork() + sender.doWork();
        } catch (AeronException e) {
            // This throws if the call has found the driver lost.
            client.doWork();
            throw e;
        }
    }

    @Override
    public String roleName() {
        return "data-plane-" + endpoint.stream();
    }

    @Override
    public void onClose() {
        close();
    }

    /** Drops queued items and closes all streams. Data already in the logs lingers. */
    @Override
    public void close() {
        if (!closed) {
            closed = true;
            sender.close();
            if (tcp != null) {
                tcp.close();
            }
            memory.close();
            client.close();
        }
    }

    private void onRouted(RoutedFrame frame) {
        receiver.onRouted(frame.key(), frame.item());
    }

    private void onRouterAnswer(RoutesFrame answer) {
        router.onAnswer(answer);
    }
}
