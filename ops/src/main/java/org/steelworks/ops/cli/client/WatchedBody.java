package org.steelworks.ops.cli.client;

import java.io.FilterInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublishers;
import java.util.function.LongConsumer;

/** A fixed-length request body that counts the bytes sent, so that a slow transfer can be told from a stalled one. */
final class WatchedBody extends FilterInputStream {
    private final long length;
    private final LongConsumer progress;
    private volatile long taken;

    /** @param progress receives {@link #taken} about once a second, on the thread that waits for the response */
    WatchedBody(InputStream content, long length, LongConsumer progress) {
        super(content);
        this.length = length;
        this.progress = progress;
    }

    HttpRequest.BodyPublisher publisher() {
        return length == 0
                ? BodyPublishers.noBody()
                : BodyPublishers.fromPublisher(BodyPublishers.ofInputStream(() -> this), length);
    }

    /** Reports and returns the number of bytes sent so far. */
    long taken() {
        long now = taken;
        progress.accept(now);
        return now;
    }

    @Override
    public int read() throws IOException {
        byte[] one = new byte[1];
        return read(one, 0, 1) < 0 ? -1 : Byte.toUnsignedInt(one[0]);
    }

    @Override
    public synchronized int read(byte[] into, int offset, int most) throws IOException {
        if (taken == length) {
            return -1;
        }
        int read = in.read(into, offset, (int) Math.min(most, length - taken));
        taken += Math.max(0, read);
        return read;
    }
}
