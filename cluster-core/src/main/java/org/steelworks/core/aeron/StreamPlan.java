package org.steelworks.core.aeron;

/** Decides how frames get from one process to another, and what shared memory that takes. */
public final class StreamPlan {
    /**
     * What a driver needs before the first stream. Its counters, error log, loss report and command buffers take just over 47 MiB
     * with Aeron's defaults. The rest is for the metadata page of each log.
     */
    private static final long DRIVER_BYTES = 48L << 20;

    private static final int TERMS_PER_LOG = 3;
    /** Aeron's smallest term, and the largest frame that it allows in it. */
    private static final int SMALL_TERM = 64 << 10;

    private static final int SMALL_MTU = SMALL_TERM / 8;
    /** Of a small stream, with its page of metadata. */
    private static final long SMALL_LOG_BYTES = (long) TERMS_PER_LOG * SMALL_TERM + 4096;

    private static final int SLOTS = 1024;

    private StreamPlan() {}

    /**
     * How to reach a peer.
     *
     * @param channel Aeron URI
     * @param stream id of the peer's inbox
     * @param shared whether both share a media driver's memory
     * @param reason a sentence why
     */
    record Route(String channel, int stream, boolean shared, String reason) {}

    /** @throws IllegalArgumentException if the peer is on another machine and has no address */
    static Route route(Endpoint own, Endpoint peer, AeronSettings settings) {
        boolean sameMachine = own.machine().equals(peer.machine());
        if (sameMachine && !settings.forceUdp()) {
            String channel = "aeron:ipc?term-length=" + settings.ipcTermBytes() + "|mtu=" + settings.ipcMtuBytes();
            return new Route(channel, peer.stream(), true, "both are on machine " + own.machine());
        }
        if (peer.udp().isEmpty()) {
            throw new IllegalArgumentException("stream " + peer.stream() + " on machine " + peer.machine()
                    + " cannot be reached from machine " + own.machine() + ": it has no udp address");
        }
        String channel = udp(peer, settings.udpTermBytes(), settings.udpMtuBytes());
        String reason = sameMachine
                ? "steel.aeron.force-udp is on"
                : "machine " + peer.machine() + " is not machine " + own.machine();
        return new Route(channel, peer.stream(), false, reason);
    }

    /** A worker's stream to another machine, for {@code Prepared} and requests. */
    static Route small(Endpoint peer, AeronSettings settings) {
        String channel = udp(peer, SMALL_TERM, Math.min(SMALL_MTU, settings.udpMtuBytes()));
        return new Route(channel, peer.stream(), false, "bulk items take another link");
    }

    private static String udp(Endpoint peer, int termBytes, int mtuBytes) {
        return "aeron:udp?endpoint=" + peer.udp() + "|term-length=" + termBytes + "|mtu=" + mtuBytes;
    }

    /**
     * Stream id of a process that receives: a restarted process must take a new one, because the log of the old one
     * blocks its senders until the driver notices the death.
     *
     * @param slot distinguishes the processes of one machine, 0..1023
     * @param incarnation how often this slot was started before
     */
    public static int inboxStream(int slot, int incarnation) {
        if (slot < 0 || slot >= SLOTS || incarnation < 0) {
            throw new IllegalArgumentException(
                    "no stream for slot " + slot + " of 0.." + (SLOTS - 1) + ", incarnation " + incarnation);
        }
        return 1 + slot + SLOTS * (incarnation % (Integer.MAX_VALUE / SLOTS));
    }

    /** Shared memory of the largest stream, without its page of metadata. */
    static long largestLogBytes(AeronSettings settings) {
        return (long) TERMS_PER_LOG * Math.max(settings.ipcTermBytes(), settings.udpTermBytes());
    }

    /**
     * Shared memory that the streams of one machine take, bytes. Each pair of processes on different machines has two small streams.
     * The feed has a large one to each worker. Without TCP, so do workers that exchange gradients, which may be all of them.
     *
     * @param local data planes on the machine
     * @param remote data planes elsewhere
     */
    public static long sharedMemoryBytes(int local, int remote, AeronSettings settings) {
        long pairs = (long) local * (local - 1);
        long sameMachine = settings.forceUdp()
                ? 2 * pairs * TERMS_PER_LOG * settings.udpTermBytes()
                : pairs * TERMS_PER_LOG * settings.ipcTermBytes();
        long largeLog = (long) TERMS_PER_LOG * settings.udpTermBytes();
        long crossing = 2L * local * remote;
        // the feed is either here and sends to the remote workers, or elsewhere and sends to the local ones
        long feeding = remote == 0 ? 0 : Math.max(local, remote);
        long large = settings.tcp() ? feeding : crossing;
        return DRIVER_BYTES + sameMachine + crossing * SMALL_LOG_BYTES + large * largeLog;
    }
}
