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
    private BitSet shared = new BitSet();

    public SharedWeights(RunMemory memory, BufferSource source) {
        this.memory = memory;
        this.source = source;
    }

    /** @param buckets the buckets whose weights should be shared. None is shared unless all fit. */
    public void enterGeneration(BitSet buckets) {
        copies.keySet().removeIf(bucket -> !buckets.get(bucket));
        // after a rollback, the same step may have other weights
        copies.replaceAll((bucket, copy) -> new Copy(copy.bytes, -1));
        long missing = buckets.stream()
                .filter(bucket -> !copies.containsKey(bucket))
                .mapToLong(bucket -> memory.computeWeight(bucket).remaining())
                .sum();
        shared = missing == 0 || source.hasSharedCapacity(missing) ? (BitSet) buckets.clone() : new BitSet();
    }

    /** The bytes to send to a worker of this machine. The bucket's compute weights must be those of {@code step}. */
    public ByteBuffer of(int bucket, long step) {
        ByteBuffer weights = memory.computeWeight(bucket);
        if (!shared.get(bucket)) {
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
