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
    private final int most;
    private final Deque<ByteBuffer> free = new ArrayDeque<>();

    /** @param most the maximum number of pooled buffers */
    StateBuffers(int most) {
        this.most = most;
    }

    /** Returns a buffer of exactly this capacity, with undefined contents. */
    ByteBuffer take(int bytes) {
        for (Iterator<ByteBuffer> all = free.iterator(); all.hasNext(); ) {
            ByteBuffer buffer = all.next();
            if (buffer.capacity() == bytes) {
                all.remove();
                return buffer.clear();
            }
        }
        return AlignedBuffers.allocate(bytes);
    }

    /** Returns an unused buffer to the pool. */
    void give(ByteBuffer buffer) {
        if (free.size() == most) {
            free.removeLast();
        }
        free.addFirst(buffer);
    }

    void clear() {
        free.clear();
    }
}
