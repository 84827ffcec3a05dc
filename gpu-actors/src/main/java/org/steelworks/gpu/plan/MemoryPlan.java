package org.steelworks.gpu.plan;

import org.steelworks.core.bucket.BucketPlan;
import org.steelworks.core.generation.RankPlan;
import org.steelworks.core.leaf.LeafRange;
import org.steelworks.core.leaf.LeafTree;
import org.steelworks.core.model.ParameterTable;
import org.steelworks.core.spec.ObjectiveSpec;
import org.steelworks.core.spec.TrainSpec;

/**
 * Bytes that one worker's process needs, by part. Weights, moments and gradients are exact; activations are counted off the
 * kernels, see {@link ActivationPlan}; the process and what its allocator cannot fill are measured.
 *
 * @param masterWeights fp32 weights of the buckets it holds
 * @param computeWeights what forward and backward read and what is not a master already
 * @param gradients the leaf in work and the partial sums of the leaf tree (where those are on a device, the roots alone), and the
 *     reduced buckets that other members read
 * @param inbox what it reads of other members' gradients: roots of buckets it is primary of, and reduced buckets of the others. Between
 *     workers of one machine that is their memory, mapped: it counts as resident for both, and exists once
 * @param reference weights that the run began with, where each step compares with them or they are LoRA's frozen base;
 *     0 where they are on a device
 * @param moments AdamW's two, of the buckets it holds
 * @param snapshots buckets that are copied while a checkpoint is written and training goes on
 * @param activations of one micro-batch, at their peak, or the keys and values of the answers that the model writes before, whichever
 *     take more; 0 where they are on a device
 * @param fragments what lies unused between the tensors, because none fits
 * @param process Java, libtorch and their code
 */
public record MemoryPlan(
        long masterWeights,
        long computeWeights,
        long gradients,
        long inbox,
        long reference,
        long moments,
        long snapshots,
        long activations,
        long fragments,
        long process) {
    /** Resident memory of a worker whose model has a thousand parameters. */
    static final long PROCESS = 270L << 20;
    /**
     * Share of the activations that the allocator keeps without use, once it has seen all sizes: chunks of many sizes come and
     * go, and a hole is rarely of the size of what comes next.
     */
    static final double FRAGMENTS = 0.5;
    /** Part of the buckets that snapshots may copy, as {@code RunDevice} has it. */
    private static final double SNAPSHOT_POOL = 0.05;

    private static final int FP32 = 4;

    /**
     * @param workers that share the leaves
     * @param replicas holders of each bucket, at most {@code workers}
     * @param length positions of a sequence
     * @param objective null for plain text
     * @param headChunkRows rows of logits that exist at a time
     * @param widened whether bf16 products are made in fp32, of copies
     */
    public static MemoryPlan of(
            ParameterTable table,
            TrainSpec train,
            int workers,
            int replicas,
            int length,
            ObjectiveSpec objective,
            int headChunkRows,
            boolean widened) {
        if (workers < 1 || replicas < 1 || replicas > workers) {
            throw new IllegalArgumentException(
                    replicas + " replicas over " + workers + " workers: there must be 1 .. workers replicas");
        }
        long elements = table.elements();
        long held = (elements * replicas + workers - 1) / workers;
        PassShape shape = PassShape.of(table.spec(), train, objective, length);
        boolean mixed = train.precision() == TrainSpec.Precision.BF16_MIXED;
        long leaves = (train.leaves() + (long) workers - 1) / workers;
        // In fp32 a bucket's master weights are its compute weights: those that are not held are apart.
        long apart = mixed ? PassShape.computeWeights(table, train.precision()) : (elements - held) * FP32;
        // two or more workers read a bucket's new weights from a copy in shared memory
        apart += workers - replicas > 1 ? PassShape.computeWeights(table, train.precision()) / workers : 0;
        if (shape.generated() > 0 && RolloutRule.usesCpuDecoder(table.spec(), train)) {
            // the CPU decoder's own copy
            apart += PassShape.computeWeights(table.base(), train.precision());
        }
        boolean host = train.device() == TrainSpec.Device.CPU;
        long activations = host
                ? Math.max(
                        new ActivationPlan(table.spec(), train, shape, headChunkRows, widened).peak(),
                        shape.answers(table.spec(), train))
                : 0;
        int element = train.reduceDtype().dtype().bytes();
        long gradients;
        if (!host) {
            gradients = elements * element * mostRoots(train.leaves(), workers);
        } else if (element == FP32) {
            gradients = elements * FP32 * (1 + partialSums(leaves));
        } else {
            gradients = elements * FP32 + hostSums(table, train, workers);
        }
        long readByOthers = replicas > 1 ? elements / workers : 0;
        return new MemoryPlan(
                held * FP32,
                apart,
                gradients + readByOthers * element,
                elements / workers * (workers - 1 + replicas - 1) * element,
                host ? shape.reference(table, train) : 0,
                held * FP32 * 2,
                snapshots(table),
                activations,
                (long) (activations * FRAGMENTS),
                PROCESS);
    }

    /** This plan of a GPU's worker, with {@linkplain DevicePlan#sumsOnHost() the partial sums on the host}. */
    public MemoryPlan withSumsOnHost(ParameterTable table, TrainSpec train, int workers) {
        long roots = table.elements() * train.reduceDtype().dtype().bytes() * mostRoots(train.leaves(), workers);
        return new MemoryPlan(
                masterWeights,
                computeWeights,
                gradients - roots + hostSums(table, train, workers),
                inbox,
                reference,
                moments,
                snapshots,
                activations,
                fragments,
                process);
    }

    /** Peak bytes of a member's finished roots, the partial sums of its next root, and the vector that is being added. */
    private static long hostSums(ParameterTable table, TrainSpec train, int workers) {
        LeafTree tree = new LeafTree(train.leaves());
        int most = 0;
        for (LeafRange range :
                RankPlan.of(train.leaves(), Math.min(workers, train.leaves())).ranges()) {
            int finished = 0;
            for (LeafTree.Node root : tree.roots(range)) {
                most = Math.max(most, finished + Math.max(1, partialSums(tree.end(root) - root.first())));
                finished++;
            }
        }
        long staging = workers < train.leaves() ? table.longestVector() : 0;
        return (table.elements() * most + staging) * train.reduceDtype().dtype().bytes();
    }

    /** Subtree roots of the member that has the most of them. */
    static int mostRoots(int leaves, int workers) {
        LeafTree tree = new LeafTree(leaves);
        return RankPlan.of(leaves, Math.min(workers, leaves)).ranges().stream()
                .mapToInt(range -> tree.roots(range).size())
                .max()
                .orElseThrow();
    }

    private static long snapshots(ParameterTable table) {
        int buckets = BucketPlan.of(table).size();
        long bucket = Math.min(table.elements(), BucketPlan.MAX_ELEMENTS);
        return (long) Math.max(1, (int) (buckets * SNAPSHOT_POOL)) * bucket * 3 * FP32;
    }

    /** All parts. */
    public long total() {
        return masterWeights
                + computeWeights
                + gradients
                + inbox
                + reference
                + moments
                + snapshots
                + activations
                + fragments
                + process;
    }

    /**
     * Partial sums that wait at the same time while {@code leaves} leaves are added in order: one per level of the tree
     * below the root.
     */
    static int partialSums(long leaves) {
        return leaves < 2 ? 0 : 64 - Long.numberOfLeadingZeros(leaves - 1);
    }
}
