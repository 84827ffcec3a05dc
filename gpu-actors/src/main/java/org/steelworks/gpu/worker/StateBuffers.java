package org.steelworks.gpu.worker;

import java.nio.ByteBuffer;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.Iterator;
import org.steelworks.core.tensor.AlignedBuffers;

/**
 * A pool of buffers for bucket state in transit between workers. Allocating fresh memory would slow concurrent steps
 * more than the copy does. Not thread-safe.
 */
final class StateBuffers {
    private final int maxBuffers;
    private final Deque<ByteBuffer> free = new ArrayDeque<>();

    /** @param maxBuffers the maximum number of pooled buffers */
    StateBuffers(int maxBuffers) {
        this.maxBuffers = maxBuffers;
    }

    /** Returns a buffer of exactly this capacity, with undefined contents. */
    ByteBuffer acquire(int bytes) {
        for (Iterator<ByteBuffer> iterator = free.iterator(); iterator.hasNext(); ) {
            ByteBuffer buffer = iterator.next();
            if (buffer.capacity() == bytes) {
                iterator.remove();
                return buffer.clear();
            }
        }
        return AlignedBuffers.allocate(bytes);
    }

    /** Returns an unused buffer to the pool. */
    void release(ByteBuffer buffer) {
        if (free.size() == maxBuffers) {
            free.removeLast();
        }
        free.addFirst(buffer);
    }

    void clear() {
        free.clear();
    }
}
