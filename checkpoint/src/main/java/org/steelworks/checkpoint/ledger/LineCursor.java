package org.steelworks.checkpoint.ledger;

import java.io.ByteArrayOutputStream;
import java.io.Closeable;
import java.io.EOFException;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import org.steelworks.checkpoint.store.Store;

/** Reads complete lines sequentially from a known offset. Does not see data appended after the file was opened. */
final class LineCursor implements Closeable {
    private final Store.Input in;
    private final String name;
    private final ByteBuffer chunk = ByteBuffer.allocate(1 << 16).limit(0);
    private long position;
    private long nextLineNumber;

    LineCursor(Store.Input in, String name, long offset, long firstLine) {
        this.in = in;
        this.name = name;
        this.position = offset;
        this.nextLineNumber = firstLine;
    }

    /** Returns the 1-based number of the line that {@link #next} will return. */
    long nextLineNumber() {
        return nextLineNumber;
    }

    String next() throws IOException {
        ByteArrayOutputStream line = new ByteArrayOutputStream();
        while (true) {
            if (!chunk.hasRemaining()) {
                fill();
            }
            byte b = chunk.get();
            if (b == '\n') {
                nextLineNumber++;
                return line.toString(StandardCharsets.UTF_8);
            }
            line.write(b);
        }
    }

    private void fill() throws IOException {
        int count = (int) Math.min(chunk.capacity(), in.size() - position);
        if (count <= 0) {
            throw new EOFException(
                    name + ": ends inside line " + nextLineNumber + ", which was there when it was opened");
        }
        chunk.clear().limit(count);
        in.read(position, chunk);
        chunk.flip();
        position += count;
    }

    @Override
    public void close() throws IOException {
        in.close();
    }
}
