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
    private long[] ends = new long[1 << 10];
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
        if (size == ends.length) {
            ends = Arrays.copyOf(ends, Math.multiplyExact(size, 2));
        }
        ends[size] = start(size) + bytes.length;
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
        ByteBuffer bytes = ByteBuffer.allocate((int) (ends[index] - start(index)));
        while (bytes.hasRemaining()) {
            if (file.read(bytes, start(index) + bytes.position()) < 0) {
                throw new EOFException("the file of collected examples ends before example " + index);
            }
        }
        return new String(bytes.array(), StandardCharsets.UTF_8);
    }

    private long start(int index) {
        return index == 0 ? 0 : ends[index - 1];
    }

    @Override
    public void close() throws IOException {
        file.close();
    }
}
