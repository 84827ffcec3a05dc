package org.steelworks.ops.admin.join;

import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.util.concurrent.Future;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.Semaphore;
import java.util.concurrent.ThreadFactory;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLSocket;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.steelworks.core.io.Daemons;
import org.steelworks.core.node.MachineCertificate;

/** Listens at the registry port and passes requests to the {@link Registrar}. */
final class RegistryServer implements AutoCloseable {
    static final ThreadFactory THREADS = Daemons.named("steel-registry");

    private static final Logger LOG = LoggerFactory.getLogger(RegistryServer.class);
    /** The maximum number of concurrent connections. Further connections wait in the kernel's backlog. */
    private static final int MAX_CONNECTIONS = 64;

    private static final int BACKLOG = 1024;
    private static final int MAX_REQUEST_BYTES = 1 << 20;
    /** A peer that stalls holds a thread for at most this long. */
    private static final long CONNECTION_TIMEOUT_SECONDS = 30;

    private final ServerSocket listener = new ServerSocket();
    private final SSLContext context;
    private final Registrar registrar;
    private final Semaphore connectionPermits = new Semaphore(MAX_CONNECTIONS);
    private final ScheduledThreadPoolExecutor deadlines = new ScheduledThreadPoolExecutor(1, THREADS);

    RegistryServer(InetSocketAddress address, SSLContext context, Registrar registrar) throws IOException {
        this.context = context;
        this.registrar = registrar;
        try {
            listener.bind(address, BACKLOG);
        } catch (IOException e) {
            listener.close();
            throw e;
        }
        deadlines.setRemoveOnCancelPolicy(true);
        THREADS.newThread(this::accept).start();
    }

    private void accept() {
        while (!listener.isClosed()) {
            connectionPermits.acquireUninterruptibly();
            try {
                Socket socket = listener.accept();
                Future<?> deadline = deadlines.schedule(
                        () -> {
                            socket.close();
                            return null;
                        },
                        CONNECTION_TIMEOUT_SECONDS,
                        TimeUnit.SECONDS);
                THREADS.newThread(() -> serve(socket, deadline)).start();
            } catch (IOException e) {
                LOG.debug("The registry port accepted no connection", e);
                connectionPermits.release();
                LockSupport.parkNanos(TimeUnit.MILLISECONDS.toNanos(100));
            }
        }
        deadlines.shutdown();
    }

    private void serve(Socket tcpSocket, Future<?> deadline) {
        try (tcpSocket;
                SSLSocket socket = (SSLSocket) context.getSocketFactory().createSocket(tcpSocket, null, true)) {
            tcpSocket.setTcpNoDelay(true);
            socket.setEnabledProtocols(new String[] {RegistryProtocol.TLS});
            // an invited machine has no certificate yet
            socket.setWantClientAuth(true);
            RegistryProtocol.Request request =
                    RegistryProtocol.read(socket.getInputStream(), RegistryProtocol.Request.class, MAX_REQUEST_BYTES);
            RegistryProtocol.write(
                    socket.getOutputStream(),
                    registrar.handle(
                            request, MachineCertificate.ofPeer(socket.getSession()), tcpSocket.getInetAddress()));
        } catch (IOException e) {
            LOG.debug("A connection from {} to the registry port failed", tcpSocket.getInetAddress(), e);
        } finally {
            deadline.cancel(false);
            connectionPermits.release();
        }
    }

    @Override
    public void close() throws IOException {
        listener.close();
    }
}
