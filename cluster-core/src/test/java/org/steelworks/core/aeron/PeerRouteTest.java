package org.steelworks.core.aeron;

import static org.assertj.core.api.Assertions.assertThat;
import static org.steelworks.core.aeron.Station.GENERATION;
import static org.steelworks.core.aeron.Station.RUN;
import static org.steelworks.core.aeron.Station.await;
import static org.steelworks.core.aeron.Station.bytes;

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
import org.steelworks.core.frame.FrameRefusal;
import org.steelworks.core.testkit.InterruptAfter;

/** Workers of different machines, with a real media driver and real sockets. */
@InterruptAfter(90)
class PeerRouteTest {
    private static final int ITEM = 1_000_000;

    @TempDir
    private Path folder;

    private final List<AutoCloseable> open = new ArrayList<>();
    private MediaDriverOwner driver;

    @BeforeEach
    void startDriver() {
        driver = MediaDriverOwner.start(Station.settings(folder), "node-1", 0);
        open.add(driver);
    }

    @AfterEach
    void closeAll() throws Exception {
        for (int i = open.size() - 1; i >= 0; i--) {
            open.get(i).close();
        }
    }

    @Test
    void shouldSendBulkItemsOnceOverTcpAndReachARestartedWorkerOnItsPort() throws IOException {
        Station a = worker("a", 1, 0, "tcp = on");
        Station b = worker("b", 2, 0, "tcp = on");
        connectOverTcp(a, b);

        b.expect(key(1), ITEM);
        a.send(b, key(1), bytes(ITEM, 1));
        a.send(b, key(1), bytes(ITEM, 1));
        await("the item", () -> b.has(key(1)) && a.plane().queued(b.name()) == 0, a, b);

        assertThat(b.received(key(1))).isEqualTo(bytes(ITEM, 1));
        assertThat(a.plane().counters().get(Counter.TCP_BYTES_OUT)).isEqualTo(ITEM);
        assertThat(a.plane().counters().get(Counter.BYTES_OUT)).isZero();
        assertThat(logSizes()).isNotEmpty().containsOnly((3 * 64 + 4) * 1024L);

        b.close();
        Station restarted = worker("b", 3, port(b), "tcp = on");
        connectOverTcp(a, restarted);
        restarted.plane().accept(RUN, GENERATION + 1);
        restarted.expect(key(2), ITEM);
        a.send(restarted, key(2), bytes(ITEM, 2));
        await("the refusal", () -> restarted.plane().counters().refused(FrameRefusal.STALE) == 1, a, restarted);
        assertThat(restarted.has(key(2))).isFalse();
    }

    /** A listener that never answers looks like a firewall that drops packets. */
    @Test
    void shouldUseUdpAtOnceWhileTcpIsSilentAndReturnToTcp() throws IOException {
        Station a = worker("a", 1, 0, "tcp = on");
        Station b;
        try (ServerSocket silent = new ServerSocket(0, 8, InetAddress.getLoopbackAddress())) {
            b = worker("b", 2, silent.getLocalPort(), "tcp = on");
            Station.connect(a, b);
            a.plane().expectBulk(Set.of(b.name()));

            transfer(a, b, 1);
            await("the outage", () -> !a.plane().tcpOutage(b.name()).isEmpty(), a, b);
            assertThat(a.plane().tcpOutage(b.name())).isEqualTo("no answer within 3 s");
            transfer(a, b, 2);

            assertThat(a.plane().counters().get(Counter.TCP_BYTES_OUT)).isZero();
            await("a large stream", () -> logSizes().contains((3 * 512 + 4) * 1024L), a, b);
        }
        await("TCP", () -> a.plane().usesTcp(b.name()), a, b);
        transfer(a, b, 3);
        await("the acknowledgement", () -> a.plane().counters().get(Counter.TCP_BYTES_OUT) == ITEM, a, b);
    }

    @Test
    void shouldUseALargeUdpStreamIfTcpIsOff() {
        Station a = worker("a", 1, 0, "tcp = off");
        Station b = worker("b", 2, 0, "tcp = off");
        Station.connect(a, b);
        a.plane().expectBulk(Set.of(b.name()));
        await("a large stream", () -> logSizes().contains((3 * 512 + 4) * 1024L), a, b);

        transfer(a, b, 1);

        assertThat(a.plane().counters().get(Counter.BYTES_OUT)).isGreaterThan(ITEM);
        assertThat(a.plane().tcpOutage(b.name())).isEmpty();
    }

    @Test
    void shouldGiveUpAPartialItemWhenAnotherSenderCompletesIt() {
        LinkFaults losesTheEnd = (peer, key, offset) -> offset > 0 ? LinkFaults.Fate.DROP : LinkFaults.Fate.PASS;
        Station lossy =
                Station.worker("c", 3, 0, Station.settings(folder, "tcp = off"), driver.driverFolder(), losesTheEnd);
        open.add(lossy);
        Station b = worker("b", 2, 0, "tcp = on");
        Station.connect(lossy, b);
        int bucket = 0;
        for (String setting : List.of("tcp = on", "tcp = off")) {
            Station a = worker("a" + ++bucket, 10 + bucket, 0, setting);
            Station.connect(a, b);
            a.plane().expectBulk(Set.of(b.name()));
            await("the link", () -> a.plane().usesTcp(b.name()) || setting.endsWith("off"), a, b);
            FrameKey partial = FrameKey.weights(RUN, GENERATION, 9, 5, bucket);
            long parts = b.plane().counters().get(Counter.PARTS_IN);
            b.expect(partial, ITEM);
            lossy.send(b, partial, bytes(ITEM, bucket));
            await("the first part", () -> b.plane().counters().get(Counter.PARTS_IN) > parts, lossy, b);

            transfer(a, b, bucket);

            assertThat(b.abandoned()).contains(partial);
        }
    }

    private static void connectOverTcp(Station from, Station to) {
        Station.connect(from, to);
        from.plane().expectBulk(Set.of(to.name()));
        await("TCP", () -> from.plane().usesTcp(to.name()), from, to);
    }

    private static void transfer(Station from, Station to, int bucket) {
        to.expect(key(bucket), ITEM);
        assertThat(from.send(to, key(bucket), bytes(ITEM, bucket))).isEqualTo(SendResult.SENT);
        await("item " + bucket, () -> to.has(key(bucket)), from, to);
        assertThat(to.received(key(bucket))).isEqualTo(bytes(ITEM, bucket));
    }

    private List<Long> logSizes() {
        try (Stream<Path> logs = Files.list(driver.driverFolder().resolve("images"))) {
            return logs.map(log -> log.toFile().length()).toList();
        } catch (IOException e) {
            throw new AssertionError(e);
        }
    }

    private Station worker(String name, int stream, int port, String setting) {
        Station station = Station.worker(
                name, stream, port, Station.settings(folder, setting), driver.driverFolder(), LinkFaults.NONE);
        open.add(station);
        return station;
    }

    private static int port(Station station) {
        return Integer.parseInt(
                DataPort.portOf(station.plane().endpoint().udp()).substring(1));
    }

    private static FrameKey key(int bucket) {
        return FrameKey.weights(RUN, GENERATION, 9, 0, bucket);
    }
}
