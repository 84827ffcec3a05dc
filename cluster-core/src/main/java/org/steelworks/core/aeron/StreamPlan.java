package org.steelworks.core.aeron;

import java.util.stream.IntStream;

/** Chooses the Aeron channel between two processes, and estimates the shared memory that streams need. */
public final class StreamPlan {
    /**
     * The driver's fixed overhead. Its counters, error log, loss report and command buffers take just over 47 MiB with
     * Aeron's defaults. The rest is for the metadata page of each log.
     */
    private static final long DRIVER_BYTES = 48L << 20;

    private static final int TERMS_PER_LOG = 3;
    /** Aeron's minimum term buffer size in bytes. A frame may be at most an eighth of a term. */
    private static final int SMALL_TERM_BYTES = 64 << 10;

    private static final int SMALL_MTU = SMALL_TERM_BYTES / 8;
    /** The log size of a small stream, including its metadata page. */
    private static final long SMALL_LOG_BYTES = (long) TERMS_PER_LOG * SMALL_TERM_BYTES + 4096;

    /** A step's {@code Prepared} messages of a thousand workers fill about two such terms. */
    private static final int ROUTER_IPC_TERM_BYTES = 256 << 10;

    private static final long ROUTER_IPC_LOG_BYTES = (long) TERMS_PER_LOG * ROUTER_IPC_TERM_BYTES + 4096;

    private static final int SLOTS = 1024;

    /** The stream ID of every router's inbox. No slot has it, so a router can share the feed's port. */
    static final int ROUTER_STREAM = -1;

    private StreamPlan() {}

    /**
     * The route to a peer.
     *
     * @param channel the Aeron URI
     * @param stream the stream ID of the peer's inbox
     * @param shared whether the route uses shared memory
     * @param reason why this route was chosen
     */
    record Route(String channel, int stream, boolean shared, String reason) {}

    /** @throws IllegalArgumentException if the peer is on another machine and has no address */
    static Route route(Endpoint local, Endpoint peer, AeronSettings settings) {
        boolean sameMachine = local.machine().equals(peer.machine());
        if (sameMachine && !settings.forceUdp()) {
            String channel = "aeron:ipc?term-length=" + settings.ipcTermBytes() + "|mtu=" + settings.ipcMtuBytes();
            return new Route(channel, peer.stream(), true, "both are on machine " + local.machine());
        }
        if (peer.udp().isEmpty()) {
            throw new IllegalArgumentException("stream " + peer.stream() + " on machine " + peer.machine()
                    + " cannot be reached from machine " + local.machine() + ": it has no udp address");
        }
        String channel = udpChannel(local, peer, settings.udpTermBytes(), settings.udpMtuBytes());
        String reason = sameMachine
                ? "steel.aeron.force-udp is on"
                : "machine " + peer.machine() + " is not machine " + local.machine();
        return new Route(channel, peer.stream(), false, reason);
    }

    /** Whether small items between two workers pass the routers of their machines. */
    static boolean isRouted(Endpoint local, Endpoint peer) {
        return !local.router().isEmpty()
                && !peer.router().isEmpty()
                && !local.router().equals(peer.router());
    }

    /** Returns the route from a worker to its machine's router, or from the router to a worker. */
    static Route localRouterRoute(int stream) {
        return new Route(
                "aeron:ipc?term-length=" + ROUTER_IPC_TERM_BYTES + "|mtu=" + SMALL_MTU,
                stream,
                true,
                "the router is on this machine");
    }

    /** Returns the small-buffer route to another machine, for routers and workers. */
    static Route smallRoute(Endpoint local, Endpoint peer, AeronSettings settings) {
        String channel = udpChannel(local, peer, SMALL_TERM_BYTES, Math.min(SMALL_MTU, settings.udpMtuBytes()));
        return new Route(channel, peer.stream(), false, "bulk items take another link");
    }

    private static String udpChannel(Endpoint local, Endpoint peer, int termBytes, int maxFrameBytes) {
        int mtuBytes = IntStream.of(local.frameBytes(), peer.frameBytes())
                .filter(bytes -> bytes > 0)
                .reduce(maxFrameBytes, Math::min);
        return "aeron:udp?endpoint=" + peer.udp() + "|term-length=" + termBytes + "|mtu=" + mtuBytes;
    }

    /**
     * Returns the stream ID of a process's inbox. A restarted process needs a new ID, because the old log blocks its
     * senders until the driver detects the death.
     *
     * @param slot distinguishes the processes of one machine, 0..1023
     * @param incarnation the number of earlier starts of this slot
     */
    public static int inboxStream(int slot, int incarnation) {
        if (slot < 0 || slot >= SLOTS || incarnation < 0) {
            throw new IllegalArgumentException(
                    "no stream for slot " + slot + " of 0.." + (SLOTS - 1) + ", incarnation " + incarnation);
        }
        return 1 + slot + SLOTS * (incarnation % (Integer.MAX_VALUE / SLOTS));
    }

    /** Returns the log size of the largest stream, excluding its metadata page. */
    static long largestLogBytes(AeronSettings settings) {
        return (long) TERMS_PER_LOG * Math.max(settings.ipcTermBytes(), settings.udpTermBytes());
    }

    /**
     * Returns the shared memory that one machine's streams need. The router has two small streams for each other
     * machine, and two for each local worker. The feed has a large stream to each worker, and a small one from it.
     * Without TCP, any pair of workers may also need large streams for gradients.
     *
     * @param localProcesses the number of data planes on this machine: its workers and the feed
     * @param remoteProcesses the number of data planes on other machines, which are assumed to be like this one
     */
    public static long sharedMemoryBytes(int localProcesses, int remoteProcesses, AeronSettings settings) {
        long pairs = (long) localProcesses * (localProcesses - 1);
        long largeLog = (long) TERMS_PER_LOG * settings.udpTermBytes();
        long sameMachineBytes =
                settings.forceUdp() ? 2 * pairs * largeLog : pairs * TERMS_PER_LOG * settings.ipcTermBytes();
        if (remoteProcesses == 0) {
            return DRIVER_BYTES + sameMachineBytes;
        }
        long remoteMachines = (remoteProcesses - 1L) / localProcesses + 1;
        long routerBytes = 2 * remoteMachines * SMALL_LOG_BYTES + 2L * (localProcesses - 1) * ROUTER_IPC_LOG_BYTES;
        // The data feed is either local and sends to the remote workers, or remote and sends to the local workers.
        long feedStreams = Math.max(localProcesses, remoteProcesses);
        long largeStreams = settings.tcp() ? feedStreams : 2L * localProcesses * remoteProcesses;
        return DRIVER_BYTES + sameMachineBytes + routerBytes + feedStreams * SMALL_LOG_BYTES + largeStreams * largeLog;
    }
}
