package org.steelworks.core.tcp;

import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.locks.LockSupport;

/**
 * A loopback proxy that injects one fault into the sender's bytes on its first connection. Later connections are
 * unaffected.
 */
final class FaultInjectingProxy implements AutoCloseable {
    enum Fault {
        NONE,
        /** Forwards about 100 KB/s. */
        SLOW,
        STALL,
        RESET,
        FLIP,
        /** Replays everything sent since the handshake. */
        REPEAT
    }

    private final ServerSocket server = new ServerSocket(0, 128, InetAddress.getLoopbackAddress());
    private final List<Socket> sockets = new CopyOnWriteArrayList<>();
    private final ByteArrayOutputStream captured = new ByteArrayOutputStream();
    private volatile boolean furtherConnectionHasData;

    /** @param faultOffset the number of bytes that pass before the fault */
    FaultInjectingProxy(int targetPort, Fault fault, int faultOffset) throws IOException {
        start(() -> {
            for (Fault next = fault; !server.isClosed(); next = Fault.NONE) {
                Socket from = server.accept();

                Socket to = new Socket(InetAddress.getLoopbackAddress(), targetPort);
                sockets.addAll(List.of(from, to));
                Fault currentFault = next;
                start(() -> forward(from, to, currentFault, faultOffset));
                start(() -> {
                    try (from) {
                        to.getInputStream().transferTo(from.getOutputStream());
                    }
                });
            }
        });
    }

    int port() {
        return server.getLocalPort();
    }

    boolean furtherConnectionHasData() {
        return furtherConnectionHasData;
    }

    int connections() {
        return sockets.size() / 2;
    }

    /** Closes the sender's side of all connections except the first. */
    void closeFurtherConnections() throws IOException {
        for (int i = 2; i < sockets.size(); i += 2) {
            sockets.get(i).close();
        }
    }

    /** Returns the bytes captured from senders. */
    byte[] captured() {
        return captured.toByteArray();
    }

    private void forward(Socket from, Socket to, Fault fault, int faultOffset) throws IOException {
        InputStream in = from.getInputStream();
        copyBytes(in, to, fault == Fault.NONE ? Long.MAX_VALUE : faultOffset, 0);
        switch (fault) {
            case NONE, STALL -> {}
            case SLOW -> copyBytes(in, to, Long.MAX_VALUE, 40_000_000);
            case RESET -> {
                to.setSoLinger(true, 0);
                to.close();
            }
            case FLIP -> to.getOutputStream().write(in.read() ^ 4);
            case REPEAT ->
                to.getOutputStream().write(captured(), Handshake.REQUEST_BYTES, faultOffset - Handshake.REQUEST_BYTES);
        }
        if (fault == Fault.FLIP || fault == Fault.REPEAT) {
            copyBytes(in, to, Long.MAX_VALUE, 0);
        }
    }

    private void copyBytes(InputStream in, Socket to, long bytes, long pauseNs) throws IOException {
        byte[] buffer = new byte[4096];
        for (long left = bytes; left > 0; ) {
            int read = in.read(buffer, 0, (int) Math.min(buffer.length, left));
            if (read < 0) {
                return;
            }
            captured.write(buffer, 0, read);
            if (read > Handshake.REQUEST_BYTES && !to.equals(sockets.get(1))) {
                furtherConnectionHasData = true;
            }
            to.getOutputStream().write(buffer, 0, read);
            left -= read;
            LockSupport.parkNanos(pauseNs);
        }
    }

    private static void start(IoThread.Action action) {
        Thread thread = new Thread(() -> {
            try {
                action.run();
            } catch (IOException closed) {
                // one end has closed its socket
            }
        });
        thread.setDaemon(true);
        thread.start();
    }

    @Override
    public void close() throws IOException {
        server.close();
        for (Socket socket : sockets) {
            socket.close();
        }
    }
}
