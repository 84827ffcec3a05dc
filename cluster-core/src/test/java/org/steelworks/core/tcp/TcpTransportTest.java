package org.steelworks.core.tcp;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.SplittableRandom;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;
import javax.crypto.spec.SecretKeySpec;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.steelworks.core.frame.FrameKey;
import org.steelworks.core.tcp.FaultInjectingProxy.Fault;
import org.steelworks.core.testkit.Faults;
import org.steelworks.core.testkit.InterruptAfter;

/** Tests {@link TcpTransport} over real loopback sockets. */
@InterruptAfter(90)
@Faults(41)
class TcpTransportTest {
    private static final int STREAM = 7;
    /** An item size that spans two full records and part of a third. */
    private static final int ITEM_BYTES = 600_001;

    private final List<AutoCloseable> resources = new ArrayList<>();
    private final List<Endpoint> endpoints = new ArrayList<>();
    private final List<TcpLink> links = new ArrayList<>();
    private final List<Boolean> deliveryResults = new ArrayList<>();
    private long clockOffsetNs;

    /** If set, time stands still for the test's thread, and passes by this much at each reading of an I/O thread. */
    private volatile Long roundTripNs;

    private final AtomicLong ioClockNs = new AtomicLong();

    @AfterEach
    void closeAll() throws Exception {
        for (AutoCloseable resource : resources) {
            resource.close();
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"", "a"})
    void shouldDeliverItemsOfAnyLengthOnSeveralThreadsAndDiscardUnexpectedOnes(String secret) throws IOException {
        Endpoint receiver = new Endpoint(secret, 3);
        TcpLink link = openLink(new Endpoint(secret, 3), receiver.port);
        int[] lengths = {
            0,
            1,
            RecordCipher.TAG_BYTES,
            RecordHeader.MAX_BODY,
            RecordHeader.MAX_BODY + 1,
            ITEM_BYTES,
            3 * RecordHeader.MAX_BODY,
            3 * Connection.MAX_RECORDS_PER_TURN * RecordHeader.MAX_BODY + 1001
        };

        for (int i = 0; i < lengths.length; i++) {
            send(link, key(-1 - i), payload(lengths[i], 99));
            send(link, key(i), payload(lengths[i], i));
        }
        await(() -> deliveryResults.size() == 2 * lengths.length && receiver.receivedItems.size() == lengths.length);

        for (int i = 0; i < lengths.length; i++) {
            assertThat(receiver.receivedItems.get(key(i))).isEqualTo(payload(lengths[i], i));
        }
        assertThat(deliveryResults).containsOnly(true);
        assertThat(link.queued()).isZero();
    }

    /** Bytes 48 to 127 are the first header, and byte 300,000 is in the second body. */
    @ParameterizedTest
    @CsvSource({
        "'', RESET, 300000",
        "a, RESET, 300000",
        "a, RESET, 100",
        "'', FLIP, 300000",
        "a, FLIP, 300000",
        "'', FLIP, 100",
        "a, FLIP, 100",
        "'', REPEAT, 262272",
        "a, REPEAT, 262400",
        "a, STALL, 300000"
    })
    void shouldDiscardThePartialItemAndReconnectAfterAFault(String secret, Fault fault, int faultOffset)
            throws IOException {
        Endpoint receiver = new Endpoint(secret, 1);
        TcpLink link = openLink(
                new Endpoint(secret, 1), proxy(receiver, fault, faultOffset).port());

        send(link, key(1), payload(ITEM_BYTES, 1));
        await(() -> !deliveryResults.isEmpty() && !receiver.transport.isReceiving(key(1)));

        assertThat(deliveryResults).containsExactly(false);
        assertThat(receiver.receivedItems).isEmpty();
        await(link::isOpen);
        send(link, key(1), payload(ITEM_BYTES, 1));
        await(() -> !receiver.receivedItems.isEmpty());
        assertThat(receiver.receivedItems).containsExactly(Map.entry(key(1), payload(ITEM_BYTES, 1)));
    }

    @Test
    void shouldKeepASlowConnectionAndCountItsItemAsQueuedUntilItIsRead() throws IOException {
        Endpoint receiver = new Endpoint("", 1);
        TcpLink link =
                openLink(new Endpoint("", 1), proxy(receiver, Fault.SLOW, 1000).port());

        // One record fits in the socket buffers, but takes longer than the stall timeout to arrive.
        send(link, key(1), payload(RecordHeader.MAX_BODY, 1));
        await(() -> !link.isInFlight(key(1)));

        assertThat(deliveryResults).containsExactly(true);
        assertThat(receiver.receivedItems).containsOnlyKeys(key(1));
        assertThat(receiver.transport.takeReadCount()).isGreaterThan(1);
    }

    @Test
    void shouldRejectAReplayedConnectionAndSendNoPlaintext() throws IOException {
        Endpoint receiver = new Endpoint("a", 1);
        FaultInjectingProxy proxy = proxy(receiver, Fault.NONE, 0);
        TcpLink link = openLink(new Endpoint("a", 1), proxy.port());
        send(link, key(1), ByteBuffer.wrap("gradient".repeat(100).getBytes(StandardCharsets.US_ASCII)));
        await(() -> !receiver.receivedItems.isEmpty());
        receiver.receivedItems.clear();

        socket(receiver).getOutputStream().write(proxy.captured());
        await(() -> receiver.rejectionCount() == 1);

        assertThat(receiver.receivedItems).isEmpty();
        assertThat(new String(proxy.captured(), StandardCharsets.ISO_8859_1)).doesNotContain("gradient");
    }

    @ParameterizedTest
    @CsvSource({"a, b, 7", "a, '', 7", "'', a, 7", "a, a, 8"})
    void shouldRejectAWrongSecretOrStreamWithAReason(String receiverSecret, String senderSecret, int stream)
            throws IOException {
        Endpoint receiver = new Endpoint(receiverSecret, 1);
        TcpLink link = new Endpoint(senderSecret, 1).transport.link("127.0.0.1:" + receiver.port, stream, 1);
        links.add(link);
        clockOffsetNs += TimeUnit.SECONDS.toNanos(3);

        await(() -> receiver.rejectionCount() > 0 && !link.outageReason().isEmpty());

        assertThat(link.isOpen()).isFalse();
        assertThat(link.outageReason()).contains("has another data key, or is another worker");
    }

    @Test
    void shouldServeAPeerWhileUnauthenticatedConnectionsExceedTheLimit() throws IOException {
        Endpoint receiver = new Endpoint("a", 1);
        int extra = 20;
        for (int i = 0; i < Listener.MAX_UNAUTHENTICATED + extra; i++) {
            socket(receiver);
        }
        await(() -> receiver.rejectionCount() >= extra);

        send(openLink(new Endpoint("a", 1), receiver.port), key(1), payload(1000, 1));
        await(() -> !receiver.receivedItems.isEmpty());

        assertThat(receiver.receivedItems.get(key(1))).isEqualTo(payload(1000, 1));
    }

    @Test
    void shouldRotateSecretsWithoutLossAndRejectTheRetiredSecret() throws IOException {
        Endpoint receiver = new Endpoint("a", 1);
        Endpoint sender = new Endpoint("a", 1);
        TcpLink link = openLink(sender, receiver.port);
        int bucket = 0;
        for (String phase : List.of("ab", "ba", "b")) {
            for (Endpoint endpoint : List.of(sender, receiver)) {
                endpoint.secrets = secrets(phase);
                send(link, key(++bucket), payload(1000, bucket));
                await(() -> link.queued() == 0);
            }
        }
        assertThat(deliveryResults).hasSize(6).containsOnly(true);

        sender.secrets = secrets("a");
        send(link, key(7), payload(1000, 7));
        await(() -> link.queued() == 0);

        assertThat(deliveryResults).endsWith(false);
        assertThat(receiver.receivedItems).hasSize(6);
    }

    @Test
    void shouldRekeyAtTheRecordLimitAndRejectAReorderedRecord() throws IOException {
        List<SecretKeySpec> secrets = secrets("a");
        List<Long> epochs = new ArrayList<>();
        RecordCipher.KeyDeriver keys = (secret, epoch) -> {
            epochs.add(epoch);
            return new SecretKeySpec(ByteBuffer.allocate(32).putLong(epoch).array(), "AES");
        };
        RecordCipher cipher = new RecordCipher(() -> secrets, keys);
        RecordHeader header = new RecordHeader(key(1), 0, 0, 0, 0);
        long last = RecordCipher.RECORDS_PER_KEY - 1;
        byte[] encoded = {};
        for (long number = last - 1; number <= last + 2; number++) {
            cipher.encryptBody(number, ByteBuffer.allocate(0), ByteBuffer.allocate(0));
            encoded = header.encode(number, cipher);
        }
        byte[] newest = encoded;

        assertThat(epochs).containsExactly(0L, 1L);
        assertThat(RecordHeader.decode(newest, last + 2, cipher)).isEqualTo(header);
        assertThatThrownBy(() -> RecordHeader.decode(newest, last + 1, cipher)).hasMessageContaining("out of order");
    }

    @ParameterizedTest
    @CsvSource({"10, -1, 1", "10, 0, -1", "10, 8, 3", "2147483647, 2147483647, 1", "999999, 0, 262145"})
    void shouldRejectAHeaderThatPointsOutsideItsItem(int total, int offset, int length) {
        byte[] header = new RecordHeader(key(1), total, offset, length, 0).encode(0, null);

        assertThatThrownBy(() -> RecordHeader.decode(header, 0, null)).hasMessageContaining("invalid kind or length");
    }

    @Test
    void shouldAllowOneSenderPerItemAndStopWritingOnceItIsAbandoned() throws IOException {
        Endpoint receiver = new Endpoint("", 1);
        TcpLink slow =
                openLink(new Endpoint("", 1), proxy(receiver, Fault.SLOW, 1000).port());
        TcpLink fast = openLink(new Endpoint("", 1), receiver.port);
        FrameKey otherSenderKey = FrameKey.weights(1, 1, 1, 5, 1);
        send(slow, key(1), payload(100_000, 1));
        await(() -> receiver.transport.isReceiving(key(1)));
        send(fast, otherSenderKey, payload(100_000, 1));
        await(() -> fast.queued() == 0);
        assertThat(receiver.allocatedBuffers).containsOnlyKeys(key(1));

        receiver.transport.abandon(key -> true);
        ByteBuffer memory = receiver.allocatedBuffers.get(key(1)).put(0, new byte[100_000]);
        await(() -> slow.queued() == 0);

        assertThat(memory).isEqualTo(ByteBuffer.allocate(100_000));
        assertThat(receiver.receivedItems).isEmpty();
    }

    @ParameterizedTest
    @ValueSource(strings = {"", "a"})
    void shouldNotDeliverCorruptDataIfABufferIsReusedAfterCancel(String secret) throws IOException {
        Endpoint receiver = new Endpoint(secret, 1);
        TcpLink link = openLink(new Endpoint(secret, 1), receiver.port);
        Random random = new Random(3);
        byte[] zeros = new byte[ITEM_BYTES];
        for (int bucket = 0; bucket < 30; bucket++) {
            await(link::isOpen);
            ByteBuffer memory = payload(ITEM_BYTES, bucket);
            send(link, key(bucket), memory);
            LockSupport.parkNanos(random.nextInt(400_000));
            link.cancel(key -> true);
            memory.put(0, zeros);
            clockOffsetNs += TimeUnit.MINUTES.toNanos(1);
        }
        await(() -> {
            clockOffsetNs += TimeUnit.MINUTES.toNanos(1);
            if (link.isOpen() && !link.isInFlight(key(30))) {
                send(link, key(30), payload(ITEM_BYTES, 30));
            }
            return receiver.receivedItems.containsKey(key(30));
        });

        receiver.receivedItems.forEach(
                (key, memory) -> assertThat(memory).isEqualTo(payload(ITEM_BYTES, key.bucket())));
    }

    @Test
    void shouldPrioritizeStepTrafficOverOptimizerState() throws IOException {
        Endpoint receiver = new Endpoint("", 1);
        TcpLink link = openLink(new Endpoint("", 1), receiver.port);
        FrameKey state = FrameKey.state(1, 1, 1, 0, 1);

        // The state exceeds the socket buffers, which fill up until this thread polls the receiver and allocates a
        // destination.
        ByteBuffer moments = payload((48 << 20) + 5, 1);
        send(link, state, moments.duplicate());
        send(link, key(2), payload(ITEM_BYTES, 2));
        await(() -> receiver.receivedItems.size() == 2);

        assertThat(receiver.receivedItems.keySet()).containsExactly(key(2), state);
        assertThat(receiver.receivedItems.get(state).mismatch(moments)).isEqualTo(-1);
        assertThat(receiver.receivedItems.get(key(2))).isEqualTo(payload(ITEM_BYTES, 2));
    }

    @Test
    void shouldListenOnceItsPortIsFree() throws IOException {
        Endpoint receiver;
        try (ServerSocket predecessor = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
            receiver = new Endpoint("", 1, predecessor.getLocalPort());
        }

        send(openLink(new Endpoint("", 1), receiver.port), key(1), payload(10, 1));
        await(() -> !receiver.receivedItems.isEmpty());

        assertThat(receiver.receivedItems.get(key(1))).isEqualTo(payload(10, 1));
    }

    @ParameterizedTest
    @ValueSource(strings = {"", "a"})
    void shouldAddConnectionsOnlyWhileThePeerIsDistant(String secret) throws IOException {
        Endpoint receiver = new Endpoint(secret, 1);
        FaultInjectingProxy proxy = proxy(receiver, Fault.NONE, 0);
        TcpLink link = distantLink(new Endpoint(secret, 1), proxy.port());
        await(() -> proxy.connections() == 64);

        for (int bucket = 1; bucket <= 16; bucket++) {
            send(link, key(bucket), payload(ITEM_BYTES, bucket));
        }
        await(() -> link.queued() == 0 && receiver.receivedItems.size() == 17);
        roundTripNs = 0L;
        send(link, key(17), payload(10, 17));
        await(() -> link.connections() == 1);
        send(link, key(18), payload(10, 18));
        await(() -> link.queued() == 0);

        assertThat(deliveryResults).hasSize(19).containsOnly(true);
        for (int bucket = 1; bucket <= 16; bucket++) {
            assertThat(receiver.receivedItems.get(key(bucket))).isEqualTo(payload(ITEM_BYTES, bucket));
        }
    }

    @Test
    void shouldBoundTheConnectionsOfAllLinksAndPassOnThoseOfAClosedOne() throws IOException {
        Endpoint sender = new Endpoint("", 1);
        for (int i = 0; i < 3; i++) {
            distantLink(sender, new Endpoint("", 1).port);
        }
        assertThat(links).extracting(TcpLink::connections).containsExactly(64, 64, 3);

        links.get(0).close();

        await(() -> links.get(2).connections() == 64);
    }

    @Test
    void shouldDropOnlyTheItemsOfFurtherConnectionsThatFailAndGrowAgainAfterAMinute() throws IOException {
        Endpoint receiver = new Endpoint("", 1);
        FaultInjectingProxy proxy = proxy(receiver, Fault.NONE, 0);
        TcpLink link = distantLink(new Endpoint("", 1), proxy.port());
        await(() -> proxy.connections() == 64);

        // A receiver that is not polled reads no body. Each item exceeds the buffers, so it needs its own connection.
        endpoints.remove(receiver);
        ByteBuffer large = ByteBuffer.allocateDirect(48 << 20);
        send(link, key(-1), large);
        send(link, key(-2), large);
        await(proxy::furtherConnectionHasData);
        proxy.closeFurtherConnections();
        await(() -> link.connections() == 1);
        endpoints.add(receiver);
        send(link, key(1), payload(10, 1));
        await(() -> link.queued() == 0);

        assertThat(link.hasFailed()).isFalse();
        assertThat(deliveryResults).hasSize(4).contains(false).endsWith(true);
        link.doWork(TimeUnit.MINUTES.toNanos(1));
        assertThat(link.connections()).isEqualTo(64);
    }

    @Test
    void shouldCountAnItemAsInFlightForARoundTripAfterItsAcknowledgement() throws IOException {
        TcpLink link = distantLink(new Endpoint("", 1), new Endpoint("", 1).port);

        link.doWork(49_999_999);
        assertThat(link.isInFlight(key(0))).isTrue();
        link.doWork(50_000_000);
        assertThat(link.isInFlight(key(0))).isFalse();
    }

    /** Opens a link with a round trip of 50 ms. Its first item takes no time, so it wants the most connections. */
    private TcpLink distantLink(Endpoint from, int port) {
        roundTripNs = 50_000_000L;
        TcpLink link = openLink(from, port);
        send(link, key(0), payload(1000, 0));
        await(() -> link.queued() == 0);
        return link;
    }

    private FaultInjectingProxy proxy(Endpoint to, Fault fault, int faultOffset) throws IOException {
        FaultInjectingProxy proxy = new FaultInjectingProxy(to.port, fault, faultOffset);
        resources.add(proxy);
        return proxy;
    }

    private Socket socket(Endpoint target) throws IOException {
        Socket socket = new Socket(InetAddress.getLoopbackAddress(), target.port);
        resources.add(socket);
        return socket;
    }

    private TcpLink openLink(Endpoint from, int port) {
        TcpLink link = from.transport.link("127.0.0.1:" + port, STREAM, 1);
        links.add(link);
        await(link::isOpen);
        return link;
    }

    private void send(TcpLink link, FrameKey key, ByteBuffer payload) {
        link.send(key, payload, deliveryResults::add);
    }

    private void await(BooleanSupplier condition) {
        long deadlineNs = System.nanoTime() + TimeUnit.SECONDS.toNanos(30);
        while (!condition.getAsBoolean()) {
            assertThat(System.nanoTime() - deadlineNs)
                    .as("condition met within 30 s")
                    .isNegative();
            LockSupport.parkNanos(1_000_000);
            endpoints.forEach(endpoint -> endpoint.transport.doWork());
            links.forEach(link -> link.doWork(nowNs()));
        }
    }

    private long nowNs() {
        if (roundTripNs == null) {
            return System.nanoTime() + clockOffsetNs;
        }
        return Thread.currentThread().getName().startsWith("steel-tcp-")
                ? ioClockNs.addAndGet(roundTripNs)
                : clockOffsetNs;
    }

    /** Returns the frame key of a bucket. The test receiver discards items with a negative bucket index. */
    private static FrameKey key(int bucket) {
        return FrameKey.weights(1, 1, 1, 0, bucket);
    }

    private static ByteBuffer payload(int length, long seed) {
        byte[] payload = new byte[length];
        new SplittableRandom(seed).nextBytes(payload);
        return ByteBuffer.allocateDirect(length).put(payload).flip();
    }

    /** Returns one 32-byte secret per letter. An empty string disables encryption. */
    private static List<SecretKeySpec> secrets(String letters) {
        return letters.chars()
                .mapToObj(letter -> {
                    byte[] secret = new byte[32];
                    Arrays.fill(secret, (byte) letter);
                    return new SecretKeySpec(secret, "HmacSHA256");
                })
                .toList();
    }

    private static int freePort() throws IOException {
        try (ServerSocket probe = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
            return probe.getLocalPort();
        }
    }

    private final class Endpoint implements TcpSink {
        final Map<FrameKey, ByteBuffer> allocatedBuffers = new HashMap<>();
        final Map<FrameKey, ByteBuffer> receivedItems = new LinkedHashMap<>();
        final int port;
        final TcpTransport transport;
        volatile List<SecretKeySpec> secrets;
        private long rejectionCount;

        Endpoint(String letters, int threads) throws IOException {
            this(letters, threads, freePort());
        }

        Endpoint(String letters, int threads, int port) {
            this.port = port;
            this.secrets = secrets(letters);
            this.transport = new TcpTransport(
                    new TcpTransport.Settings(
                            "127.0.0.1:" + port, STREAM, threads, 64, () -> secrets, TcpTransportTest.this::nowNs),
                    this);
            resources.add(transport);
            endpoints.add(this);
        }

        long rejectionCount() {
            rejectionCount += transport.takeRejectionCount();
            return rejectionCount;
        }

        @Override
        public ByteBuffer destination(FrameKey key, int totalLength) {
            return key.bucket() < 0
                    ? null
                    : allocatedBuffers.compute(key, (same, before) -> ByteBuffer.allocateDirect(totalLength));
        }

        @Override
        public void onComplete(FrameKey key, ByteBuffer memory) {
            receivedItems.put(key, memory);
        }

        @Override
        public void onAbandoned(FrameKey key, ByteBuffer memory) {}
    }
}
