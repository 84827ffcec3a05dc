package org.steelworks.core.tcp;

import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.channels.ServerSocketChannel;
import java.nio.channels.SocketChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Semaphore;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import java.util.function.Predicate;
import java.util.function.Supplier;
import javax.crypto.spec.SecretKeySpec;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.steelworks.core.frame.FrameKey;

/**
 * A worker's TCP transport: its listening port, its links to peers and their I/O threads. Each item (one bulk payload)
 * is delivered intact or not at all.
 *
 * <p>Unless marked thread-safe, methods must be called on a single owner thread. That thread decides what to send and
 * accept, and does no socket I/O. It is unparked when {@link #doWork} has events to process.
 */
public final class TcpTransport implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(TcpTransport.class);

    private static final int MAX_EXTRA_LANES = 128;
    private static final long DEFAULT_BUFFER_BYTES = 4 << 20;

    /**
     * @param address the {@code host:port} to listen on
     * @param stream identifies this process among those that have used the port
     * @param threads the number of I/O threads
     * @param maxConnections the maximum number of authenticated incoming connections
     * @param secrets supplies the cluster's secrets, or an empty list. The first one encrypts. It must return the same
     *     list instance until they change
     */
    public record Settings(
            String address,
            int stream,
            int threads,
            int maxConnections,
            Supplier<List<SecretKeySpec>> secrets,
            LongSupplier nanoClock) {}

    /** The connections that all links together may still add for distance. This bounds the kernel's buffers. */
    final Semaphore extraLanes = new Semaphore(MAX_EXTRA_LANES);

    /** The peers are assumed to have this machine's limit for receiving. */
    private final long bufferBytes = Math.min(bufferLimit("tcp_wmem"), bufferLimit("tcp_rmem"));

    private final Settings settings;
    /** Bounded by the queued items and the connections: a connection waits for the owner before each item. */
    private final Queue<Runnable> events = new ConcurrentLinkedQueue<>();

    private final List<IoThread> threads = new ArrayList<>();
    private final IoThread listenerThread;
    private final IncomingTransfers arrivals;
    private final AtomicLong rejectedConnections = new AtomicLong();
    /** Resolves names on a separate thread, because DNS can take seconds. */
    private final ExecutorService resolver = Executors.newSingleThreadExecutor(task -> {
        Thread thread = new Thread(task, "steel-tcp-resolver");
        thread.setDaemon(true);
        return thread;
    });

    private volatile Thread owner = Thread.currentThread();
    private int senderIndex;
    /** The round-robin index for incoming connections. Accessed only on the listening thread. */
    private int receiverIndex;

    /** Starts the threads. If the port is in use, it is opened as soon as it is free. */
    public TcpTransport(Settings settings, TcpSink sink) {
        this.settings = settings;
        this.arrivals = new IncomingTransfers(sink, this::post, settings.maxConnections);
        for (int i = 0; i < settings.threads; i++) {
            threads.add(new IoThread("steel-tcp-" + i, this::onFatal));
        }
        this.listenerThread = new IoThread("steel-tcp-listener", this::onFatal);
        InetSocketAddress address = socketAddress(settings.address);
        Listener listener = new Listener(
                listenerThread,
                address,
                tryBind(address),
                () -> handshake(settings.stream),
                this::receiveFrom,
                rejectedConnections::incrementAndGet);
        listenerThread.execute(listener, listener::start);
    }

    private static long bufferLimit(String sysctl) {
        try {
            return Long.parseLong(Files.readAllLines(Path.of("/proc/sys/net/ipv4", sysctl))
                    .get(0)
                    .split("\\s+", -1)[2]);
        } catch (IOException | NumberFormatException | IndexOutOfBoundsException e) {
            LOG.debug("{} cannot be read, so Linux's default is assumed", sysctl, e);
            return DEFAULT_BUFFER_BYTES;
        }
    }

    private static ServerSocketChannel tryBind(InetSocketAddress address) {
        try {
            return Listener.bind(address);
        } catch (IOException e) {
            LOG.debug("the TCP port {} is not available yet", address, e);
            return null;
        }
    }

    /** Resolves {@code host:port}, which may block. */
    public static InetSocketAddress socketAddress(String address) {
        int colon = address.lastIndexOf(':');
        return new InetSocketAddress(address.substring(0, colon), Integer.parseInt(address.substring(colon + 1)));
    }

    private void receiveFrom(SocketChannel socket, RecordCipher seal) {
        receiverIndex = (receiverIndex + 1) % threads.size();
        InboundConnection incoming = new InboundConnection(threads.get(receiverIndex), arrivals, seal);
        incoming.thread.execute(incoming, () -> incoming.start(socket));
    }

    private void onFatal(Throwable error) {
        post(() -> {
            throw new IllegalStateException("a thread of the TCP transport failed: " + error.getMessage(), error);
        });
    }

    /**
     * Starts connecting to a peer.
     *
     * @param stream the stream id of the peer's process
     * @param peers the number of peers that share the I/O threads
     */
    public TcpLink link(String address, int stream, int peers) {
        return new TcpLink(this, address, stream, (threads.size() - 1) / peers + 1, new LinkWindow(bufferBytes));
    }

    /** Runs the pending sink and send callbacks, and returns the number of events processed. */
    public int doWork() {
        owner = Thread.currentThread();
        int count = events.size();
        for (int i = 0; i < count; i++) {
            events.remove().run();
        }
        return count;
    }

    /** Whether a connection is writing this item, from any sender. Nothing else may write to its memory meanwhile. */
    public boolean isReceiving(FrameKey key) {
        return arrivals.isReceiving(key);
    }

    /** Aborts the partially received items that match the filter. Blocks for at most one record write. */
    public void abandon(Predicate<FrameKey> filter) {
        arrivals.abandon(filter);
    }

    /** Returns and resets the count of socket reads that delivered bytes of a wanted item. */
    public long takeReadCount() {
        return arrivals.takeReads();
    }

    /** Returns and resets the count of connections that closed without authenticating. */
    public long takeRejectionCount() {
        return rejectedConnections.getAndSet(0);
    }

    /** Queues an event for the owner's thread. Thread-safe. */
    void post(Runnable event) {
        events.add(event);
        LockSupport.unpark(owner);
    }

    long nowNs() {
        return settings.nanoClock.getAsLong();
    }

    /** Thread-safe. */
    Handshake handshake(int stream) {
        return new Handshake(settings.secrets, stream);
    }

    IoThread nextSender() {
        senderIndex = (senderIndex + 1) % threads.size();
        return threads.get(senderIndex);
    }

    void resolve(String address, Consumer<InetSocketAddress> callback) {
        resolver.execute(() -> callback.accept(socketAddress(address)));
    }

    /** Closes the port and all connections. */
    @Override
    public void close() {
        resolver.shutdownNow();
        listenerThread.close();
        threads.forEach(IoThread::close);
    }
}
