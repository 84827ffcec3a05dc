package org.steelworks.core.aeron;

import com.typesafe.config.ConfigFactory;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import org.agrona.concurrent.IdleStrategy;
import org.agrona.concurrent.SystemNanoClock;
import org.steelworks.core.frame.FrameKey;
import org.steelworks.core.frame.FrameKind;
import org.steelworks.core.frame.MissingFrame;

/**
 * A test peer with a real data plane. It receives expected items, keeps the items it sent, and resends them on request.
 */
final class TestPeer implements ChunkSink, AutoCloseable {
    static final long RUN = 77;
    static final long GENERATION = 5;

    private final PeerId name;
    private final DataPlane plane;
    private final Map<FrameKey, Integer> expected = new LinkedHashMap<>();
    private final Map<FrameKey, ByteBuffer> received = new HashMap<>();
    private final Map<FrameKey, ByteBuffer> sent = new HashMap<>();
    private final Set<FrameKey> resendRequests = new LinkedHashSet<>();
    private final List<SendListener.Outcome> outcomes = new ArrayList<>();
    private final List<FrameKey> abandoned = new ArrayList<>();
    private int nextRequestId;
    private RuntimeException failWith;

    private TestPeer(
            PeerId name, AeronSettings settings, Path driverDir, Endpoint inbox, LinkFaults faults, boolean worker) {
        this.name = name;
        DataPlaneContext context = new DataPlaneContext(
                settings, driverDir, inbox, this, faults, SystemNanoClock.INSTANCE, settings.idleStrategy());
        this.plane = worker ? DataPlane.openForWorker(context) : DataPlane.open(context);
        plane.accept(RUN, GENERATION);
    }

    static AeronSettings settings(Path folder, String... overrideEntries) {
        String common = "ipc-term = 512 KiB, udp-term = 512 KiB, udp-mtu = 8192, folder = \"" + folder + "\"";
        String overrides = String.join(", ", overrideEntries);
        return AeronSettings.from(ConfigFactory.parseString("steel.aeron { " + common + ", " + overrides + " }")
                .withFallback(ConfigFactory.load()));
    }

    static TestPeer open(String name, int stream, AeronSettings settings, Path driverDir, LinkFaults faults) {
        Endpoint inbox = new Endpoint("machine-1", stream, "127.0.0.1:0");
        return new TestPeer(new PeerId(name), settings, driverDir, inbox, faults, false);
    }

    /** Opens a worker peer whose endpoint has its own machine name. */
    static TestPeer worker(
            String name, int stream, int port, AeronSettings settings, Path driverDir, LinkFaults faults) {
        return new TestPeer(
                new PeerId(name), settings, driverDir, new Endpoint(name, stream, "127.0.0.1:" + port), faults, true);
    }

    /** Opens a worker peer on a machine that may have others. */
    static TestPeer worker(Endpoint inbox, AeronSettings settings, Path driverDir) {
        return new TestPeer(
                new PeerId(inbox.machine() + "/" + inbox.stream()), settings, driverDir, inbox, LinkFaults.NONE, true);
    }

    /** Connects two peers in both directions, and waits until both streams are open. */
    static void connect(TestPeer first, TestPeer second) {
        first.plane.connect(second.name, second.plane.endpoint());
        second.plane.connect(first.name, first.plane.endpoint());
        await(
                "connection of " + first.name + " and " + second.name,
                () -> first.plane.connected(second.name) && second.plane.connected(first.name),
                first,
                second);
    }

    /** Polls each peer's data plane on this thread until the condition holds. */
    static void await(String description, BooleanSupplier condition, TestPeer... peers) {
        long deadlineNs = System.nanoTime() + TimeUnit.SECONDS.toNanos(30);
        IdleStrategy idle = peers[0].idle();
        while (!condition.getAsBoolean()) {
            int workCount = 0;
            for (TestPeer peer : peers) {
                workCount += peer.plane.doWork();
            }
            if (System.nanoTime() - deadlineNs > 0) {
                throw new AssertionError("not within 30 s: " + description);
            }
            idle.idle(workCount);
        }
    }

    private IdleStrategy idle() {
        return new org.agrona.concurrent.BackoffIdleStrategy(1, 1, 1_000, 100_000);
    }

    PeerId name() {
        return name;
    }

    DataPlane plane() {
        return plane;
    }

    List<SendListener.Outcome> outcomes() {
        return outcomes;
    }

    List<FrameKey> abandoned() {
        return abandoned;
    }

    Set<FrameKey> resendRequests() {
        return resendRequests;
    }

    void expect(FrameKey key, int length) {
        expected.put(key, length);
    }

    /** Makes {@link #destination} throw {@code exception} for all incoming items from now on. */
    void failWith(RuntimeException exception) {
        failWith = exception;
    }

    SendResult send(TestPeer to, FrameKey key, ByteBuffer payload) {
        SendResult result =
                plane.send(to.name, key, payload, 0, payload.capacity(), (k, outcome) -> outcomes.add(outcome));
        if (result == SendResult.SENT) {
            sent.put(key, payload);
        }
        return result;
    }

    boolean hasReceived(FrameKey key) {
        return received.containsKey(key) && !expected.containsKey(key);
    }

    ByteBuffer received(FrameKey key) {
        return received.get(key);
    }

    /** Requests a resend of every item that is still expected. */
    void requestMissing(TestPeer from) {
        if (expected.isEmpty()) {
            return;
        }
        FrameKey key = FrameKey.missing(RUN, GENERATION, 1, 1, nextRequestId++);
        ByteBuffer request = new MissingFrame(List.copyOf(expected.keySet())).encode();
        plane.send(from.name, key, request, 0, request.capacity(), SendListener.NONE);
    }

    /** Resends the requested items. */
    void resendRequested(TestPeer requester) {
        for (FrameKey request : List.copyOf(resendRequests)) {
            resendRequests.remove(request);
            MissingFrame missing = MissingFrame.decode(received.remove(request)).orElseThrow();
            for (FrameKey key : missing.items()) {
                ByteBuffer payload = sent.get(key);
                if (payload != null) {
                    plane.send(requester.name, key, payload, 0, payload.capacity(), SendListener.NONE);
                }
            }
        }
    }

    static ByteBuffer randomBytes(int length, long seed) {
        byte[] randomBytes = new byte[length];
        new Random(seed).nextBytes(randomBytes);
        return ByteBuffer.allocateDirect(length).put(randomBytes).flip();
    }

    @Override
    public ByteBuffer destination(FrameKey key, int totalLength) {
        if (failWith != null) {
            throw failWith;
        }
        if (key.kind() == FrameKind.MISSING && totalLength < 1 << 20) {
            return ByteBuffer.allocate(totalLength);
        }
        Integer length = expected.get(key);
        return length == null || length != totalLength ? null : ByteBuffer.allocateDirect(totalLength);
    }

    @Override
    public void onComplete(FrameKey key, ByteBuffer memory) {
        received.put(key, memory);
        if (key.kind() == FrameKind.MISSING) {
            resendRequests.add(key);
        } else {
            expected.remove(key);
        }
    }

    @Override
    public void onAbandoned(FrameKey key, ByteBuffer memory) {
        abandoned.add(key);
    }

    @Override
    public void close() {
        plane.close();
    }
}
