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

/** A socket on its {@link IoThread}. */
abstract class Connection implements IoThread.Handler {
    /**
     * A connection that is in the middle of an item and moves no byte for this long is closed. The item then travels over UDP, before
     * the coordinator would give up the generation.
     */
    static final int STALL_SECONDS = 2;

    static final int STALL_TICKS = STALL_SECONDS * IoThread.TICKS_PER_SECOND;

    /** The maximum number of records that a connection transfers before the thread serves the next connection. */
    static final int BURST = 4;

    private static final Logger LOG = LoggerFactory.getLogger(Connection.class);

    /** Probes keep an idle connection's entry in a NAT router, and end a connection to a machine that lost its power. */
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
        // Closing discards what has not been sent: the receiver requests what it still needs.
        socket.setOption(StandardSocketOptions.SO_LINGER, 0);
        key = socket.register(thread.selector(), interest, this);
    }

    /** Ends this handler, and leaves its socket open for another thread. */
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

    final void waitFor(int interest) {
        key.interestOps(interest);
    }

    /** Reads what has arrived, and returns the number of bytes. */
    final int read(ByteBuffer into) throws IOException {
        int bytes = channel.read(into);
        if (bytes < 0) {
            throw new EOFException("the other end closed the connection");
        }
        return bytes;
    }

    /** Writes a handshake message, which always fits the buffer of a new socket. */
    final void writeWhole(ByteBuffer message) throws IOException {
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
