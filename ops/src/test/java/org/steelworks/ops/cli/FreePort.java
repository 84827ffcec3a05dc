package org.steelworks.ops.cli;

import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.util.concurrent.ThreadLocalRandom;

/**
 * Finds ports for nodes that start later. The ports are below the kernel's ephemeral range, so no outgoing connection
 * or bind to port 0 can take one in the meantime.
 */
public final class FreePort {
    private static final int MIN_PORT = 20_000;
    private static final int MAX_PORT_EXCLUSIVE = 32_000;
    private static final int MAX_ATTEMPTS = 100;

    private FreePort() {}

    /** Returns a port that is currently unused. */
    public static int find() throws IOException {
        IOException lastFailure = null;
        for (int i = 0; i < MAX_ATTEMPTS; i++) {
            int port = ThreadLocalRandom.current().nextInt(MIN_PORT, MAX_PORT_EXCLUSIVE);
            try (ServerSocket socket = new ServerSocket(port, 1, InetAddress.getLoopbackAddress())) {
                return socket.getLocalPort();
            } catch (IOException e) {
                lastFailure = e;
            }
        }
        throw lastFailure;
    }
}
