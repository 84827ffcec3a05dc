package org.steelworks.gpu.state;

import java.nio.ByteBuffer;
import java.util.BitSet;
import java.util.HashMap;
import java.util.Map;
import org.steelworks.core.tensor.BufferSource;

/**
 * Copies of compute weights in shared memory, from which the other workers of this machine read them. A worker has a copy only of the
 * buckets that it distributes, so a machine has at most one copy of the model. Agent thread only.
 */
public final class SharedWeights {
    private record Copy(ByteBuffer bytes, long step) {}

    private final RunMemory memory;
    private final BufferSource source;
    private final Map<Integer, Copy> copies = new HashMap<>();
    private BitSet sharedBuckets = new BitSet();

    public SharedWeights(RunMemory memory, BufferSource source) {
        this.memory = memory;
        this.source = source;
    }

    /** Selects the buckets to share in a new generation. None is shared unless all fit in shared memory. */
    public void enterGeneration(BitSet buckets) {
        copies.keySet().removeIf(bucket -> !buckets.get(bucket));
        // Mark the copies as stale, because the same step may have different weights after a rollback.
        copies.replaceAll((bucket, copy) -> new Copy(copy.bytes, -1));
        long bytesToAllocate = buckets.stream()
                .filter(bucket -> !copies.containsKey(bucket))
                .mapToLong(bucket -> memory.computeWeight(bucket).remaining())
                .sum();
        sharedBuckets = bytesToAllocate == 0 || source.hasSharedCapacity(bytesToAllocate)
                ? (BitSet) buckets.clone()
                : new BitSet();
    }

    /**
     * Returns a bucket's weights for sending to a local worker, from shared memory if possible. The bucket's compute
     * weights must be at {@code step}.
     */
    public ByteBuffer of(int bucket, long step) {
        ByteBuffer weights = memory.computeWeight(bucket);
        if (!sharedBuckets.get(bucket)) {
            return weights;
        }
        Copy copy = copies.get(bucket);
        if (copy == null || copy.step != step) {
            ByteBuffer bytes = copy == null ? source.allocate(weights.remaining()) : copy.bytes;
            source.invalidate(bytes);
            bytes.put(0, weights, weights.position(), weights.remaining());
            copy = new Copy(bytes, step);
            copies.put(bucket, copy);
        }
        return copy.bytes;
    }
}
