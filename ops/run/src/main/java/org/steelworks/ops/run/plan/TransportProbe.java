package org.steelworks.ops.run.plan;

import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import javax.crypto.spec.SecretKeySpec;
import org.steelworks.core.frame.FrameKey;
import org.steelworks.core.tcp.TcpLink;
import org.steelworks.core.tcp.TcpSink;
import org.steelworks.core.tcp.TcpTransport;

/**
 * Measures the data plane's CPU cost on this machine by sending encrypted buffers to this process over loopback TCP.
 */
public final class TransportProbe {
    private static final int ITEM_BYTES = 4 << 20;
    /** The number of distinct buffers. Their total size exceeds the CPU caches, as a model's gradient does. */
    private static final int ITEMS = 16;

    private static final int ITEMS_IN_FLIGHT = 2;
    /** The number of timed rounds. The fastest is used, because early rounds include JIT warm-up. */
    private static final int ROUNDS = 10;

    private static final long ROUND_NS = TimeUnit.MILLISECONDS.toNanos(250);
    private static final List<SecretKeySpec> SECRETS = List.of(new SecretKeySpec(new byte[32], "HmacSHA256"));

    private final ByteBuffer sendBuffer = ByteBuffer.allocateDirect(ITEMS * ITEM_BYTES);
    private final ByteBuffer receiveBuffer = ByteBuffer.allocateDirect(ITEMS * ITEM_BYTES);
    private long itemsSent;

    private TransportProbe() {}

    /** CPU seconds for sending one byte and receiving one. Takes about three seconds. */
    public static double cpuSecondsPerByte() throws IOException {
        return new TransportProbe().measure();
    }

    private double measure() throws IOException {
        String address = "127.0.0.1:" + freePort();
        TcpTransport.Settings settings = new TcpTransport.Settings(address, 1, 1, 1, () -> SECRETS, System::nanoTime);
        try (TcpTransport transport = new TcpTransport(settings, new Sink());
                TcpLink link = transport.link(address, 1, 1)) {
            while (!link.isOpen()) {
                poll(transport, link);
            }
            double best = Double.POSITIVE_INFINITY;
            for (int round = 0; round < ROUNDS; round++) {
                best = Math.min(best, round(transport, link));
            }
            return best;
        }
    }

    /** One thread sends and receives, so a round's duration is its CPU time. */
    private double round(TcpTransport transport, TcpLink link) throws IOException {
        long beganNs = System.nanoTime();
        long before = itemsSent;
        do {
            if (link.isOpen() && link.queued() < ITEMS_IN_FLIGHT && System.nanoTime() - beganNs < ROUND_NS) {
                FrameKey key = FrameKey.reduced(1, 1, ++itemsSent, 0, 0);
                link.send(key, sliceFor(sendBuffer, key), delivered -> {});
            } else {
                poll(transport, link);
            }
        } while (link.queued() > 0 || System.nanoTime() - beganNs < ROUND_NS);
        return (System.nanoTime() - beganNs) / 1e9 / ((double) (itemsSent - before) * ITEM_BYTES);
    }

    private static void poll(TcpTransport transport, TcpLink link) throws IOException {
        link.doWork(System.nanoTime());
        if (!link.outageReason().isEmpty()) {
            throw new IOException("the data plane cannot be measured over loopback TCP: " + link.outageReason());
        }
        if (transport.doWork() == 0) {
            LockSupport.parkNanos(TimeUnit.MILLISECONDS.toNanos(1));
        }
    }

    private static ByteBuffer sliceFor(ByteBuffer memory, FrameKey key) {
        return memory.slice((int) (key.step() % ITEMS) * ITEM_BYTES, ITEM_BYTES);
    }

    private static int freePort() throws IOException {
        try (ServerSocket socket = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
            return socket.getLocalPort();
        }
    }

    private final class Sink implements TcpSink {
        @Override
        public ByteBuffer destination(FrameKey key, int totalLength) {
            return sliceFor(receiveBuffer, key);
        }

        @Override
        public void onComplete(FrameKey key, ByteBuffer memory) {}

        @Override
        public void onAbandoned(FrameKey key, ByteBuffer memory) {}
    }
}
