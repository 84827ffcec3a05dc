package org.steelworks.ops.run.curves;

import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.channels.FileChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Clock;
import java.util.Map;
import java.util.zip.CRC32C;
import org.steelworks.core.io.Disk;

/**
 * Writes scalars to a TensorBoard event file. A record consists of the length, its masked CRC32C, the protobuf bytes
 * and their masked CRC32C, all little-endian. Each instance creates a new file, as TensorBoard expects of a resumed
 * run. Not thread-safe.
 */
public final class TensorBoardFile implements AutoCloseable {
    private static final int MASK_DELTA = 0xa282ead8;
    private static final int SESSION_START = 1;

    private final FileChannel channel;
    private final Clock clock;
    /** The end of the last complete record. A retry overwrites what a failed write left after it. */
    private long end;

    private TensorBoardFile(FileChannel channel, Clock clock) {
        this.channel = channel;
        this.clock = clock;
    }

    /**
     * Creates the next event file in a folder.
     *
     * @param host part of the file's name
     */
    public static TensorBoardFile create(Path folder, String host, Clock clock) throws IOException {
        Disk.createInExisting(folder);
        long second = clock.millis() / 1000;
        for (int i = 0; ; i++) {
            Path path = folder.resolve(String.format("events.out.tfevents.%010d.%s.%d", second, host, i));
            if (Files.notExists(path)) {
                FileChannel channel = FileChannel.open(path, StandardOpenOption.CREATE_NEW, StandardOpenOption.WRITE);
                TensorBoardFile file = new TensorBoardFile(channel, clock);
                ProtoMessage event =
                        new ProtoMessage().fixed64(1, clock.millis() / 1000.0).text(3, "brain.Event:2");
                try {
                    file.record(event.bytes());
                } catch (IOException e) {
                    // Otherwise each retry on a full disk would leave a file.
                    channel.close();
                    Files.delete(path);
                    throw e;
                }
                return file;
            }
        }
    }

    /** Tells TensorBoard to discard what it has read of a step and of all later steps. */
    void discardFrom(long step) throws IOException {
        byte[] sessionStart = event(step)
                .message(7, new ProtoMessage().varint(1, SESSION_START))
                .bytes();
        // TensorBoard does not treat the first session start of a run as a restart.
        record(sessionStart);
        record(sessionStart);
    }

    private ProtoMessage event(long step) {
        return new ProtoMessage().fixed64(1, clock.millis() / 1000.0).varint(2, step);
    }

    /** Writes scalars of a step, by tag. */
    public void writeScalars(long step, Map<String, Double> values) throws IOException {
        ProtoMessage summary = new ProtoMessage();
        values.forEach((tag, value) ->
                summary.message(1, new ProtoMessage().text(1, tag).fixed32(2, value.floatValue())));
        record(event(step).message(5, summary).bytes());
    }

    private void record(byte[] data) throws IOException {
        ByteBuffer record = ByteBuffer.allocate(data.length + 16).order(ByteOrder.LITTLE_ENDIAN);
        record.putLong(data.length);
        record.putInt(maskedCrc(record.array(), 0, 8));
        record.put(data);
        record.putInt(maskedCrc(data, 0, data.length));
        Disk.write(channel.position(end), record.flip());
        end += record.limit();
    }

    static int maskedCrc(byte[] bytes, int from, int length) {
        CRC32C crc = new CRC32C();
        crc.update(bytes, from, length);
        int value = (int) crc.getValue();
        return ((value >>> 15) | (value << 17)) + MASK_DELTA;
    }

    @Override
    public void close() throws IOException {
        try (channel) {
            channel.force(false);
        }
    }

    /** A minimal protobuf encoder for the four wire types that events use. */
    private static final class ProtoMessage {
        private final ByteArrayOutputStream out = new ByteArrayOutputStream();

        ProtoMessage fixed64(int field, double value) {
            tag(field, 1);
            return littleEndian(Double.doubleToLongBits(value), Double.BYTES);
        }

        ProtoMessage fixed32(int field, float value) {
            tag(field, 5);
            return littleEndian(Float.floatToIntBits(value), Float.BYTES);
        }

        private ProtoMessage littleEndian(long bits, int bytes) {
            for (int i = 0; i < bytes; i++) {
                out.write((int) (bits >>> (8 * i)));
            }
            return this;
        }

        ProtoMessage varint(int field, long value) {
            tag(field, 0);
            writeVarint(value);
            return this;
        }

        ProtoMessage text(int field, String value) {
            return bytes(field, value.getBytes(StandardCharsets.UTF_8));
        }

        ProtoMessage message(int field, ProtoMessage value) {
            return bytes(field, value.bytes());
        }

        byte[] bytes() {
            return out.toByteArray();
        }

        private ProtoMessage bytes(int field, byte[] value) {
            tag(field, 2);
            writeVarint(value.length);
            out.writeBytes(value);
            return this;
        }

        private void tag(int field, int wireType) {
            writeVarint((long) field << 3 | wireType);
        }

        private void writeVarint(long value) {
            long rest = value;
            while ((rest & ~0x7fL) != 0) {
                out.write((int) ((rest & 0x7f) | 0x80));
                rest >>>= 7;
            }
            out.write((int) rest);
        }
    }
}
