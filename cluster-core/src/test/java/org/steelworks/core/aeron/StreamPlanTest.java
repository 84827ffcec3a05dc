package org.steelworks.core.aeron;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.Test;

class StreamPlanTest {
    private static final Path FOLDER = Path.of("/dev/shm");
    private static final AeronSettings SETTINGS = TestPeer.settings(FOLDER, "ipc-term = 4 MiB", "udp-term = 8 MiB");
    private static final Endpoint LOCAL = new Endpoint("m1", 1, "10.0.0.1:40100");
    private static final Endpoint SAME_MACHINE = new Endpoint("m1", 2, "10.0.0.1:40100");
    private static final Endpoint REMOTE = new Endpoint("m2", 3, "10.0.0.2:40100");

    @Test
    void shouldUseSharedMemoryOnOneMachineAndUdpBetweenMachines() {
        assertThat(StreamPlan.route(LOCAL, SAME_MACHINE, SETTINGS))
                .isEqualTo(new StreamPlan.Route(
                        "aeron:ipc?term-length=4194304|mtu=65504", 2, true, "both are on machine m1"));
        assertThat(StreamPlan.route(LOCAL, REMOTE, SETTINGS))
                .isEqualTo(new StreamPlan.Route(
                        "aeron:udp?endpoint=10.0.0.2:40100|term-length=8388608|mtu=8192",
                        3,
                        false,
                        "machine m2 is not machine m1"));
    }

    @Test
    void shouldFitFramesToTheInterfacesOfBothMachines() {
        Endpoint overlay = new Endpoint("m1", 1, "10.0.0.1:40100", "", InterfaceMtu.frameBytes(8192, 1400));
        Endpoint jumbo = new Endpoint("m2", 1, "10.0.0.2:40100", "", InterfaceMtu.frameBytes(8192, 9000));

        // 1400 less 28 bytes of headers is 42 x 32 + 28.
        assertThat(List.of(
                        StreamPlan.route(overlay, jumbo, SETTINGS),
                        StreamPlan.route(jumbo, overlay, SETTINGS),
                        StreamPlan.smallRoute(overlay, jumbo, SETTINGS),
                        StreamPlan.smallRoute(jumbo, overlay, SETTINGS)))
                .allMatch(route -> route.channel().endsWith("|mtu=1344"));
        assertThat(StreamPlan.route(jumbo, LOCAL, SETTINGS).channel()).endsWith("|mtu=8192");
    }

    @Test
    void shouldReadTheMtuOfTheInterfaceOnWhichANodeListens() throws IOException {
        int loopback = Integer.parseInt(
                Files.readString(Path.of("/sys/class/net/lo/mtu")).strip());

        assertThat(InterfaceMtu.of("127.0.0.1", "")).isEqualTo(loopback);
        assertThat(InterfaceMtu.of("127.0.0.1", "0.0.0.0")).isEqualTo(loopback);
        assertThat(InterfaceMtu.of("192.0.2.7", "127.0.0.1")).isEqualTo(loopback);
        assertThat(InterfaceMtu.of("192.0.2.7", "0.0.0.0")).isBetween(1, loopback);
        assertThat(InterfaceMtu.of("192.0.2.7", "")).isZero();
    }

    @Test
    void shouldUseUdpEverywhereWhenForced() {
        AeronSettings forced = TestPeer.settings(FOLDER, "force-udp = on");

        assertThat(StreamPlan.route(LOCAL, SAME_MACHINE, forced).channel())
                .startsWith("aeron:udp?endpoint=10.0.0.1:40100");
    }

    @Test
    void shouldRefuseARemotePeerWithoutAddress() {
        assertThatThrownBy(() -> StreamPlan.route(LOCAL, new Endpoint("m2", 3, ""), SETTINGS))
                .hasMessageContaining("machine m2 cannot be reached from machine m1");
    }

    @Test
    void shouldBudgetThreeTermBuffersPerPeerPairAndDirection() {
        long mib = 1 << 20;
        assertThat(StreamPlan.sharedMemoryBytes(4, 0, SETTINGS)).isEqualTo(48 * mib + 12 * 3 * 4 * mib);
        long small = (3 * 64 + 4) * 1024;
        // One worker and the feed here, and four processes on two other machines.
        long withoutLargeStreams = 48 * mib + 2 * 3 * 4 * mib + 2 * (3 * 256 + 4) * 1024 + 2 * 2 * small + 4 * small;
        assertThat(StreamPlan.sharedMemoryBytes(2, 4, SETTINGS))
                .as("only the feed's streams are large")
                .isEqualTo(withoutLargeStreams + 4 * 3 * 8 * mib);
        assertThat(StreamPlan.sharedMemoryBytes(
                        2, 4, TestPeer.settings(FOLDER, "ipc-term = 4 MiB, udp-term = 8 MiB, tcp = off")))
                .isEqualTo(withoutLargeStreams + 2 * (2 * 4) * 3 * 8 * mib);
    }

    @Test
    void shouldAssignAUniqueStreamIdPerSlotAndIncarnation() {
        Set<Integer> streams = new HashSet<>();
        for (int slot = 0; slot < 20; slot++) {
            for (int incarnation = 0; incarnation < 50; incarnation++) {
                assertThat(streams.add(StreamPlan.inboxStream(slot, incarnation)))
                        .isTrue();
            }
        }
        assertThat(StreamPlan.inboxStream(1023, Integer.MAX_VALUE)).isPositive();
        assertThatThrownBy(() -> StreamPlan.inboxStream(1024, 0)).hasMessageContaining("slot 1024");
    }
}
