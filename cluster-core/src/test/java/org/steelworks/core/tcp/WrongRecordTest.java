package org.steelworks.core.tcp;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.channels.ServerSocketChannel;
import java.nio.channels.SocketChannel;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.zip.CRC32C;
import javax.crypto.spec.SecretKeySpec;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.steelworks.core.frame.FrameKey;
import org.steelworks.core.testkit.Fuzzed;
import org.steelworks.core.testkit.MalformedInputs;
import org.steelworks.core.testkit.SeedExtension;

/**
 * Fuzzes the record reader. A malformed record must close its connection, leave the thread running and release every
 * item's memory.
 */
@ExtendWith(SeedExtension.class)
class WrongRecordTest implements Fuzzed, TcpSink {
    private static final int FIELDS = RecordHeader.LENGTH - RecordCipher.TAG_BYTES;
    private static final int LENGTH_AT = 12;
    private static final int CHECKSUM_AT = 60;
    private static final int MAX_ITEM = 1 << 16;
    private static final long MAX_MEMORY = 64L << 20;
    private static final List<SecretKeySpec> KEYS = List.of(new SecretKeySpec(new byte[32], "AES"));

    private final AtomicInteger granted = new AtomicInteger();
    private final AtomicInteger completed = new AtomicInteger();
    private volatile CompletableFuture<Void> closed;
    private IoThread thread;
    private ServerSocketChannel listener;

    @Test
    void shouldReceiveOrRefuseAnyRecords(Random random) throws Exception {
        List<MalformedInputs> readers = readers(null);
        try {
            for (MalformedInputs reader : readers) {
                completed.set(0);
                reader.run(200, random);
                assertThat(completed).hasValueGreaterThanOrEqualTo(2);
            }
        } finally {
            thread.close();
            listener.close();
        }
    }

    @Override
    public List<MalformedInputs> readers(Path folder) throws IOException {
        thread = new IoThread("records", failure -> closed.completeExceptionally(failure));
        listener = ServerSocketChannel.open().bind(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0));
        FrameKey weights = FrameKey.weights(1, 2, 3, 0, 4);
        ByteBuffer sample = ByteBuffer.allocate(3 * (FIELDS + Long.BYTES));
        for (RecordHeader header : List.of(
                new RecordHeader(weights, 16, 0, 8, 0),
                new RecordHeader(FrameKey.state(1, 2, 3, 0, 4), 8, 0, 8, 0),
                new RecordHeader(weights, 16, 8, 8, 0))) {
            sample.put(header.encode(0, null), 0, FIELDS).putLong(7);
        }
        byte[] records = sample.array();
        return List.of(
                inputs(onWire(records, null), input -> receive(input, null)),
                inputs(onWire(records, seal()), input -> receive(input, seal())),
                inputs(records, input -> receive(onWire(input, null), null)),
                inputs(records, input -> receive(onWire(input, seal()), seal())));
    }

    private static MalformedInputs inputs(byte[] sample, MalformedInputs.Reader reader) {
        return new MalformedInputs(List.of(sample), null, MAX_MEMORY, reader);
    }

    private static RecordCipher seal() {
        return new RecordCipher(() -> KEYS, (secret, epoch) -> secret);
    }

    /**
     * Adds valid checksums or authentication tags to arbitrary records, so that invalid fields get past the integrity
     * checks.
     */
    private static byte[] onWire(byte[] records, RecordCipher seal) {
        ByteBuffer in = ByteBuffer.wrap(records);
        ByteBuffer out = ByteBuffer.allocate(2 * records.length);
        for (long number = 0; in.remaining() >= FIELDS; number++) {
            ByteBuffer header = ByteBuffer.allocate(RecordHeader.LENGTH).order(ByteOrder.LITTLE_ENDIAN);
            in.get(header.array(), 0, FIELDS);
            byte[] body = new byte[Math.max(0, Math.min(header.getInt(LENGTH_AT), in.remaining()))];
            in.get(body);
            int start = out.position();
            out.position(start + RecordHeader.LENGTH);
            if (seal == null) {
                out.put(body);
                header.putInt(CHECKSUM_AT, RecordHeader.checksum(ByteBuffer.wrap(body)))
                        .putLong(FIELDS, number);
                CRC32C crc = new CRC32C();
                crc.update(header.array(), 0, FIELDS + Long.BYTES);
                header.putLong(FIELDS + Long.BYTES, crc.getValue());
            } else {
                seal.encryptBody(number, ByteBuffer.wrap(body), out);
                seal.encryptHeader(header.array(), FIELDS);
            }
            out.put(start, header.array());
        }
        return Arrays.copyOf(out.array(), out.position());
    }

    private void receive(byte[] bytes, RecordCipher seal) throws Exception {
        closed = new CompletableFuture<>();
        InboundConnection incoming = new InboundConnection(thread, new IncomingTransfers(this, Runnable::run, 1), seal);
        try (SocketChannel sender = SocketChannel.open(listener.getLocalAddress())) {
            SocketChannel socket = listener.accept();
            sender.configureBlocking(false);
            sender.write(ByteBuffer.wrap(bytes));
            sender.shutdownOutput();
            thread.execute(incoming, () -> incoming.start(socket));
            watch(incoming);
            closed.get();
        }
        assertThat(granted.getAndSet(0)).isZero();
    }

    private void watch(InboundConnection incoming) {
        thread.execute(incoming, () -> {
            if (incoming.isClosed()) {
                closed.complete(null);
            } else {
                watch(incoming);
            }
        });
    }

    @Override
    public ByteBuffer destination(FrameKey key, int totalLength) {
        if (totalLength > MAX_ITEM) {
            return null;
        }
        granted.incrementAndGet();
        return ByteBuffer.allocate(totalLength);
    }

    @Override
    public void onComplete(FrameKey key, ByteBuffer memory) {
        granted.decrementAndGet();
        completed.incrementAndGet();
    }

    @Override
    public void onAbandoned(FrameKey key, ByteBuffer memory) {
        granted.decrementAndGet();
    }
}
