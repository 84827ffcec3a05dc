package org.steelworks.gpu.state;

import java.util.List;
import java.util.Optional;
import java.util.function.Function;
import java.util.function.IntPredicate;
import org.steelworks.core.aeron.GroupMemory;
import org.steelworks.core.bucket.Bucket;
import org.steelworks.gpu.tensor.FlatVectors;
import org.steelworks.gpu.tensor.PinnedMemory;
import org.steelworks.gpu.tensor.Placement;

/**
 * One generation's copy of the compute weights, from which all workers of a machine load their GPUs. The step machine
 * decides when a bucket may be written and read. The agent thread writes, and must have stopped before the device
 * thread closes this object.
 */
public final class MachineWeights implements AutoCloseable {
    private final RunMemory own;
    private final GroupMemory memory;
    private final FlatVectors vectors;

    /** Null until the first use. */
    private PinnedMemory pinned;

    private MachineWeights(RunMemory own, GroupMemory memory) {
        this.own = own;
        this.memory = memory;
        this.vectors = own.computeWeights().withBuffers(memory.buffers());
    }

    /**
     * Maps the copy, or returns empty if shared memory is off or short.
     *
     * @param name identifies the run and the generation
     * @param member this worker's index among the machine's {@code members}
     * @param writes selects the buckets that this worker writes
     */
    public static Optional<MachineWeights> join(
            Function<GroupMemory.Membership, Optional<GroupMemory>> groups,
            RunMemory own,
            String name,
            int member,
            int members,
            IntPredicate writes) {
        FlatVectors layout = own.computeWeights();
        List<Long> sizes = layout.buffers().stream()
                .map(vector -> (long) vector.remaining())
                .toList();
        List<GroupMemory.Part> parts = own.buckets().buckets().stream()
                .filter(bucket -> writes.test(bucket.ordinal()))
                .map(bucket -> partOf(bucket, layout.dtype(bucket.vector()).bytes()))
                .toList();
        return groups.apply(new GroupMemory.Membership(name, member, members, sizes, parts))
                .map(memory -> new MachineWeights(own, memory));
    }

    private static GroupMemory.Part partOf(Bucket bucket, long elementBytes) {
        return new GroupMemory.Part(bucket.vector(), bucket.offset() * elementBytes, bucket.length() * elementBytes);
    }

    /** See {@link GroupMemory#agree}. Agent thread only. */
    public boolean agree() {
        return memory.agree();
    }

    /** Copies a bucket from this worker's own compute weights. Agent thread only. */
    public void write(int bucket) {
        vectors.bytes(own.buckets().bucket(bucket)).put(own.computeWeight(bucket));
    }

    /** Returns the weights, which the first call pins. Device thread only. */
    public FlatVectors pinnedFor(Placement placement) {
        if (pinned == null) {
            pinned = PinnedMemory.of(placement);
            vectors.buffers().forEach(pinned::pin);
        }
        return vectors;
    }

    @Override
    public void close() {
        try (memory) {
            if (pinned != null) {
                pinned.close();
            }
        }
    }
}
