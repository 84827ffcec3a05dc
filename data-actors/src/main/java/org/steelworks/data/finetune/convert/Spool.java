package org.steelworks.data.finetune.convert;

import java.io.BufferedOutputStream;
import java.io.Closeable;
import java.io.EOFException;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.ByteBuffer;
import java.nio.channels.Channels;
import java.nio.channels.FileChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.Arrays;

/**
 * Stores lines in a temporary file for random access, because sampling needs the total count first. Closing deletes the
 * file.
 */
final class Spool implements Closeable {
    private final FileChannel file;
    private final OutputStream out;
    private long[] endOffsets = new long[1 << 10];
    private int size;

    Spool(Path path) throws IOException {
        file = FileChannel.open(
                path,
                StandardOpenOption.CREATE,
                StandardOpenOption.TRUNCATE_EXISTING,
                StandardOpenOption.READ,
                StandardOpenOption.WRITE,
                StandardOpenOption.DELETE_ON_CLOSE);
        out = new BufferedOutputStream(Channels.newOutputStream(file), 1 << 16);
    }

    void add(String line) throws IOException {
        byte[] bytes = line.getBytes(StandardCharsets.UTF_8);
        out.write(bytes);
        if (size == endOffsets.length) {
            endOffsets = Arrays.copyOf(endOffsets, Math.multiplyExact(size, 2));
        }
        endOffsets[size] = startOffset(size) + bytes.length;
        size++;
    }

    int size() {
        return size;
    }

    /** Flushes buffered writes. Call before reading any line. */
    void flush() throws IOException {
        out.flush();
    }

    String line(int index) throws IOException {
        ByteBuffer bytes = ByteBuffer.allocate((int) (endOffsets[index] - startOffset(index)));
        while (bytes.hasRemaining()) {
            if (file.read(bytes, startOffset(index) + bytes.position()) < 0) {
                throw new EOFException("the file of collected examples ends before example " + index);
            }
        }
        return new String(bytes.array(), StandardCharsets.UTF_8);
    }

    private long startOffset(int index) {
        return index == 0 ? 0 : endOffsets[index - 1];
    }

    @Override
    public void close() throws IOException {
        file.close();
    }
}
