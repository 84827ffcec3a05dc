package org.steelworks.ops.node.http;

import static java.nio.charset.StandardCharsets.US_ASCII;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.SocketException;
import java.net.StandardSocketOptions;
import java.net.URI;
import java.nio.ByteBuffer;
import java.nio.channels.SocketChannel;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.TimeoutException;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.steelworks.core.reason.Reason;
import org.steelworks.core.testkit.Faults;
import org.steelworks.core.testkit.InterruptAfter;
import org.steelworks.ops.node.status.RunEvent;
import org.steelworks.ops.node.status.StatusBoard;

/**
 * Tests event stream backpressure with many clients, of which one in ten stalls. Stalled clients whose events are not
 * coalesced must be disconnected, all other clients must receive the last change, and the server must stay responsive.
 * {@code -Dsteel.viewers=N} opens N connections.
 */
@Tag("long")
@InterruptAfter(300)
@Faults(67)
class EventStreamBackpressureTest {
    private static final int CLIENT_COUNT = Integer.getInteger("steel.viewers", 200);
    /** Enough changes to fill a client's stream buffer and both socket buffers. */
    private static final int CHANGES = 1_000 + 400;

    private static final int BATCH = 100;
    private static final String LONG_REASON = "x".repeat(8_000);
    private static final Duration DEADLINE = Duration.ofSeconds(100);
    private static final Pattern ID = Pattern.compile("id: (\\d+)\n");

    @TempDir
    Path folder;

    private final List<StreamClient> clients = new ArrayList<>();
    private RunningServer server;

    /** One event stream connection. */
    private static final class StreamClient implements AutoCloseable {
        final SocketChannel channel;
        String tail = "";
        boolean started;
        long lastEventId;

        StreamClient(URI address, String token, String query) throws IOException {
            channel = SocketChannel.open();
            channel.setOption(StandardSocketOptions.SO_RCVBUF, 16 << 10);
            channel.connect(new InetSocketAddress(address.getHost(), address.getPort()));
            channel.write(ByteBuffer.wrap(("GET /api/v1/events" + query + " HTTP/1.1\r\nHost: localhost\r\n"
                            + "Authorization: Bearer " + token + "\r\n\r\n")
                    .getBytes(US_ASCII)));
            channel.configureBlocking(false);
        }

        /** Reads the available bytes. Returns false once the server has closed the stream. */
        boolean read(ByteBuffer buffer) throws IOException {
            while (true) {
                buffer.clear();
                int bytesRead;
                try {
                    bytesRead = channel.read(buffer);
                } catch (SocketException e) {
                    return false;
                }
                if (bytesRead <= 0) {
                    return bytesRead == 0;
                }
                String text = tail + new String(buffer.array(), 0, bytesRead, US_ASCII);
                started |= text.contains("retry: ");
                for (Matcher ids = ID.matcher(text); ids.find(); ) {
                    lastEventId = Long.parseLong(ids.group(1));
                }
                tail = text.substring(Math.max(0, text.length() - 30));
            }
        }

        @Override
        public void close() throws IOException {
            channel.close();
        }
    }

    @BeforeEach
    void start() throws Exception {
        server = new RunningServer(folder);
    }

    @AfterEach
    void stop() throws IOException {
        for (StreamClient client : clients) {
            client.close();
        }
        server.close();
    }

    private List<StreamClient> open(int count, String query) throws IOException {
        List<StreamClient> opened = new ArrayList<>();
        for (int i = 0; i < count; i++) {
            opened.add(new StreamClient(URI.create(server.url()), server.admin, query));
        }
        clients.addAll(opened);
        return opened;
    }

    /** Asks again if the question times out, because it waits behind a batch of changes on a busy machine. */
    private long lastChange() {
        return await().atMost(DEADLINE)
                .pollDelay(Duration.ZERO)
                .ignoreExceptionsMatching(failure -> failure.getCause() instanceof TimeoutException)
                .until(
                        () -> StatusBoard.source(server.board, server.system())
                                .snapshot()
                                .toCompletableFuture()
                                .get(),
                        Objects::nonNull)
                .changeId();
    }

    private void awaitLastChange(List<StreamClient> readers) {
        ByteBuffer buffer = ByteBuffer.allocate(64 << 10);
        await().atMost(DEADLINE).pollInterval(Duration.ofMillis(20)).until(() -> {
            long last = lastChange();
            boolean allCaughtUp = true;
            for (StreamClient reader : readers) {
                assertThat(reader.read(buffer)).as("the stream is still open").isTrue();
                allCaughtUp &= reader.lastEventId >= last;
            }
            return allCaughtUp;
        });
    }

    @Test
    void shouldDropStalledClientsAndKeepServingOthers() throws Exception {
        String coalescingQuery = "?every=500";
        List<StreamClient> readers = open(CLIENT_COUNT / 40, "");
        List<StreamClient> coalescingReaders = open(CLIENT_COUNT * 7 / 8, coalescingQuery);
        List<StreamClient> stalled = open(CLIENT_COUNT / 20, "");
        List<StreamClient> stalledCoalescing = open(CLIENT_COUNT / 20, coalescingQuery);
        ByteBuffer buffer = ByteBuffer.allocate(64 << 10);
        for (StreamClient client : clients) {
            await().atMost(DEADLINE).until(() -> client.read(buffer) && client.started);
        }

        for (int change = 0; change < CHANGES; change++) {
            server.board.tell(new StatusBoard.RunHappened(new RunEvent(
                    change, "pretrain-0001", "joined", 1L, "w0", (long) change, Reason.plain(LONG_REASON), null)));
            if (change % BATCH == BATCH - 1) {
                awaitLastChange(readers);
            }
        }

        awaitLastChange(coalescingReaders);
        awaitLastChange(stalledCoalescing);
        for (StreamClient client : stalled) {
            await().atMost(DEADLINE).until(() -> !client.read(buffer));
            assertThat(client.lastEventId)
                    .as("the last event buffered for the stalled client")
                    .isLessThan(lastChange());
        }
        assertThat(server.get("/api/v1/status").statusCode()).isEqualTo(200);
    }
}
