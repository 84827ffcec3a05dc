package org.steelworks.core.tcp;

import java.io.EOFException;
import java.io.IOException;
import java.net.StandardSocketOptions;
import java.nio.ByteBuffer;
import java.nio.channels.SelectionKey;
import java.nio.channels.SocketChannel;
import jdk.net.ExtendedSocketOptions;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** A non-blocking TCP connection served by one {@link IoThread}. */
abstract class Connection implements IoThread.Handler {
    /**
     * A connection is closed if a transfer makes no progress for this long. This leaves time to resend the item over
     * UDP before the coordinator aborts the generation.
     */
    static final int STALL_SECONDS = 2;

    static final int STALL_TICKS = STALL_SECONDS * IoThread.TICKS_PER_SECOND;

    /** The maximum number of records that a connection transfers before the thread serves the next connection. */
    static final int MAX_RECORDS_PER_TURN = 4;

    private static final Logger LOG = LoggerFactory.getLogger(Connection.class);

    /** TCP keep-alive probes preserve an idle connection's NAT mapping and detect peers that have lost power. */
    private static final int KEEP_ALIVE_SECONDS = 20;

    final IoThread thread;
    private SocketChannel channel;
    private SelectionKey key;
    private boolean closed;

    Connection(IoThread thread) {
        this.thread = thread;
    }

    /** Called once, after the socket was closed. */
    abstract void onClosed(String reason);

    final void attach(SocketChannel socket, int interest) throws IOException {
        channel = socket;
        thread.add(this);
        socket.configureBlocking(false);
        socket.setOption(StandardSocketOptions.TCP_NODELAY, true);
        socket.setOption(StandardSocketOptions.SO_KEEPALIVE, true);
        socket.setOption(ExtendedSocketOptions.TCP_KEEPIDLE, KEEP_ALIVE_SECONDS);
        socket.setOption(ExtendedSocketOptions.TCP_KEEPINTERVAL, KEEP_ALIVE_SECONDS);
        // Discard unsent data on close. The receiver requests missing items again.
        socket.setOption(StandardSocketOptions.SO_LINGER, 0);
        key = socket.register(thread.selector(), interest, this);
    }

    /** Unregisters this handler without closing the socket, so that another thread can take it over. */
    final SocketChannel detach() {
        closed = true;
        key.cancel();
        thread.remove(this);
        return channel;
    }

    final SocketChannel channel() {
        return channel;
    }

    final boolean isClosed() {
        return closed;
    }

    final void setInterestOps(int interest) {
        key.interestOps(interest);
    }

    /** Reads the available bytes without blocking, and returns their count. */
    final int read(ByteBuffer destination) throws IOException {
        int bytes = channel.read(destination);
        if (bytes < 0) {
            throw new EOFException("the other end closed the connection");
        }
        return bytes;
    }

    /** Writes a handshake message, which always fits the buffer of a new socket. */
    final void writeFully(ByteBuffer message) throws IOException {
        channel.write(message);
        if (message.hasRemaining()) {
            throw new IOException("the socket has no room for the handshake");
        }
    }

    @Override
    public final void close(String reason) {
        if (closed) {
            return;
        }
        closed = true;
        thread.remove(this);
        if (channel != null) {
            LOG.debug("closing {}: {}", channel, reason);
            try {
                channel.close();
            } catch (IOException e) {
                LOG.debug("a TCP socket was not closed cleanly", e);
            }
        }
        onClosed(reason);
    }
}
