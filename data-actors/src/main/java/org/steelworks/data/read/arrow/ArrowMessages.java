package org.steelworks.data.read.arrow;

import com.github.luben.zstd.ZstdInputStream;
import java.io.ByteArrayInputStream;
import java.io.Closeable;
import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.channels.FileChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import org.apache.arrow.flatbuf.BodyCompression;
import org.apache.arrow.flatbuf.Buffer;
import org.apache.arrow.flatbuf.CompressionType;
import org.apache.arrow.flatbuf.Message;
import org.steelworks.data.read.record.DamagedInput;
import org.steelworks.data.read.record.ExpansionLimit;

/**
 * Reads the IPC messages of an Arrow file in order, and gives access to the current message's buffers. Not thread-safe.
 */
final class ArrowMessages implements Closeable {
    private static final int CONTINUATION = -1;
    private static final int MAX_METADATA_BYTES = 64 << 20;
    /** Larger buffers are mapped instead of copied. */
    private static final int MAX_COPY_BYTES = 8 << 20;
    /** The maximum total size of one batch's decompressed buffers, which are all in memory at once. */
    private static final long MAX_BATCH_BYTES = 1L << 30;

    private final FileChannel file;
    private final long size;
    private long position;
    private long bodyOffset;
    private long decompressionBudget;
    private long batchMemoryBudget;

    ArrowMessages(Path path) throws IOException {
        this.file = FileChannel.open(path);
        this.size = file.size();
        this.decompressionBudget = ExpansionLimit.of(size);
    }

    /** The next message, or null after the last one. */
    Message next() throws IOException {
        if (position == 0) {
            String start = StandardCharsets.ISO_8859_1.decode(bytes(0, 8)).toString();
            if (start.startsWith("FEA1")) {
                throw new DamagedInput("the file is in the old Feather 1 format; save it as Feather 2 or Parquet");
            }
            // The IPC file format wraps the stream format in magic bytes and a footer.
            position = start.startsWith("ARROW1") ? 8 : 0;
        }
        if (position == size) {
            return null;
        }
        int length = nextInt();
        length = length == CONTINUATION ? nextInt() : length;
        if (length == 0) {
            position = size;
            return null;
        }
        if (length < 0 || length > MAX_METADATA_BYTES) {
            throw damaged();
        }
        Message message = Message.getRootAsMessage(bytes(position, length));
        bodyOffset = position + length;
        if (message.bodyLength() < 0 || message.bodyLength() > size - bodyOffset) {
            throw truncated();
        }
        position = bodyOffset + message.bodyLength();
        batchMemoryBudget = Math.min(MAX_BATCH_BYTES, Runtime.getRuntime().maxMemory() / 2);
        return message;
    }

    private int nextInt() throws IOException {
        position += Integer.BYTES;
        return bytes(position - Integer.BYTES, Integer.BYTES).getInt();
    }

    /** @param compression null for none */
    ByteBuffer buffer(Buffer location, BodyCompression compression) throws IOException {
        if (location.offset() < 0
                || location.length() < 0
                || location.length() > position - bodyOffset - location.offset()) {
            throw damaged();
        }
        ByteBuffer stored = bytes(bodyOffset + location.offset(), location.length());
        if (compression == null || location.length() == 0) {
            return stored;
        }
        long length = stored.getLong();
        if (length == -1) {
            return stored.slice().order(ByteOrder.LITTLE_ENDIAN);
        }
        if (length < 0 || length > decompressionBudget) {
            throw tooLarge();
        }
        if (length > batchMemoryBudget) {
            throw batchTooLarge();
        }
        decompressionBudget -= length;
        batchMemoryBudget -= length;
        byte[] compressed = new byte[stored.remaining()];
        stored.get(compressed);
        try {
            return ByteBuffer.wrap(decompress(compressed, compression, (int) length))
                    .order(ByteOrder.LITTLE_ENDIAN);
        } catch (IOException e) {
            throw damaged();
        }
    }

    private static byte[] decompress(byte[] compressed, BodyCompression compression, int length) throws IOException {
        if (compression.codec() != CompressionType.ZSTD) {
            return Lz4Frame.decompress(compressed, length);
        }
        try (InputStream in = new ZstdInputStream(new ByteArrayInputStream(compressed))) {
            return in.readNBytes(length);
        }
    }

    private ByteBuffer bytes(long from, long length) throws IOException {
        if (length > size - from) {
            throw truncated();
        }
        if (length > Integer.MAX_VALUE) {
            throw batchTooLarge();
        }
        if (length > MAX_COPY_BYTES) {
            return file.map(FileChannel.MapMode.READ_ONLY, from, length).order(ByteOrder.LITTLE_ENDIAN);
        }
        ByteBuffer bytes = ByteBuffer.allocate((int) length).order(ByteOrder.LITTLE_ENDIAN);
        while (bytes.hasRemaining()) {
            if (file.read(bytes, from + bytes.position()) < 0) {
                throw truncated();
            }
        }
        return bytes.flip();
    }

    long position() {
        return position;
    }

    long size() {
        return size;
    }

    static DamagedInput damaged() {
        return new DamagedInput("the Arrow file is damaged, or is not an Arrow file; copy or save it again");
    }

    static DamagedInput tooLarge() {
        return new DamagedInput(
                "the Arrow file expands to more than " + ExpansionLimit.DESCRIPTION + "; save it as JSON lines");
    }

    private static DamagedInput truncated() {
        return new DamagedInput("the Arrow file is truncated; copy or save it again");
    }

    private static DamagedInput batchTooLarge() {
        return new DamagedInput("a batch of the Arrow file is too large for memory; save it with smaller batches");
    }

    @Override
    public void close() throws IOException {
        file.close();
    }
}
