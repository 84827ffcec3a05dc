package org.steelworks.data.feed;

import java.nio.ByteBuffer;
import java.util.ArrayDeque;
import java.util.Deque;

/** A fixed pool of buffers that hold leaves between the disk read and the send. Not thread-safe. */
final class BlockBuffers {
    private final Deque<ByteBuffer> free = new ArrayDeque<>();
    private final int count;
    private final int bytes;

    /** @throws OutOfMemoryError if there is not enough direct memory for the buffers */
    BlockBuffers(int count, int bytes) {
        this.count = count;
        this.bytes = bytes;
        for (int i = 0; i < count; i++) {
            free.addLast(ByteBuffer.allocateDirect(bytes));
        }
    }

    int count() {
        return count;
    }

    /** The size of each buffer. */
    int bytes() {
        return bytes;
    }

    int free() {
        return free.size();
    }

    /** Returns a cleared buffer, or null if all are in use. */
    ByteBuffer acquire() {
        ByteBuffer buffer = free.pollFirst();
        return buffer == null ? null : buffer.clear();
    }

    void release(ByteBuffer buffer) {
        free.addFirst(buffer);
    }
}
