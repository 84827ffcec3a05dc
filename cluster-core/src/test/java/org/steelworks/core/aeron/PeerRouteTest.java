package org.steelworks.core.aeron;

import static org.assertj.core.api.Assertions.assertThat;
import static org.steelworks.core.aeron.TestPeer.GENERATION;
import static org.steelworks.core.aeron.TestPeer.RUN;
import static org.steelworks.core.aeron.TestPeer.await;
import static org.steelworks.core.aeron.TestPeer.randomBytes;

import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.steelworks.core.aeron.DataPlaneCounters.Counter;
import org.steelworks.core.frame.FrameKey;
import org.steelworks.core.frame.FrameRejection;
import org.steelworks.core.testkit.InterruptAfter;

/**
 * Tests TCP and UDP routing between workers on different simulated machines, using a real media driver and real
 * sockets.
 */
@InterruptAfter(90)
class PeerRouteTest {
    private static final int ITEM_BYTES = 1_000_000;

    @TempDir
    private Path folder;

    private final List<AutoCloseable> resources = new ArrayList<>();
    private MediaDriverOwner driver;

    @BeforeEach
    void startDriver() {
        driver = MediaDriverOwner.start(TestPeer.settings(folder), "node-1", 0);
        resources.add(driver);
    }

    @AfterEach
    void closeAll() throws Exception {
        for (int i = resources.size() - 1; i >= 0; i--) {
            resources.get(i).close();
        }
    }

    @Test
    void shouldSendBulkItemsOnceOverTcpAndReachARestartedWorkerOnItsPort() throws IOException {
        TestPeer a = worker("a", 1, 0, "tcp = on");
        TestPeer b = worker("b", 2, 0, "tcp = on");
        connectOverTcp(a, b);

        b.expect(key(1), ITEM_BYTES);
        a.send(b, key(1), randomBytes(ITEM_BYTES, 1));
        a.send(b, key(1), randomBytes(ITEM_BYTES, 1));
        await("the item", () -> b.hasReceived(key(1)) && a.plane().queued(b.name()) == 0, a, b);

        assertThat(b.received(key(1))).isEqualTo(randomBytes(ITEM_BYTES, 1));
        assertThat(a.plane().counters().get(Counter.TCP_BYTES_OUT)).isEqualTo(ITEM_BYTES);
        assertThat(a.plane().counters().get(Counter.BYTES_OUT)).isZero();
        assertThat(logBufferSizes()).isNotEmpty().containsOnly((3 * 64 + 4) * 1024L);

        b.close();
        TestPeer restarted = worker("b", 3, port(b), "tcp = on");
        connectOverTcp(a, restarted);
        restarted.plane().accept(RUN, GENERATION + 1);
        restarted.expect(key(2), ITEM_BYTES);
        a.send(restarted, key(2), randomBytes(ITEM_BYTES, 2));
        await("the refusal", () -> restarted.plane().counters().refused(FrameRejection.STALE) == 1, a, restarted);
        assertThat(restarted.hasReceived(key(2))).isFalse();
    }

    /** A listener that never answers looks like a firewall that drops packets. */
    @Test
    void shouldFallBackToUdpWhileTcpIsUnresponsive() throws IOException {
        TestPeer a = worker("a", 1, 0, "tcp = on");
        TestPeer b;
        try (ServerSocket silent = new ServerSocket(0, 8, InetAddress.getLoopbackAddress())) {
            b = worker("b", 2, silent.getLocalPort(), "tcp = on");
            TestPeer.connect(a, b);
            a.plane().expectBulk(Set.of(b.name()));

            transfer(a, b, 1);
            await("the outage", () -> !a.plane().tcpOutage(b.name()).isEmpty(), a, b);
            assertThat(a.plane().tcpOutage(b.name())).isEqualTo("no answer within 3 s");
            transfer(a, b, 2);

            assertThat(a.plane().counters().get(Counter.TCP_BYTES_OUT)).isZero();
            await("a large stream", () -> logBufferSizes().contains((3 * 512 + 4) * 1024L), a, b);
        }
        await("TCP", () -> a.plane().usesTcp(b.name()), a, b);
        transfer(a, b, 3);
        await("the acknowledgement", () -> a.plane().counters().get(Counter.TCP_BYTES_OUT) == ITEM_BYTES, a, b);
    }

    @Test
    void shouldUseALargeUdpStreamIfTcpIsOff() {
        TestPeer a = worker("a", 1, 0, "tcp = off");
        TestPeer b = worker("b", 2, 0, "tcp = off");
        TestPeer.connect(a, b);
        a.plane().expectBulk(Set.of(b.name()));
        await("a large stream", () -> logBufferSizes().contains((3 * 512 + 4) * 1024L), a, b);

        transfer(a, b, 1);

        assertThat(a.plane().counters().get(Counter.BYTES_OUT)).isGreaterThan(ITEM_BYTES);
        assertThat(a.plane().tcpOutage(b.name())).isEmpty();
    }

    @Test
    void shouldAbandonAPartialItemWhenAnotherSenderCompletesIt() {
        LinkFaults dropAllButFirstChunk =
                (peer, key, offset) -> offset > 0 ? LinkFaults.Fault.DROP : LinkFaults.Fault.PASS;
        TestPeer lossy = TestPeer.worker(
                "c", 3, 0, TestPeer.settings(folder, "tcp = off"), driver.driverFolder(), dropAllButFirstChunk);
        resources.add(lossy);
        TestPeer b = worker("b", 2, 0, "tcp = on");
        TestPeer.connect(lossy, b);
        int bucket = 0;
        for (String setting : List.of("tcp = on", "tcp = off")) {
            TestPeer a = worker("a" + ++bucket, 10 + bucket, 0, setting);
            TestPeer.connect(a, b);
            a.plane().expectBulk(Set.of(b.name()));
            await("the link", () -> a.plane().usesTcp(b.name()) || setting.endsWith("off"), a, b);
            FrameKey partial = FrameKey.weights(RUN, GENERATION, 9, 5, bucket);
            long parts = b.plane().counters().get(Counter.PARTS_IN);
            b.expect(partial, ITEM_BYTES);
            lossy.send(b, partial, randomBytes(ITEM_BYTES, bucket));
            await("the first part", () -> b.plane().counters().get(Counter.PARTS_IN) > parts, lossy, b);

            transfer(a, b, bucket);

            assertThat(b.abandoned()).contains(partial);
        }
    }

    private static void connectOverTcp(TestPeer from, TestPeer to) {
        TestPeer.connect(from, to);
        from.plane().expectBulk(Set.of(to.name()));
        await("TCP", () -> from.plane().usesTcp(to.name()), from, to);
    }

    private static void transfer(TestPeer from, TestPeer to, int bucket) {
        to.expect(key(bucket), ITEM_BYTES);
        assertThat(from.send(to, key(bucket), randomBytes(ITEM_BYTES, bucket))).isEqualTo(SendResult.SENT);
        await("item " + bucket, () -> to.hasReceived(key(bucket)), from, to);
        assertThat(to.received(key(bucket))).isEqualTo(randomBytes(ITEM_BYTES, bucket));
    }

    private List<Long> logBufferSizes() {
        try (Stream<Path> logs = Files.list(driver.driverFolder().resolve("images"))) {
            return logs.map(log -> log.toFile().length()).toList();
        } catch (IOException e) {
            throw new AssertionError(e);
        }
    }

    private TestPeer worker(String name, int stream, int port, String setting) {
        TestPeer peer = TestPeer.worker(
                name, stream, port, TestPeer.settings(folder, setting), driver.driverFolder(), LinkFaults.NONE);
        resources.add(peer);
        return peer;
    }

    private static int port(TestPeer peer) {
        return Integer.parseInt(
                DataPort.portSuffix(peer.plane().endpoint().udp()).substring(1));
    }

    private static FrameKey key(int bucket) {
        return FrameKey.weights(RUN, GENERATION, 9, 0, bucket);
    }
}
