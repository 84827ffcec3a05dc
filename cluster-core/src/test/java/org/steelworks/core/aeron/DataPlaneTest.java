package org.steelworks.core.aeron;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.steelworks.core.aeron.TestPeer.GENERATION;
import static org.steelworks.core.aeron.TestPeer.RUN;
import static org.steelworks.core.aeron.TestPeer.await;
import static org.steelworks.core.aeron.TestPeer.randomBytes;

import io.aeron.Aeron;
import io.aeron.ExclusivePublication;
import java.net.DatagramPacket;
import java.net.DatagramSocket;
import java.net.InetAddress;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import org.agrona.concurrent.UnsafeBuffer;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.steelworks.core.aeron.DataPlaneCounters.Counter;
import org.steelworks.core.aeron.LinkFaults.Fault;
import org.steelworks.core.aeron.SendListener.Outcome;
import org.steelworks.core.frame.FrameKey;
import org.steelworks.core.frame.FrameRejection;
import org.steelworks.core.testkit.Faults;
import org.steelworks.core.testkit.InterruptAfter;
import org.steelworks.core.testkit.SeedExtension;

@InterruptAfter(90)
@ExtendWith(SeedExtension.class)
class DataPlaneTest {
    private static final int LARGE_ITEM_BYTES = 10_000_000;

    @TempDir
    private Path folder;

    private final List<AutoCloseable> resources = new ArrayList<>();
    private AeronSettings settings;
    private MediaDriverOwner driver;

    @AfterEach
    void closeAll() throws Exception {
        for (int i = resources.size() - 1; i >= 0; i--) {
            resources.get(i).close();
        }
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void shouldCarryLargeAndSmallItemsUnchanged(boolean udp) {
        startDriver("force-udp = " + udp);
        TestPeer sender = peer("a", 1, LinkFaults.NONE);
        TestPeer receiver = peer("b", 2, LinkFaults.NONE);
        TestPeer.connect(sender, receiver);
        Map<FrameKey, ByteBuffer> items = Map.of(
                reducedKey(0), randomBytes(LARGE_ITEM_BYTES, 1),
                reducedKey(1), randomBytes(0, 2),
                reducedKey(2), randomBytes(1, 3),
                FrameKey.prepared(RUN, GENERATION, 9, 0), randomBytes(300, 4));

        items.forEach((key, payload) -> {
            receiver.expect(key, payload.capacity());
            assertThat(sender.send(receiver, key, payload)).isEqualTo(SendResult.SENT);
        });
        await("all items", () -> items.keySet().stream().allMatch(receiver::hasReceived), sender, receiver);

        items.forEach((key, payload) -> assertThat(receiver.received(key)).isEqualTo(payload));
        assertThat(sender.outcomes()).hasSize(items.size()).containsOnly(Outcome.LOGGED);
        assertThat(receiver.plane().counters().refused()).isZero();
        assertThat(receiver.plane().counters().get(Counter.ITEMS_IN)).isEqualTo(items.size());
    }

    @ParameterizedTest
    @ValueSource(strings = {"share-memory = on", "share-memory = off", "force-udp = on"})
    void shouldSendOnlyTheLocationIfThePeerSharesMemory(String setting) {
        startDriver(setting);
        TestPeer sender = peer("a", 1, LinkFaults.NONE);
        TestPeer receiver = peer("b", 2, LinkFaults.NONE);
        TestPeer.connect(sender, receiver);
        ByteBuffer payload = sender.plane().memory().allocate(LARGE_ITEM_BYTES);
        payload.put(0, randomBytes(LARGE_ITEM_BYTES, 7), 0, LARGE_ITEM_BYTES);
        receiver.expect(reducedKey(0), LARGE_ITEM_BYTES);

        assertThat(sender.send(receiver, reducedKey(0), payload)).isEqualTo(SendResult.SENT);
        await("the item", () -> receiver.hasReceived(reducedKey(0)), sender, receiver);

        assertThat(receiver.received(reducedKey(0))).isEqualTo(payload);
        assertThat(sender.outcomes()).containsExactly(Outcome.LOGGED);
        long frames = sender.plane().counters().get(Counter.FRAMES_OUT);
        if (setting.equals("share-memory = on")) {
            assertThat(frames).isOne();
        } else {
            assertThat(frames).isGreaterThan(LARGE_ITEM_BYTES / 65_504);
        }
    }

    @Test
    void shouldSendFramesThatFitTheReceiver() {
        startDriver("force-udp = on");
        TestPeer sender = peer("a", 1, LinkFaults.NONE);
        settings = TestPeer.settings(folder, "force-udp = on", "udp-mtu = 1024");
        TestPeer receiver = peer("b", 2, LinkFaults.NONE);
        TestPeer.connect(sender, receiver);
        ByteBuffer payload = randomBytes(100 * 1024, 1);
        receiver.expect(reducedKey(0), payload.capacity());

        sender.send(receiver, reducedKey(0), payload);
        await("the item", () -> receiver.hasReceived(reducedKey(0)), sender, receiver);

        assertThat(receiver.received(reducedKey(0))).isEqualTo(payload);
        assertThat(sender.plane().counters().get(Counter.FRAMES_OUT)).isGreaterThan(100);
    }

    @Test
    void shouldDropAnInvalidatedItemAndAcceptItsResend() {
        startDriver();
        TestPeer sender = peer("a", 1, LinkFaults.NONE);
        TestPeer receiver = peer("b", 2, LinkFaults.NONE);
        TestPeer.connect(sender, receiver);
        ByteBuffer payload = sender.plane().memory().allocate(LARGE_ITEM_BYTES);
        receiver.expect(reducedKey(0), LARGE_ITEM_BYTES);
        receiver.expect(reducedKey(1), LARGE_ITEM_BYTES);
        assertThat(sender.send(receiver, reducedKey(0), payload)).isEqualTo(SendResult.SENT);

        sender.plane().memory().invalidate(payload);
        payload.put(0, randomBytes(LARGE_ITEM_BYTES, 8), 0, LARGE_ITEM_BYTES);
        assertThat(sender.send(receiver, reducedKey(1), payload)).isEqualTo(SendResult.SENT);
        await("the second item", () -> receiver.hasReceived(reducedKey(1)), sender, receiver);

        assertThat(receiver.hasReceived(reducedKey(0))).isFalse();
        assertThat(receiver.abandoned()).containsExactly(reducedKey(0));
        assertThat(receiver.plane().counters().refused(FrameRejection.MOVED)).isOne();
        assertThat(receiver.received(reducedKey(1))).isEqualTo(payload);
        receiver.requestMissing(sender);
        await("the request", () -> !sender.resendRequests().isEmpty(), sender, receiver);
        sender.resendRequested(receiver);
        await("the first item", () -> receiver.hasReceived(reducedKey(0)), sender, receiver);
        assertThat(receiver.received(reducedKey(0))).isEqualTo(payload);
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    @Faults({41, 59})
    void shouldRecoverFromLossDuplicationDelayAndCorruption(boolean udp, Random random) {
        startDriver("force-udp = " + udp);
        LossyLink link = new LossyLink(
                random,
                Map.of(Fault.DROP, 0.05, Fault.DUPLICATE, 0.05, Fault.DELAY, 0.05, Fault.CORRUPT, 0.05),
                TimeUnit.MILLISECONDS.toNanos(2));
        TestPeer sender = peer("a", 1, link);
        TestPeer receiver = peer("b", 2, LinkFaults.NONE);
        TestPeer.connect(sender, receiver);
        ByteBuffer payload = randomBytes(LARGE_ITEM_BYTES, 5);
        int items = 3;

        for (int i = 0; i < items; i++) {
            receiver.expect(reducedKey(i), LARGE_ITEM_BYTES);
            assertThat(sender.send(receiver, reducedKey(i), payload)).isEqualTo(SendResult.SENT);
        }
        long[] nextRequestNs = {System.nanoTime()};
        await(
                "repair",
                () -> {
                    if (System.nanoTime() - nextRequestNs[0] > 0
                            && sender.plane().queued(receiver.name()) == 0) {
                        receiver.requestMissing(sender);
                        nextRequestNs[0] = System.nanoTime() + TimeUnit.MILLISECONDS.toNanos(50);
                    }
                    sender.resendRequested(receiver);
                    return receiver.hasReceived(reducedKey(0))
                            && receiver.hasReceived(reducedKey(1))
                            && receiver.hasReceived(reducedKey(2));
                },
                sender,
                receiver);

        for (int i = 0; i < items; i++) {
            assertThat(receiver.received(reducedKey(i))).isEqualTo(payload);
        }
        DataPlaneCounters counters = receiver.plane().counters();
        assertThat(counters.refused(FrameRejection.CHECKSUM))
                .isPositive()
                .isLessThanOrEqualTo(link.faultCount(Fault.CORRUPT));
        assertThat(counters.get(Counter.DUPLICATE_FRAMES)).isPositive();
        assertThat(sender.plane().counters().get(Counter.ITEMS_OUT)).isGreaterThan(items);
        assertThat(link.faultCount(Fault.DROP)).isPositive();
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    @Faults(45)
    void shouldApplyBackPressureForAStalledReceiver(boolean udp) {
        startDriver("force-udp = " + udp, "queued-items = 8");
        TestPeer sender = peer("a", 1, LinkFaults.NONE);
        TestPeer receiver = peer("b", 2, LinkFaults.NONE);
        TestPeer.connect(sender, receiver);
        ByteBuffer payload = randomBytes(1 << 20, 6);
        int accepted = 0;
        SendResult result = SendResult.SENT;

        while (result == SendResult.SENT && accepted < 100) {
            receiver.expect(reducedKey(accepted), payload.capacity());
            result = sender.send(receiver, reducedKey(accepted), payload);
            sender.plane().doWork();
            accepted += result == SendResult.SENT ? 1 : 0;
        }

        assertThat(result).isEqualTo(SendResult.BACK_PRESSURED);
        assertThat(sender.plane().queued(receiver.name())).isEqualTo(8);
        assertThat(sender.plane().counters().get(Counter.BACK_PRESSURED)).isEqualTo(1);
        FrameKey small = FrameKey.prepared(RUN, GENERATION, 9, 0);
        receiver.expect(small, 10);
        assertThat(sender.send(receiver, small, randomBytes(10, 7))).isEqualTo(SendResult.SENT);
        int items = accepted;
        await("the backlog", () -> receiver.plane().counters().get(Counter.ITEMS_IN) == items + 1, sender, receiver);
        assertThat(receiver.received(reducedKey(items - 1))).isEqualTo(payload);
    }

    @Test
    void shouldDropAndCountWrongRunStaleAndUnexpectedItems() {
        startDriver();
        TestPeer sender = peer("a", 1, LinkFaults.NONE);
        TestPeer receiver = peer("b", 2, LinkFaults.NONE);
        TestPeer.connect(sender, receiver);
        FrameKey otherRun = FrameKey.reduced(RUN + 1, GENERATION, 9, 0, 0);
        FrameKey old = FrameKey.reduced(RUN, GENERATION - 1, 9, 0, 0);
        receiver.expect(otherRun, 10);
        receiver.expect(old, 10);
        receiver.expect(reducedKey(2), 11);
        receiver.expect(reducedKey(3), 10);

        for (FrameKey key : List.of(otherRun, old, reducedKey(1), reducedKey(2), reducedKey(3))) {
            sender.send(receiver, key, randomBytes(10, 8));
        }
        await("the wanted item", () -> receiver.hasReceived(reducedKey(3)), sender, receiver);

        DataPlaneCounters counters = receiver.plane().counters();
        assertThat(counters.refused(FrameRejection.OTHER_RUN)).isEqualTo(1);
        assertThat(counters.refused(FrameRejection.STALE)).isEqualTo(1);
        assertThat(counters.refused(FrameRejection.UNWANTED)).isEqualTo(2);
        assertThat(counters.get(Counter.ITEMS_IN)).isEqualTo(1);
    }

    @Test
    void shouldDropQueuedItemsOfOldGenerationsAndNotifyListeners() {
        startDriver();
        TestPeer sender = peer("a", 1, LinkFaults.NONE);
        TestPeer receiver = peer("b", 2, LinkFaults.NONE);
        TestPeer.connect(sender, receiver);
        FrameKey next = FrameKey.reduced(RUN, GENERATION + 1, 9, 0, 0);
        receiver.expect(reducedKey(0), LARGE_ITEM_BYTES);
        receiver.expect(next, 10);
        sender.send(receiver, reducedKey(0), randomBytes(LARGE_ITEM_BYTES, 9));
        await("its first chunks", () -> receiver.plane().counters().get(Counter.FRAMES_IN) > 0, receiver);

        sender.plane().cancelOlder(RUN, GENERATION + 1);
        receiver.plane().accept(RUN, GENERATION + 1);
        sender.send(receiver, next, randomBytes(10, 10));
        await("the new generation's item", () -> receiver.hasReceived(next), sender, receiver);

        assertThat(sender.outcomes()).containsExactly(Outcome.DROPPED, Outcome.LOGGED);
        assertThat(receiver.abandoned()).containsExactly(reducedKey(0));
        assertThat(receiver.hasReceived(reducedKey(0))).isFalse();
    }

    @Test
    void shouldAcceptOnlyRemoteFramesEncryptedWithTheClusterSecret() throws Exception {
        Path key = Files.writeString(folder.resolve("data.key"), "0123456789abcdef0123456789abcdef");
        startDriver("force-udp = on", "key-file = \"" + key + "\"");
        TestPeer sender = peer("a", 1, LinkFaults.NONE);
        TestPeer receiver = peer("b", 2, LinkFaults.NONE);
        TestPeer outsider = TestPeer.open(
                "c", 3, TestPeer.settings(folder, "force-udp = on"), driver.driverFolder(), LinkFaults.NONE);
        resources.add(outsider);
        TestPeer.connect(sender, receiver);
        TestPeer.connect(outsider, receiver);
        ByteBuffer validPayload = randomBytes(LARGE_ITEM_BYTES, 12);
        receiver.expect(reducedKey(0), LARGE_ITEM_BYTES);
        receiver.expect(reducedKey(1), 1000);

        outsider.send(receiver, reducedKey(1), randomBytes(1000, 13));
        sender.send(receiver, reducedKey(0), validPayload);
        await(
                "the encrypted item",
                () -> receiver.hasReceived(reducedKey(0))
                        && receiver.plane().counters().refused(FrameRejection.SEAL) > 0,
                sender,
                receiver,
                outsider);

        assertThat(receiver.received(reducedKey(0))).isEqualTo(validPayload);
        assertThat(receiver.hasReceived(reducedKey(1))).isFalse();
    }

    @Test
    void shouldRefuseSendersBeyondTheSessionLimit() {
        startDriver("force-udp = on", "stream-sessions = 1");
        TestPeer sender = peer("a", 1, LinkFaults.NONE);
        TestPeer receiver = peer("b", 2, LinkFaults.NONE);
        TestPeer extraSender = peer("c", 3, LinkFaults.NONE);
        TestPeer.connect(sender, receiver);

        extraSender.plane().connect(receiver.name(), receiver.plane().endpoint());
        await("the refusal", () -> driver.errors() > 0, sender, receiver, extraSender);

        assertThat(extraSender.plane().connected(receiver.name())).isFalse();
        receiver.expect(reducedKey(0), 10);
        sender.send(receiver, reducedKey(0), randomBytes(10, 13));
        await("the item", () -> receiver.hasReceived(reducedKey(0)), sender, receiver, extraSender);
    }

    @Test
    @Faults(47)
    void shouldRefuseAndCountGarbage(Random random) throws Exception {
        startDriver("force-udp = on");
        TestPeer sender = peer("a", 1, LinkFaults.NONE);
        TestPeer receiver = peer("b", 2, LinkFaults.NONE);
        TestPeer.connect(sender, receiver);
        String[] address = receiver.plane().endpoint().udp().split(":");
        long before = driver.invalidPackets();

        try (DatagramSocket socket = new DatagramSocket()) {
            for (int i = 0; i < 200; i++) {
                byte[] junk = new byte[1 + random.nextInt(1400)];
                random.nextBytes(junk);
                socket.send(new DatagramPacket(
                        junk, junk.length, InetAddress.getByName(address[0]), Integer.parseInt(address[1])));
            }
        }
        int garbageFrameCount = 50;
        sendGarbageFrames(receiver, random, garbageFrameCount);
        receiver.expect(reducedKey(0), LARGE_ITEM_BYTES);
        ByteBuffer payload = randomBytes(LARGE_ITEM_BYTES, 11);
        sender.send(receiver, reducedKey(0), payload);
        await(
                "the sound item beside garbage",
                () -> receiver.hasReceived(reducedKey(0))
                        && receiver.plane().counters().refused(FrameRejection.FOREIGN) == garbageFrameCount
                        && driver.invalidPackets() > before,
                sender,
                receiver);

        assertThat(receiver.received(reducedKey(0))).isEqualTo(payload);
        assertThat(receiver.plane().counters().refused()).isEqualTo(garbageFrameCount);
    }

    @Test
    void shouldReachAPeerRestartedAfterACrash() {
        startDriver("queued-items = 4");
        TestPeer sender = peer("a", 1, LinkFaults.NONE);
        TestPeer killed = peer("b", StreamPlan.inboxStream(2, 0), LinkFaults.NONE);
        TestPeer.connect(sender, killed);
        ByteBuffer payload = randomBytes(1 << 20, 12);
        int bucket = 0;
        while (sender.send(killed, reducedKey(bucket), payload) == SendResult.SENT) {
            sender.plane().doWork();
            bucket++;
        }

        TestPeer restarted = peer("b", StreamPlan.inboxStream(2, 1), LinkFaults.NONE);
        restarted.expect(reducedKey(1), payload.capacity());
        TestPeer.connect(sender, restarted);

        assertThat(sender.outcomes())
                .filteredOn(outcome -> outcome == Outcome.DROPPED)
                .hasSize(4);
        assertThat(sender.plane().queued(restarted.name())).isZero();
        assertThat(sender.send(restarted, reducedKey(1), payload)).isEqualTo(SendResult.SENT);
        await("the item at the new incarnation", () -> restarted.hasReceived(reducedKey(1)), sender, restarted);
    }

    @Test
    void shouldReportNotConnectedUntilASubscriberReturns() {
        startDriver("reopen-first = 20 ms", "reopen-last = 50 ms");
        TestPeer sender = peer("a", 1, LinkFaults.NONE);
        TestPeer closedReceiver = peer("b", 2, LinkFaults.NONE);
        TestPeer.connect(sender, closedReceiver);
        closedReceiver.close();
        await("the loss of the reader", () -> !sender.plane().connected(closedReceiver.name()), sender);
        assertThat(sender.send(closedReceiver, reducedKey(0), randomBytes(10, 13)))
                .isEqualTo(SendResult.NOT_CONNECTED);
        await("a new try", () -> sender.plane().counters().get(Counter.REOPENED) > 1, sender);

        TestPeer newReceiver = peer("b", 2, LinkFaults.NONE);
        newReceiver.expect(reducedKey(0), 10);
        await("the reader", () -> sender.plane().connected(newReceiver.name()), sender, newReceiver);
        assertThat(sender.send(newReceiver, reducedKey(0), randomBytes(10, 13))).isEqualTo(SendResult.SENT);
        await("the item", () -> newReceiver.hasReceived(reducedKey(0)), sender, newReceiver);
    }

    @Test
    void shouldReturnClosedForAnUnknownOrDisconnectedPeer() {
        startDriver();
        TestPeer sender = peer("a", 1, LinkFaults.NONE);
        TestPeer receiver = peer("b", 2, LinkFaults.NONE);
        assertThat(sender.send(receiver, reducedKey(0), randomBytes(1, 1))).isEqualTo(SendResult.CLOSED);
        TestPeer.connect(sender, receiver);
        receiver.expect(reducedKey(0), 1);
        sender.send(receiver, reducedKey(0), randomBytes(1, 1));

        sender.plane().disconnect(receiver.name());

        assertThat(sender.send(receiver, reducedKey(1), randomBytes(1, 1))).isEqualTo(SendResult.CLOSED);
        await("what was in the log", () -> receiver.hasReceived(reducedKey(0)), sender, receiver);
    }

    @Test
    void shouldConnectAfterDisconnectingInTheMiddleOfOpening() {
        startDriver();
        TestPeer sender = peer("a", 1, LinkFaults.NONE);
        TestPeer receiver = peer("b", 2, LinkFaults.NONE);
        for (int i = 0; i < 5; i++) {
            sender.plane().connect(receiver.name(), receiver.plane().endpoint());
            for (int j = 0; j < i; j++) {
                sender.plane().doWork();
            }
            sender.plane().revoke(receiver.name());
        }

        TestPeer.connect(sender, receiver);
        receiver.expect(reducedKey(0), 10);
        sender.send(receiver, reducedKey(0), randomBytes(10, 15));
        await("the item", () -> receiver.hasReceived(reducedKey(0)), sender, receiver);
        assertThat(driver.errors()).isZero();
    }

    @Test
    void shouldContinueWhenTheDriverRefusesOnePeersStream() {
        startDriver("reopen-first = 10 ms", "reopen-last = 10 ms");
        TestPeer sender = peer("a", 1, LinkFaults.NONE);
        TestPeer receiver = peer("b", 2, LinkFaults.NONE);
        PeerId unreachablePeer = new PeerId("nowhere");
        sender.plane().connect(unreachablePeer, new Endpoint("machine-2", 3, "127.0.0.1:99999"));
        TestPeer.connect(sender, receiver);

        await("refusals", () -> driver.errors() > 2, sender, receiver);

        assertThat(sender.plane().send(unreachablePeer, reducedKey(0), randomBytes(1, 1), 0, 1, SendListener.NONE))
                .isEqualTo(SendResult.NOT_CONNECTED);
        receiver.expect(reducedKey(0), 10);
        sender.send(receiver, reducedKey(0), randomBytes(10, 16));
        await("the item of the other peer", () -> receiver.hasReceived(reducedKey(0)), sender, receiver);
    }

    @Test
    void shouldPropagateSinkExceptions() {
        startDriver();
        TestPeer sender = peer("a", 1, LinkFaults.NONE);
        TestPeer receiver = peer("b", 2, LinkFaults.NONE);
        TestPeer.connect(sender, receiver);
        receiver.failWith(new IllegalStateException("no memory for it"));
        sender.send(receiver, reducedKey(0), randomBytes(10, 14));

        assertThatThrownBy(() -> await("the failure", () -> false, receiver)).hasMessage("no memory for it");
    }

    @Test
    void shouldReportTheLossInTheFirstCycleAfterALongPause() {
        startDriver();
        TestPeer sink = peer("a", 1, LinkFaults.NONE);
        AtomicLong pausedNs = new AtomicLong();
        try (DataPlane plane = DataPlane.open(new DataPlaneContext(
                settings,
                driver.driverFolder(),
                new Endpoint("machine-1", 2, "127.0.0.1:0"),
                sink,
                LinkFaults.NONE,
                () -> System.nanoTime() + pausedNs.get(),
                settings.idleStrategy()))) {
            pausedNs.set(Duration.ofHours(1).toNanos());

            assertThatThrownBy(plane::doWork).isInstanceOf(DataPlaneLost.class);
        }
    }

    @Test
    void shouldFailClearlyWhenTheDriverIsGone() {
        startDriver("driver-timeout = 5 s");
        TestPeer peer = peer("a", 1, LinkFaults.NONE);
        driver.close();

        assertThatThrownBy(() -> await("the loss", () -> false, peer))
                .isInstanceOf(DataPlaneLost.class)
                .hasMessageContaining(driver.driverFolder().toString())
                .hasMessageContaining("has been shutdown")
                .hasMessageContaining("its node restarts it");
        assertThatThrownBy(() -> peer.send(peer, reducedKey(0), randomBytes(1, 1)))
                .isInstanceOf(DataPlaneLost.class);
        assertThatThrownBy(() -> peer("b", 2, LinkFaults.NONE))
                .isInstanceOf(DataPlaneLost.class)
                .hasMessageContaining("is the node of this machine running?");
    }

    @ParameterizedTest
    @ValueSource(strings = {"share-memory = on", "share-memory = off", "force-udp = on"})
    void shouldCarryALongRangeFromTheMiddleOfABuffer(String setting) {
        startDriver(setting);
        TestPeer sender = peer("a", 1, LinkFaults.NONE);
        TestPeer receiver = peer("b", 2, LinkFaults.NONE);
        TestPeer.connect(sender, receiver);
        int offset = 100_003;
        int length = 3_300_007;
        ByteBuffer payload = sender.plane().memory().allocate(2 * offset + length);
        payload.put(0, randomBytes(2 * offset + length, 1), 0, 2 * offset + length);
        receiver.expect(reducedKey(0), length);

        sender.plane().send(receiver.name(), reducedKey(0), payload, offset, length, SendListener.NONE);
        await("the item", () -> receiver.hasReceived(reducedKey(0)), sender, receiver);

        assertThat(receiver.received(reducedKey(0)).mismatch(payload.slice(offset, length)))
                .isEqualTo(-1);
    }

    private void startDriver(String... overrides) {
        settings = TestPeer.settings(folder, overrides);
        driver = MediaDriverOwner.start(settings, "node-1", StreamPlan.sharedMemoryBytes(2, 0, settings));
        resources.add(driver);
    }

    private TestPeer peer(String name, int stream, LinkFaults faults) {
        TestPeer peer = TestPeer.open(name, stream, settings, driver.driverFolder(), faults);
        resources.add(peer);
        return peer;
    }

    private static FrameKey reducedKey(int bucket) {
        return FrameKey.reduced(RUN, GENERATION, 9, 0, bucket);
    }

    /** Sends random bytes over a valid Aeron stream. */
    private void sendGarbageFrames(TestPeer receiver, Random random, int frames) {
        Endpoint endpoint = receiver.plane().endpoint();
        try (Aeron client = Aeron.connect(new Aeron.Context()
                        .aeronDirectoryName(driver.driverFolder().toString()));
                ExclusivePublication publication =
                        client.addExclusivePublication("aeron:udp?endpoint=" + endpoint.udp(), endpoint.stream())) {
            for (int i = 0; i < frames; i++) {
                byte[] junk = new byte[80 + random.nextInt(1000)];
                random.nextBytes(junk);
                await("room for junk", () -> publication.offer(new UnsafeBuffer(junk)) > 0, receiver);
            }
        }
    }
}
