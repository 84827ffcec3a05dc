package org.steelworks.gpu.plan;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.BitSet;
import java.util.Collections;
import java.util.List;
import org.steelworks.core.bucket.Bucket;
import org.steelworks.core.bucket.BucketPlan;
import org.steelworks.core.generation.ExchangePlan;
import org.steelworks.core.generation.Generation;
import org.steelworks.core.generation.HolderPlan;
import org.steelworks.core.generation.Machines;
import org.steelworks.core.generation.Member;
import org.steelworks.core.generation.RankPlan;
import org.steelworks.core.id.WorkerId;
import org.steelworks.core.leaf.LeafTree;
import org.steelworks.core.model.ParameterTable;
import org.steelworks.core.spec.TrainSpec;

/**
 * The bytes that one step sends between machines, computed from the actual exchange plan. First, gradients go to the
 * primaries. Then reduced gradients go to the other holders, and new weights go to machines without a holder.
 *
 * @param reduceBytes the maximum bytes that any machine sends or receives in the first phase
 * @param broadcastBytes the same for the second phase
 * @param totalBytes the total bytes that cross the network
 */
public record TrafficPlan(long reduceBytes, long broadcastBytes, long totalBytes) {
    private static final int FP32 = 4;
    private static final int BF16 = 2;

    /**
     * Computes one step's traffic.
     *
     * @param replicas the number of replicas of each bucket
     */
    public static TrafficPlan of(ParameterTable table, TrainSpec train, Machines machines, int replicas) {
        return of(table, train, RankPlan.of(train.leaves(), machines), replicas);
    }

    /** Computes one step's traffic with the given leaf ranges. */
    public static TrafficPlan of(ParameterTable table, TrainSpec train, RankPlan ranks, int replicas) {
        Machines machines = ranks.inputs().machines();
        BucketPlan buckets = BucketPlan.of(table, train.optimizer().name());
        Generation generation = generation(buckets, ranks, machines, replicas);
        ExchangePlan exchange = new ExchangePlan(generation, new LeafTree(train.leaves()));
        long[][] reduceBytes = new long[2][machines.count()];
        long[][] broadcastBytes = new long[2][machines.count()];
        boolean mixed = train.precision() == TrainSpec.Precision.BF16_MIXED;
        for (Bucket bucket : buckets.buckets()) {
            int b = bucket.ordinal();
            int primary = generation.primary(b);
            long fp32Bytes = (long) bucket.length() * FP32;
            long gradientBytes =
                    (long) bucket.length() * train.reduceDtype().dtype().bytes();
            boolean isBf16 =
                    mixed && table.vectors().get(bucket.vector()).kind().hasMatrixType();
            exchange.primaryInputs(b)
                    .forEach(root -> addTransfer(reduceBytes, machines, root.from(), primary, gradientBytes));
            exchange.reducedGradientReceivers(primary, b)
                    .forEach(to -> addTransfer(broadcastBytes, machines, primary, to, gradientBytes));
            exchange.weightsReceivers(primary, b)
                    .forEach(to -> addTransfer(
                            broadcastBytes, machines, primary, to, isBf16 ? (long) bucket.length() * BF16 : fp32Bytes));
        }
        return new TrafficPlan(
                maxBytes(reduceBytes),
                maxBytes(broadcastBytes),
                Arrays.stream(reduceBytes[0]).sum()
                        + Arrays.stream(broadcastBytes[0]).sum());
    }

    private static Generation generation(BucketPlan buckets, RankPlan ranks, Machines machines, int replicas) {
        List<Member> members = new ArrayList<>();
        for (int member = 0; member < machines.memberCount(); member++) {
            members.add(new Member(new WorkerId("m" + machines.of(member), member), 1));
        }
        List<BitSet> none = Collections.nCopies(members.size(), new BitSet());
        HolderPlan holders = HolderPlan.ofUnits(buckets.units(), buckets.lengths(), machines, replicas, none, none);
        return new Generation(1, members, ranks.ranges(), holders.holders());
    }

    /**
     * Counts a transfer if it crosses machines.
     *
     * @param bytes the per-machine totals: sent at index 0 and received at index 1
     */
    private static void addTransfer(long[][] bytes, Machines machines, int from, int to, long size) {
        if (machines.of(from) != machines.of(to)) {
            bytes[0][machines.of(from)] += size;
            bytes[1][machines.of(to)] += size;
        }
    }

    private static long maxBytes(long[][] bytes) {
        return Math.max(
                Arrays.stream(bytes[0]).max().orElse(0),
                Arrays.stream(bytes[1]).max().orElse(0));
    }

    /** Duration of the busiest machine's transfers, at this rate in each direction. */
    public double seconds(double bytesPerSecond) {
        return (reduceBytes + broadcastBytes) / bytesPerSecond;
    }
}
