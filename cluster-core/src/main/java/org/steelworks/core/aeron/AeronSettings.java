package org.steelworks.core.aeron;

import com.typesafe.config.Config;
import com.typesafe.config.ConfigFactory;
import java.nio.file.Path;
import java.util.Locale;
import org.agrona.concurrent.IdleStrategy;

/**
 * The {@code steel.aeron} configuration. Each key is documented in reference.conf.
 *
 * @param folder the parent of the driver folders
 * @param threading the media driver's threading mode
 * @param idleParkNs the maximum sleep of an idle thread
 * @param ipcTermBytes the IPC term length; a log has three terms
 * @param udpTermBytes the UDP term length
 * @param ipcMtuBytes the maximum IPC frame size
 * @param udpMtuBytes the maximum UDP frame size
 * @param socketBufferBytes the requested size of the socket send and receive buffers
 * @param receiverWindowBytes the maximum bytes in flight per UDP stream
 * @param lingerNs how long sent bytes stay readable after the sender closes
 * @param clientTimeoutNs the time after which the driver drops an unresponsive client
 * @param driverTimeoutMs the time after which a client considers an unresponsive driver dead
 * @param initialReopenBackoffNs the initial backoff before a publication is reopened
 * @param maxReopenBackoffNs the maximum backoff
 * @param maxQueuedItems the maximum number of queued items per peer
 * @param maxPartialItems the maximum number of partly received items
 * @param maxStreamSessions the maximum number of concurrent senders to one UDP inbox
 * @param forceUdp whether to use UDP even within a machine
 * @param keyFile the file with the secret that encrypts traffic between machines, or null
 * @param shareMemory whether local processes may read each other's gradients from shared memory
 * @param tcp whether workers on different machines send bulk items over TCP
 * @param tcpThreads the threads per worker that copy and encrypt for TCP; 0 derives the count from the number of CPUs
 * @param bind the listen address of UDP inboxes ({@code steel.node.bind}); empty for the advertised address
 */
public record AeronSettings(
        Path folder,
        Threading threading,
        long idleParkNs,
        int ipcTermBytes,
        int udpTermBytes,
        int ipcMtuBytes,
        int udpMtuBytes,
        int socketBufferBytes,
        int receiverWindowBytes,
        long lingerNs,
        long clientTimeoutNs,
        long driverTimeoutMs,
        long initialReopenBackoffNs,
        long maxReopenBackoffNs,
        int maxQueuedItems,
        int maxPartialItems,
        int maxStreamSessions,
        boolean forceUdp,
        Path keyFile,
        boolean shareMemory,
        boolean tcp,
        int tcpThreads,
        String bind) {
    private static final int MIN_TERM_BYTES = 64 << 10;
    private static final int MAX_MTU = 65_504;
    static final int MIN_MTU = 256;
    private static final int MAX_TCP_THREADS = 64;
    private static final int CPUS_PER_TCP_THREAD = 4;
    private static final int DEFAULT_MAX_TCP_THREADS = 4;
    private static final long CLIENT_CHECK_INTERVAL_NS = 1_000_000_000;

    public AeronSettings {
        requireTerm("ipc-term", ipcTermBytes);
        requireTerm("udp-term", udpTermBytes);
        requireMtu("ipc-mtu", ipcMtuBytes, ipcTermBytes);
        requireMtu("udp-mtu", udpMtuBytes, udpTermBytes);
        if (initialReopenBackoffNs < 1 || maxReopenBackoffNs < initialReopenBackoffNs) {
            throw new IllegalArgumentException("steel.aeron.reopen-last must not be below reopen-first");
        }
        if (maxQueuedItems < 1 || maxPartialItems < 1) {
            throw new IllegalArgumentException("steel.aeron.queued-items and partial-items must be at least 1");
        }
        if (maxStreamSessions < 1) {
            throw new IllegalArgumentException("steel.aeron.stream-sessions must be at least 1");
        }
        if (tcpThreads < 0 || tcpThreads > MAX_TCP_THREADS) {
            throw new IllegalArgumentException(
                    "steel.aeron.tcp-threads must be from 0 to " + MAX_TCP_THREADS + ", it is " + tcpThreads);
        }
        if (idleParkNs < 1 || lingerNs < 0 || driverTimeoutMs < 1) {
            throw new IllegalArgumentException("times of steel.aeron must be positive");
        }
        if (clientTimeoutNs <= CLIENT_CHECK_INTERVAL_NS) {
            throw new IllegalArgumentException(
                    "steel.aeron.client-timeout must be longer than 1 s, the interval at which the driver"
                            + " checks its clients, but it is " + clientTimeoutNs + " ns");
        }
    }

    /** The media driver's threading mode. */
    public enum Threading {
        /** A single thread. */
        SHARED,
        /** One thread each for control, sending and receiving. */
        DEDICATED
    }

    /** Returns the settings of a command, which has no node's file. */
    public static AeronSettings ofProcess() {
        return from(ConfigFactory.load());
    }

    /** Reads {@code steel.aeron}. */
    public static AeronSettings from(Config root) {
        Config aeron = root.getConfig("steel.aeron");
        return new AeronSettings(
                Path.of(aeron.getString("folder")),
                Threading.valueOf(aeron.getString("threading").toUpperCase(Locale.ROOT)),
                aeron.getDuration("idle-park").toNanos(),
                bytes(aeron, "ipc-term"),
                bytes(aeron, "udp-term"),
                bytes(aeron, "ipc-mtu"),
                bytes(aeron, "udp-mtu"),
                bytes(aeron, "socket-buffer"),
                bytes(aeron, "receiver-window"),
                aeron.getDuration("linger").toNanos(),
                aeron.getDuration("client-timeout").toNanos(),
                aeron.getDuration("driver-timeout").toMillis(),
                aeron.getDuration("reopen-first").toNanos(),
                aeron.getDuration("reopen-last").toNanos(),
                aeron.getInt("queued-items"),
                aeron.getInt("partial-items"),
                aeron.getInt("stream-sessions"),
                aeron.getBoolean("force-udp"),
                aeron.getString("key-file").isEmpty() ? null : Path.of(aeron.getString("key-file")),
                aeron.getBoolean("share-memory"),
                aeron.getBoolean("tcp"),
                aeron.getInt("tcp-threads"),
                root.getString("steel.node.bind"));
    }

    /** Creates an idle strategy whose sleeps grow with the idle time, up to {@link #idleParkNs}. */
    public IdleStrategy idleStrategy() {
        return new ProportionalIdleStrategy(idleParkNs);
    }

    /** Returns the number of TCP threads per worker on a machine with {@code cpus} CPUs. */
    public int tcpThreadsFor(int cpus) {
        return tcpThreads > 0 ? tcpThreads : Math.max(1, Math.min(DEFAULT_MAX_TCP_THREADS, cpus / CPUS_PER_TCP_THREAD));
    }

    private static int bytes(Config aeron, String key) {
        return Math.toIntExact(aeron.getBytes(key));
    }

    private static void requireTerm(String key, int bytes) {
        if (bytes < MIN_TERM_BYTES || Integer.bitCount(bytes) != 1) {
            throw new IllegalArgumentException(
                    "steel.aeron." + key + " must be a power of two from 64 KiB to 1 GiB, it is " + bytes + " bytes");
        }
    }

    private static void requireMtu(String key, int bytes, int termBytes) {
        if (bytes < MIN_MTU || bytes > MAX_MTU || bytes % 32 != 0 || bytes > termBytes / 8) {
            throw new IllegalArgumentException("steel.aeron." + key + " must be a multiple of 32 from " + MIN_MTU
                    + " to " + MAX_MTU + " and at most an eighth of the term, it is " + bytes);
        }
    }
}
