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
    private static final int HEADER_FIELD_BYTES = RecordHeader.LENGTH - RecordCipher.TAG_BYTES;
    private static final int LENGTH_OFFSET = 12;
    private static final int CHECKSUM_OFFSET = 60;
    private static final int MAX_ITEM_BYTES = 1 << 16;
    private static final long MAX_MEMORY = 64L << 20;
    private static final List<SecretKeySpec> KEYS = List.of(new SecretKeySpec(new byte[32], "AES"));

    private final AtomicInteger outstandingBuffers = new AtomicInteger();
    private final AtomicInteger completed = new AtomicInteger();
    private volatile CompletableFuture<Void> closed;
    private IoThread thread;
    private ServerSocketChannel listener;

    @Test
    void shouldAcceptOrCleanlyRejectMutatedRecords(Random random) throws Exception {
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
        ByteBuffer sample = ByteBuffer.allocate(3 * (HEADER_FIELD_BYTES + Long.BYTES));
        for (RecordHeader header : List.of(
                new RecordHeader(weights, 16, 0, 8, 0),
                new RecordHeader(FrameKey.state(1, 2, 3, 0, 4), 8, 0, 8, 0),
                new RecordHeader(weights, 16, 8, 8, 0))) {
            sample.put(header.encode(0, null), 0, HEADER_FIELD_BYTES).putLong(7);
        }
        byte[] records = sample.array();
        return List.of(
                inputs(toWireFormat(records, null), input -> receive(input, null)),
                inputs(toWireFormat(records, cipher()), input -> receive(input, cipher())),
                inputs(records, input -> receive(toWireFormat(input, null), null)),
                inputs(records, input -> receive(toWireFormat(input, cipher()), cipher())));
    }

    private static MalformedInputs inputs(byte[] sample, MalformedInputs.Reader reader) {
        return new MalformedInputs(List.of(sample), null, MAX_MEMORY, reader);
    }

    private static RecordCipher cipher() {
        return new RecordCipher(() -> KEYS, (secret, epoch) -> secret);
    }

    /**
     * Adds valid checksums or authentication tags to arbitrary records, so that invalid fields get past the integrity
     * checks.
     */
    private static byte[] toWireFormat(byte[] records, RecordCipher cipher) {
        ByteBuffer in = ByteBuffer.wrap(records);
        ByteBuffer out = ByteBuffer.allocate(2 * records.length);
        for (long number = 0; in.remaining() >= HEADER_FIELD_BYTES; number++) {
            ByteBuffer header = ByteBuffer.allocate(RecordHeader.LENGTH).order(ByteOrder.LITTLE_ENDIAN);
            in.get(header.array(), 0, HEADER_FIELD_BYTES);
            byte[] body = new byte[Math.max(0, Math.min(header.getInt(LENGTH_OFFSET), in.remaining()))];
            in.get(body);
            int start = out.position();
            out.position(start + RecordHeader.LENGTH);
            if (cipher == null) {
                out.put(body);
                header.putInt(CHECKSUM_OFFSET, RecordHeader.checksum(ByteBuffer.wrap(body)))
                        .putLong(HEADER_FIELD_BYTES, number);
                CRC32C crc = new CRC32C();
                crc.update(header.array(), 0, HEADER_FIELD_BYTES + Long.BYTES);
                header.putLong(HEADER_FIELD_BYTES + Long.BYTES, crc.getValue());
            } else {
                cipher.encryptBody(number, ByteBuffer.wrap(body), out);
                cipher.encryptHeader(header.array(), HEADER_FIELD_BYTES);
            }
            out.put(start, header.array());
        }
        return Arrays.copyOf(out.array(), out.position());
    }

    private void receive(byte[] bytes, RecordCipher cipher) throws Exception {
        closed = new CompletableFuture<>();
        InboundConnection incoming =
                new InboundConnection(thread, new IncomingTransfers(this, Runnable::run, 1), cipher);
        try (SocketChannel sender = SocketChannel.open(listener.getLocalAddress())) {
            SocketChannel socket = listener.accept();
            sender.configureBlocking(false);
            sender.write(ByteBuffer.wrap(bytes));
            sender.shutdownOutput();
            thread.execute(incoming, () -> incoming.start(socket));
            pollUntilClosed(incoming);
            closed.get();
        }
        assertThat(outstandingBuffers.getAndSet(0)).isZero();
    }

    private void pollUntilClosed(InboundConnection incoming) {
        thread.execute(incoming, () -> {
            if (incoming.isClosed()) {
                closed.complete(null);
            } else {
                pollUntilClosed(incoming);
            }
        });
    }

    @Override
    public ByteBuffer destination(FrameKey key, int totalLength) {
        if (totalLength > MAX_ITEM_BYTES) {
            return null;
        }
        outstandingBuffers.incrementAndGet();
        return ByteBuffer.allocate(totalLength);
    }

    @Override
    public void onComplete(FrameKey key, ByteBuffer memory) {
        outstandingBuffers.decrementAndGet();
        completed.incrementAndGet();
    }

    @Override
    public void onAbandoned(FrameKey key, ByteBuffer memory) {
        outstandingBuffers.decrementAndGet();
    }
}
