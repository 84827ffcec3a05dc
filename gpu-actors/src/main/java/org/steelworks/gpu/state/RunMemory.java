package org.steelworks.gpu.state;

import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.List;
import org.steelworks.core.bucket.Bucket;
import org.steelworks.core.bucket.BucketPlan;
import org.steelworks.core.model.ParameterTable;
import org.steelworks.core.spec.TrainSpec;
import org.steelworks.core.tensor.AlignedBuffers;
import org.steelworks.core.tensor.DType;
import org.steelworks.gpu.tensor.FlatVectors;

/**
 * A worker's parameters and optimizer state for one run. It has the compute weights of all buckets, but master weights
 * and moments only for the buckets that it holds. In fp32, the compute weights are the master weights. In bf16-mixed,
 * matrices have bf16 compute weights and separate fp32 masters.
 *
 * <p>The device thread writes this memory. The agent thread also writes received items that the step machine has
 * admitted, while the device is not using that bucket.
 */
public final class RunMemory {
    private final ParameterTable table;
    private final BucketPlan buckets;
    private final FlatVectors compute;
    private final ByteBuffer[] masters;
    private final ByteBuffer[] firstMoments;
    private final ByteBuffer[] secondMoments;

    public RunMemory(ParameterTable table, BucketPlan buckets, TrainSpec.Precision precision) {
        this.table = table;
        this.buckets = buckets;
        boolean mixed = precision == TrainSpec.Precision.BF16_MIXED;
        this.compute = FlatVectors.zeros(table, mixed ? DType.BF16 : DType.F32);
        this.masters = new ByteBuffer[buckets.size()];
        this.firstMoments = new ByteBuffer[buckets.size()];
        this.secondMoments = new ByteBuffer[buckets.size()];
    }

    public ParameterTable table() {
        return table;
    }

    public BucketPlan buckets() {
        return buckets;
    }

    /** Compute weights of the whole model. */
    public FlatVectors computeWeights() {
        return compute;
    }

    /** A view of a bucket's compute weights. */
    public ByteBuffer computeWeight(int bucket) {
        return compute.bytes(buckets.bucket(bucket));
    }

    /** Whether a bucket's compute weights are a bf16 copy of its master weights. */
    public boolean hasBf16Copy(int bucket) {
        return compute.dtype(buckets.bucket(bucket).vector()) == DType.BF16;
    }

    /** A view of a bucket's fp32 master weights. */
    public ByteBuffer weight(int bucket) {
        return hasBf16Copy(bucket) ? view(masters, bucket) : computeWeight(bucket);
    }

    /** A view of a bucket's first moment. */
    public ByteBuffer firstMoment(int bucket) {
        return view(firstMoments, bucket);
    }

    /** A view of a bucket's second moment. */
    public ByteBuffer secondMoment(int bucket) {
        return view(secondMoments, bucket);
    }

    /**
     * Removes and returns the master weights and moments of all buckets outside {@code held}. Compute weights are kept.
     */
    public synchronized List<ByteBuffer> retain(BitSet held) {
        List<ByteBuffer> unused = new ArrayList<>();
        for (ByteBuffer[] part : List.of(masters, firstMoments, secondMoments)) {
            for (int bucket = held.nextClearBit(0); bucket < part.length; bucket = held.nextClearBit(bucket + 1)) {
                if (part[bucket] != null) {
                    unused.add(part[bucket]);
                    part[bucket] = null;
                }
            }
        }
        return unused;
    }

    private synchronized ByteBuffer view(ByteBuffer[] buffers, int bucket) {
        if (buffers[bucket] == null) {
            Bucket range = buckets.bucket(bucket);
            buffers[bucket] = AlignedBuffers.allocate(DType.F32, range.length());
        }
        return buffers[bucket].duplicate().order(ByteOrder.LITTLE_ENDIAN);
    }
}
