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

    private final TokenType type;
    private final ExecutorService threads = Executors.newFixedThreadPool(BUFFERS, Daemons.named("shard-write"));
    private final Deque<Future<int[]>> pendingWrites = new ArrayDeque<>();
    private int[] buffer = new int[BUFFER_TOKENS];
    private int bufferedTokens;
    private FileChannel file;
    private long position;

    TokenOutput(TokenType type) {
        this.type = type;
    }

    /** Switches to another file, starting at byte offset {@code from}. The previous file must be flushed first. */
    void begin(FileChannel next, long from) {
        file = next;
        position = from;
    }

    void write(int[] ids, int from, int to) throws IOException {
        int at = from;
        while (at < to) {
            int count = Math.min(to - at, buffer.length - bufferedTokens);
            System.arraycopy(ids, at, buffer, bufferedTokens, count);
            at += count;
            bufferedTokens += count;
            if (bufferedTokens == buffer.length) {
                submit();
                buffer = pendingWrites.size() < BUFFERS ? new int[BUFFER_TOKENS] : awaitOldest();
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
        int[] ids = buffer;
        int count = bufferedTokens;
        long start = position;
        pendingWrites.add(threads.submit(() -> {
            ByteBuffer bytes = type.encode(ids, count);
            while (bytes.hasRemaining()) {
                target.write(bytes, start + bytes.position());
            }
            return ids;
        }));
        position += (long) count * type.bytes();
        bufferedTokens = 0;
    }

    private int[] awaitOldest() throws IOException {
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
