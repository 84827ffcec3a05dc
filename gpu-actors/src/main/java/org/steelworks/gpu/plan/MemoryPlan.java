package org.steelworks.gpu.plan;

import io.soabase.recordbuilder.core.RecordBuilder;
import org.steelworks.core.bucket.BucketPlan;
import org.steelworks.core.generation.RankPlan;
import org.steelworks.core.leaf.LeafRange;
import org.steelworks.core.leaf.LeafTree;
import org.steelworks.core.model.ParameterTable;
import org.steelworks.core.spec.ObjectiveSpec;
import org.steelworks.core.spec.TrainSpec;

/**
 * The host memory that one worker process needs, in bytes. Weights, moments and gradients are exact. Activations are
 * estimated by {@link ActivationPlan}. Process overhead and fragmentation are based on measurements.
 *
 * @param masterWeights the fp32 weights of the buckets that the worker holds
 * @param computeWeights the weights used by forward and backward, excluding those that are also master weights
 * @param gradients the current leaf, the partial sums of the leaf tree (only the roots if a device holds the sums), and
 *     the reduced buckets that other members read
 * @param receivedGradients the gradients received from other members: roots for the buckets that this worker is primary of, and
 *     reduced gradients for the others. Within a machine this is shared memory, which counts as resident in both
 *     processes but exists once.
 * @param reference the reference model or LoRA's frozen base, without what a GPU holds of it
 * @param teacher the teacher's weights, or 0 if they are on a device
 * @param moments both AdamW moments of the held buckets
 * @param snapshots the bucket copies that let training continue while a checkpoint is written
 * @param activations the largest of a micro-batch's activations, the rollouts' KV caches and Muon's temporary memory,
 *     as far as they are on the host
 * @param fragmentation the memory lost to allocator fragmentation
 * @param processOverhead the JVM, libtorch and their code
 */
@RecordBuilder
public record MemoryPlan(
        long masterWeights,
        long computeWeights,
        long gradients,
        long receivedGradients,
        long reference,
        long teacher,
        long moments,
        long snapshots,
        long activations,
        long fragmentation,
        long processOverhead)
        implements MemoryPlanBuilder.With {
    /** A worker's baseline resident memory, measured with a model of a thousand parameters. */
    static final long PROCESS_BYTES = 270L << 20;
    /**
     * Steady-state fragmentation as a fraction of the activations. Tensors have many sizes, so a freed block rarely
     * fits the next one.
     */
    static final double FRAGMENTATION = 0.5;
    /**
     * The maximum size of a checkpoint snapshot's copy-on-write pool, as a fraction of the training state. When it is
     * full, optimizer updates wait for the checkpoint write.
     */
    public static final double SNAPSHOT_POOL_FRACTION = 0.05;

    private static final int FP32 = 4;

    /**
     * @param workers the number of workers
     * @param replicas the number of holders per bucket, at most {@code workers}
     * @param length the sequence length
     * @param objective null for pretraining
     * @param headChunkRows the number of logit rows materialized at a time
     * @param upcastsMatmuls whether bf16 matmuls run on fp32 copies
     */
    public static MemoryPlan of(
            ParameterTable table,
            TrainSpec train,
            int workers,
            int replicas,
            int length,
            ObjectiveSpec objective,
            int headChunkRows,
            boolean upcastsMatmuls) {
        if (workers < 1 || replicas < 1 || replicas > workers) {
            throw new IllegalArgumentException(
                    replicas + " replicas over " + workers + " workers: there must be 1 .. workers replicas");
        }
        long elements = table.elements();
        long heldElements = (elements * replicas + workers - 1) / workers;
        PassShape shape = PassShape.of(table.spec(), train, objective, length);
        boolean mixed = train.precision() == TrainSpec.Precision.BF16_MIXED;
        long leaves = (train.leaves() + (long) workers - 1) / workers;
        // In fp32 the master weights serve as compute weights, so only the buckets that are not held need extra memory.
        long computeBytes =
                mixed ? PassShape.computeWeightBytes(table, train.precision()) : (elements - heldElements) * FP32;
        // This worker's part of the copy in shared memory, which GPUs load from, and two or more CPU workers copy from.
        boolean hasSharedCopy = OverlapRule.sharesWeights(train, workers) || workers - replicas > 1;
        computeBytes += hasSharedCopy ? PassShape.computeWeightBytes(table, train.precision()) / workers : 0;
        if (shape.rolloutBatchSize() > 0 && RolloutRule.usesCpuDecoder(table.spec(), train)) {
            computeBytes += RolloutRule.packedWeightBytes(table.base(), train.precision());
        }
        boolean isCpu = train.device() == TrainSpec.Device.CPU;
        long activations = isCpu
                ? Math.max(
                                new ActivationPlan(table.spec(), train, shape, headChunkRows, upcastsMatmuls)
                                        .peakBytes(),
                                shape.rolloutBytes(table.spec(), train))
                        + PassShape.expansionBytes(table, train)
                : 0;
        MuonPlan muon = MuonPlan.of(table, train);
        activations = Math.max(activations, isCpu ? muon.deviceBytes() : muon.hostBytes());
        int elementBytes = train.reduceDtype().dtype().bytes();
        long gradients;
        if (!isCpu) {
            gradients = elements * elementBytes * maxRoots(train.leaves(), workers);
        } else if (elementBytes == FP32) {
            gradients = elements * FP32 * (1 + partialSums(leaves));
        } else {
            gradients = elements * FP32 + hostSumBytes(table, train, workers);
        }
        long readByOthers = replicas > 1 ? elements / workers : 0;
        return new MemoryPlan(
                heldElements * FP32,
                computeBytes,
                gradients + readByOthers * elementBytes,
                elements / workers * (workers - 1 + replicas - 1) * elementBytes,
                isCpu ? shape.referenceBytes(table, train) : PassShape.baseBytesBesideGpu(table, train),
                isCpu ? DistillPlan.weightBytes(train) : 0,
                heldElements * FP32 * 2,
                snapshots(table, train),
                activations,
                (long) (activations * FRAGMENTATION),
                PROCESS_BYTES);
    }

    /** Adjusts a GPU worker's plan for {@linkplain DevicePlan#sumsOnHost() partial sums on the host}. */
    public MemoryPlan withSumsOnHost(ParameterTable table, TrainSpec train, int workers) {
        long roots = table.elements() * train.reduceDtype().dtype().bytes() * maxRoots(train.leaves(), workers);
        return withGradients(gradients - roots + hostSumBytes(table, train, workers));
    }

    /**
     * Returns the peak host bytes for gradient sums: completed subtree sums, the partial sums of the current subtree,
     * and one staging vector.
     */
    private static long hostSumBytes(ParameterTable table, TrainSpec train, int workers) {
        LeafTree tree = new LeafTree(train.leaves());
        int maxLive = 0;
        for (LeafRange range :
                RankPlan.of(train.leaves(), Math.min(workers, train.leaves())).ranges()) {
            maxLive = Math.max(maxLive, tree.maxLiveSums(range.from(), range.to()));
        }
        long staging = workers < train.leaves() ? table.maxVectorLength() : 0;
        return (table.elements() * maxLive + staging)
                * train.reduceDtype().dtype().bytes();
    }

    /** The maximum number of subtree roots of any member. */
    static int maxRoots(int leaves, int workers) {
        LeafTree tree = new LeafTree(leaves);
        return RankPlan.of(leaves, Math.min(workers, leaves)).ranges().stream()
                .mapToInt(range -> tree.roots(range).size())
                .max()
                .orElseThrow();
    }

    private static long snapshots(ParameterTable table, TrainSpec train) {
        int buckets = BucketPlan.of(table, train.optimizer().name()).size();
        long bucket = Math.min(table.elements(), BucketPlan.MAX_ELEMENTS);
        return (long) Math.max(1, (int) (buckets * SNAPSHOT_POOL_FRACTION)) * bucket * 3 * FP32;
    }

    /** The part of the total that exists once for all workers of a machine. */
    public long shared() {
        return reference + teacher;
    }

    public long total() {
        return masterWeights
                + computeWeights
                + gradients
                + receivedGradients
                + shared()
                + moments
                + snapshots
                + activations
                + fragmentation
                + processOverhead;
    }

    /**
     * The maximum number of live partial sums when {@code leaves} leaves are added in order: one per tree level below
     * the root.
     */
    static int partialSums(long leaves) {
        return leaves < 2 ? 0 : 64 - Long.numberOfLeadingZeros(leaves - 1);
    }
}
