package org.steelworks.data.shard;

import java.io.IOException;
import java.io.InterruptedIOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import org.steelworks.core.io.Daemons;
import org.steelworks.data.shard.format.TokenType;

/**
 * Converts token IDs to bytes and writes them on background threads, each with its own buffer. Use it from one thread
 * only.
 */
final class TokenOutput implements AutoCloseable {
    private static final int BUFFERS = 4;
    private static final int BUFFER_TOKENS = 1 << 17;

    /** The IDs of one write, and room for their bytes. */
    private static final class Buffer {
        private final int[] ids = new int[BUFFER_TOKENS];
        private final ByteBuffer bytes;

        Buffer(TokenType type) {
            bytes = ByteBuffer.allocate(BUFFER_TOKENS * type.bytes());
        }
    }

    private final TokenType type;
    private final ExecutorService threads = Executors.newFixedThreadPool(BUFFERS, Daemons.named("shard-write"));
    private final Deque<Future<Buffer>> pendingWrites = new ArrayDeque<>();
    private Buffer buffer;
    private int bufferedTokens;
    private FileChannel file;
    private long position;

    TokenOutput(TokenType type) {
        this.type = type;
        this.buffer = new Buffer(type);
    }

    /** Switches to another file, starting at byte offset {@code from}. The previous file must be flushed first. */
    void begin(FileChannel next, long from) {
        file = next;
        position = from;
    }

    void write(int[] ids, int from, int to) throws IOException {
        int at = from;
        while (at < to) {
            int count = Math.min(to - at, BUFFER_TOKENS - bufferedTokens);
            System.arraycopy(ids, at, buffer.ids, bufferedTokens, count);
            at += count;
            bufferedTokens += count;
            if (bufferedTokens == BUFFER_TOKENS) {
                submit();
                buffer = pendingWrites.size() < BUFFERS ? new Buffer(type) : awaitOldest();
            }
        }
    }

    /** Blocks until all buffered tokens are written. */
    void flush() throws IOException {
        submit();
        while (!pendingWrites.isEmpty()) {
            buffer = awaitOldest();
        }
    }

    private void submit() {
        FileChannel target = file;
        Buffer full = buffer;
        int count = bufferedTokens;
        long start = position;
        pendingWrites.add(threads.submit(() -> {
            ByteBuffer bytes = full.bytes;
            type.encode(full.ids, count, bytes);
            while (bytes.hasRemaining()) {
                target.write(bytes, start + bytes.position());
            }
            return full;
        }));
        position += (long) count * type.bytes();
        bufferedTokens = 0;
    }

    private Buffer awaitOldest() throws IOException {
        try {
            return pendingWrites.remove().get();
        } catch (ExecutionException e) {
            throw new IOException(e.getCause().getMessage(), e.getCause());
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new InterruptedIOException("interrupted");
        }
    }

    @Override
    public void close() {
        threads.shutdownNow();
    }
}
