package org.steelworks.ops.admin.hosts;

import java.io.IOException;
import java.net.ConnectException;
import java.net.StandardProtocolFamily;
import java.net.UnixDomainSocketAddress;
import java.nio.ByteBuffer;
import java.nio.channels.SelectionKey;
import java.nio.channels.Selector;
import java.nio.channels.ServerSocketChannel;
import java.nio.channels.SocketChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.steelworks.core.io.Daemons;
import org.steelworks.core.io.Disk;
import org.steelworks.ops.platform.version.ProductVersion;

/**
 * A Unix socket on which a node reports its {@link Readiness} to any local user. The user who upgrades a machine
 * usually has neither a token nor access to the node's folder, and worker nodes have no HTTP server. The node reads
 * nothing from the socket.
 */
public final class ReadinessSocket implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(ReadinessSocket.class);
    private static final Path FOLDER = Path.of("/dev/shm");
    private static final String PREFIX = "steel.ready.";
    private static final int MAX_REPLY_BYTES = 4096;
    private static final long REPLY_TIMEOUT_MS = 5000;

    private final Path file = FOLDER.resolve(PREFIX + UUID.randomUUID());
    private final ServerSocketChannel server = ServerSocketChannel.open(StandardProtocolFamily.UNIX);

    private ReadinessSocket() throws IOException {}

    /** Serves requests until closed. If the socket cannot be bound, only logs a warning. */
    public static ReadinessSocket open(Supplier<Readiness> readiness) throws IOException {
        ReadinessSocket socket = new ReadinessSocket();
        try {
            removeStale();
            socket.server.bind(UnixDomainSocketAddress.of(socket.file));
            Files.setPosixFilePermissions(socket.file, PosixFilePermissions.fromString("rw-rw-rw-"));
        } catch (IOException e) {
            LOG.warn("steel hosts cannot see this node, because {} cannot be made: {}", socket.file, e.toString());
            return socket;
        }
        Daemons.start("steel-readiness", () -> socket.serve(readiness));
        return socket;
    }

    private void serve(Supplier<Readiness> readiness) {
        String releaseLine = releaseLine();
        while (server.isOpen()) {
            try (SocketChannel client = server.accept()) {
                Readiness current = readiness.get();
                client.write(StandardCharsets.UTF_8.encode(releaseLine + current.state() + " " + current.detail()));
            } catch (IOException | IllegalStateException e) {
                LOG.debug("A readiness request was not answered", e);
            }
        }
    }

    /** Returns the first line of a reply, which identifies this process's build and installation folder. */
    private static String releaseLine() {
        return ProductVersion.read().build() + " " + System.getProperty("steel.home", "") + "\n";
    }

    /**
     * Returns the readiness of the local node that runs this release. If there are several, returns the least ready.
     */
    public static Readiness query() throws IOException {
        String releaseLine = releaseLine();
        List<Readiness> nodes = new ArrayList<>();
        for (Path file : sockets()) {
            String reply = readReply(file);
            if (reply.startsWith(releaseLine)) {
                parse(reply.substring(releaseLine.length())).ifPresent(nodes::add);
            }
        }
        return nodes.stream().min(Comparator.comparing(Readiness::state)).orElse(Readiness.ABSENT);
    }

    private static Optional<Readiness> parse(String line) {
        return Arrays.stream(Readiness.State.values())
                .filter(state -> line.startsWith(state + " "))
                .map(state -> new Readiness(state, line.substring(state.name().length() + 1)))
                .findFirst();
    }

    /** Reads a node's reply. Returns an empty string if the node is gone or does not respond. */
    private static String readReply(Path file) {
        try (SocketChannel node = connect(file);
                Selector selector = Selector.open()) {
            node.register(selector, SelectionKey.OP_READ);
            selector.select(REPLY_TIMEOUT_MS);
            ByteBuffer buffer = ByteBuffer.allocate(MAX_REPLY_BYTES);
            node.read(buffer);
            return StandardCharsets.UTF_8.decode(buffer.flip()).toString();
        } catch (IOException e) {
            return "";
        }
    }

    /** Does not block, even if the node is frozen and its backlog is full. */
    private static SocketChannel connect(Path file) throws IOException {
        SocketChannel node = SocketChannel.open(StandardProtocolFamily.UNIX);
        try {
            node.configureBlocking(false);
            node.connect(UnixDomainSocketAddress.of(file));
            return node;
        } catch (IOException e) {
            node.close();
            throw e;
        }
    }

    /** Removes the sockets of killed nodes, if this user has permission. */
    private static void removeStale() throws IOException {
        for (Path file : sockets()) {
            try {
                connect(file).close();
            } catch (ConnectException e) {
                LOG.debug("{} is stale; removed: {}", file, file.toFile().delete());
            } catch (IOException e) {
                LOG.debug("{} is kept", file, e);
            }
        }
    }

    private static List<Path> sockets() throws IOException {
        return Disk.list(FOLDER, file -> file.getFileName().toString().startsWith(PREFIX));
    }

    @Override
    public void close() throws IOException {
        server.close();
        Files.deleteIfExists(file);
    }
}
