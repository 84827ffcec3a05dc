package org.steelworks.ops.cli.client;

import java.io.ByteArrayInputStream;
import java.io.FilterInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.util.function.LongConsumer;

/** A fixed-length request body that counts the bytes sent, so that a slow transfer can be told from a stalled one. */
final class CountingRequestBody extends FilterInputStream {
    private final long length;
    private final LongConsumer progress;
    private volatile long bytesSent;

    /** @param progress receives {@link #bytesSent} about once a second, on the thread that waits for the response */
    CountingRequestBody(InputStream content, long length, LongConsumer progress) {
        super(content);
        this.length = length;
        this.progress = progress;
    }

    static CountingRequestBody of(byte[] content) {
        return new CountingRequestBody(new ByteArrayInputStream(content), content.length, sent -> {});
    }

    long length() {
        return length;
    }

    /** Reports and returns the number of bytes sent so far. */
    long bytesSent() {
        long count = bytesSent;
        progress.accept(count);
        return count;
    }

    @Override
    public int read() throws IOException {
        byte[] singleByte = new byte[1];
        return read(singleByte, 0, 1) < 0 ? -1 : Byte.toUnsignedInt(singleByte[0]);
    }

    @Override
    public synchronized int read(byte[] buffer, int offset, int maxBytes) throws IOException {
        if (bytesSent == length) {
            return -1;
        }
        int read = in.read(buffer, offset, (int) Math.min(maxBytes, length - bytesSent));
        bytesSent += Math.max(0, read);
        return read;
    }
}
