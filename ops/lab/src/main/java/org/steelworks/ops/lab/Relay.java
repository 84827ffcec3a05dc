package org.steelworks.ops.lab;

import java.io.Closeable;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.ServerSocketChannel;
import java.nio.channels.SocketChannel;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Semaphore;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.steelworks.core.io.Daemons;

/**
 * Forwards connections to another socket. With a Unix socket, this connects network namespaces that have no route
 * between them.
 */
public final class Relay implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(Relay.class);
    private static final int BUFFER_BYTES = 64 << 10;
    /** Further connections wait in the kernel's queue. */
    private static final int MAX_CONNECTIONS = 200;

    /** Opens the upstream connection. */
    @FunctionalInterface
    public interface Target {
        SocketChannel connect() throws IOException;
    }

    private final ServerSocketChannel listener;
    private final Target upstream;
    private final Semaphore permits = new Semaphore(MAX_CONNECTIONS);
    private final ExecutorService threads = Executors.newCachedThreadPool(Daemons.named("steel-relay"));

    private Relay(ServerSocketChannel listener, Target upstream) {
        this.listener = listener;
        this.upstream = upstream;
    }

    /** Starts forwarding until {@link #close}. */
    public static Relay start(ServerSocketChannel listener, Target upstream) {
        Relay relay = new Relay(listener, upstream);
        relay.threads.execute(relay::accept);
        return relay;
    }

    private void accept() {
        try {
            while (listener.isOpen()) {
                permits.acquire();
                SocketChannel client = listener.accept();
                threads.execute(() -> serve(client));
            }
        } catch (IOException e) {
            if (listener.isOpen()) {
                LOG.error("connections are no longer forwarded", e);
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }

    private void serve(SocketChannel client) {
        try (client;
                SocketChannel server = upstream.connect()) {
            threads.execute(() -> copy(server, client));
            copy(client, server);
        } catch (IOException e) {
            // The client sees a closed connection, as if the server were down.
        } finally {
            permits.release();
        }
    }

    private static void copy(SocketChannel in, SocketChannel out) {
        ByteBuffer buffer = ByteBuffer.allocate(BUFFER_BYTES);
        try {
            while (in.read(buffer) >= 0) {
                buffer.flip();
                while (buffer.hasRemaining()) {
                    out.write(buffer);
                }
                buffer.clear();
            }
        } catch (IOException e) {
            // One side disconnected. Both are closed below.
        } finally {
            close(in);
            close(out);
        }
    }

    private static void close(Closeable channel) {
        try {
            channel.close();
        } catch (IOException e) {
            // The channel is unusable anyway.
        }
    }

    @Override
    public void close() {
        close(listener);
        threads.shutdownNow();
    }
}
