package org.steelworks.core.tcp;

import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.StandardSocketOptions;
import java.nio.ByteBuffer;
import java.nio.channels.SelectionKey;
import java.nio.channels.ServerSocketChannel;
import java.nio.channels.SocketChannel;
import java.util.LinkedHashSet;
import java.util.Set;
import java.util.function.BiConsumer;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Accepts and authenticates connections on a worker's TCP port. It has its own thread, so unauthenticated connections
 * never delay a transfer. Each pending connection holds a socket and a few hundred bytes until it times out. At
 * {@link #MAX_UNAUTHENTICATED} pending connections, the oldest is evicted.
 */
final class Listener implements IoThread.Handler {
    static final int MAX_UNAUTHENTICATED = 256;

    private static final Logger LOG = LoggerFactory.getLogger(Listener.class);
    private static final int HANDSHAKE_TICKS = 10 * IoThread.TICKS_PER_SECOND;
    private static final int BACKLOG = 1024;

    private final IoThread thread;
    private final InetSocketAddress address;
    private final Supplier<Handshake> handshakes;
    private final BiConsumer<SocketChannel, RecordCipher> onAuthenticated;
    private final Runnable onRejected;
    private final Set<PendingConnection> pendingConnections = new LinkedHashSet<>();
    /** Null while the port cannot be opened. */
    private ServerSocketChannel server;

    private boolean warned;

    /** @param bound the bound server socket, or null to retry binding on every tick */
    Listener(
            IoThread thread,
            InetSocketAddress address,
            ServerSocketChannel bound,
            Supplier<Handshake> handshakes,
            BiConsumer<SocketChannel, RecordCipher> onAuthenticated,
            Runnable onRejected) {
        this.thread = thread;
        this.address = address;
        this.server = bound;
        this.handshakes = handshakes;
        this.onAuthenticated = onAuthenticated;
        this.onRejected = onRejected;
    }

    /** Binds with SO_REUSEADDR, so a restarted worker can reuse its port while old connections are still closing. */
    static ServerSocketChannel bind(InetSocketAddress address) throws IOException {
        if (address.isUnresolved()) {
            throw new IOException("the name cannot be resolved");
        }
        ServerSocketChannel server = ServerSocketChannel.open();
        try {
            server.setOption(StandardSocketOptions.SO_REUSEADDR, true);
            server.configureBlocking(false);
            return server.bind(address, BACKLOG);
        } catch (IOException e) {
            server.close();
            throw e;
        }
    }

    void start() throws IOException {
        thread.add(this);
        onTick();
    }

    @Override
    public void onTick() throws IOException {
        if (server == null) {
            server = bind(address);
        }
        server.register(thread.selector(), SelectionKey.OP_ACCEPT, this);
    }

    @Override
    public void onReady() throws IOException {
        SocketChannel socket = server.accept();
        if (socket == null) {
            return;
        }
        if (pendingConnections.size() == MAX_UNAUTHENTICATED) {
            pendingConnections.iterator().next().close("too many connections have not authenticated");
        }
        PendingConnection connection = new PendingConnection();
        pendingConnections.add(connection);
        try {
            connection.attach(socket, SelectionKey.OP_READ);
            connection.writeFully(connection.handshake.greeting());
        } catch (IOException e) {
            connection.close(String.valueOf(e.getMessage()));
        }
    }

    /** Closes the server socket. The next tick binds it again. */
    @Override
    public void close(String reason) {
        if (server == null && !warned) {
            warned = true;
            LOG.warn("cannot listen on TCP port {} ({}): gradients arrive over UDP until it is free", address, reason);
        }
        try {
            if (server != null) {
                server.close();
            }
        } catch (IOException e) {
            LOG.debug("the TCP port {} was not closed cleanly", address, e);
        }
        server = null;
    }

    /** A connection that has not authenticated yet. */
    private final class PendingConnection extends Connection {
        private final Handshake handshake = handshakes.get();
        private final ByteBuffer request = ByteBuffer.allocate(Handshake.REQUEST_BYTES);
        private int ticks;

        PendingConnection() {
            super(Listener.this.thread);
        }

        @Override
        public void onReady() throws IOException {
            read(request);
            if (request.hasRemaining()) {
                return;
            }
            boolean accepted = handshake.verifyRequest(request);
            writeFully(handshake.response(accepted));
            if (!accepted) {
                // Close gracefully so that the rejection reaches the sender.
                channel().setOption(StandardSocketOptions.SO_LINGER, -1);
                throw new IOException("the sender has another data key, or wants another worker");
            }
            pendingConnections.remove(this);
            onAuthenticated.accept(detach(), handshake.createCipher());
        }

        @Override
        public void onTick() throws IOException {
            if (++ticks > HANDSHAKE_TICKS) {
                throw new IOException("the sender did not authenticate in time");
            }
        }

        @Override
        void onClosed(String reason) {
            pendingConnections.remove(this);
            onRejected.run();
        }
    }
}
