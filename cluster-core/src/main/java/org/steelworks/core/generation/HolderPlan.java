package org.steelworks.core.generation;

import java.util.ArrayList;
import java.util.BitSet;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.stream.IntStream;

/**
 * Assigns the replicas of each bucket's master weights and optimizer moments to members, called holders.
 * {@link BucketPlacement} computes the target placement.
 *
 * <p>A new holder receives its bucket while training continues. Until the transfer completes, it does not count as a
 * replica and cannot be the primary. Existing replicas are kept during the transfer, so neither the replica count nor
 * the number of machines drops.
 *
 * @param holders for each bucket, the member indices: the primary, the other existing replicas, then the members
 *     awaiting a transfer
 * @param placement for each member, the buckets that it holds once all transfers are complete
 */
public record HolderPlan(List<int[]> holders, List<BitSet> placement) {

    /** Creates a plan without a previous placement. */
    public static HolderPlan of(int[] elements, Machines machines, int replicas, List<BitSet> held) {
        return of(elements, machines, replicas, held, Collections.nCopies(held.size(), new BitSet()));
    }

    /**
     * @param elements the number of elements in each bucket
     * @param machines the machine of each member
     * @param replicas the desired holders per bucket, capped at the number of members
     * @param held the buckets that each member already has at the generation's starting step
     * @param previous each member's {@link #placement} in the previous plan, which determines which surplus replicas
     *     are kept
     */
    public static HolderPlan of(
            int[] elements, Machines machines, int replicas, List<BitSet> held, List<BitSet> previous) {
        List<BitSet> placement = BucketPlacement.of(elements, machines, replicas, held, previous);
        List<List<Integer>> ready = new ArrayList<>();
        for (int bucket = 0; bucket < elements.length; bucket++) {
            List<Integer> present = membersWith(held, bucket);
            // A bucket without any replica is loaded before the first step.
            ready.add(
                    present.isEmpty()
                            ? membersWith(placement, bucket)
                            : copiesToKeep(bucket, present, placement, machines, replicas));
        }
        int[] primaries = primaries(elements, ready, held.size());
        List<int[]> holders = new ArrayList<>();
        for (int bucket = 0; bucket < elements.length; bucket++) {
            List<Integer> all = new ArrayList<>(List.of(primaries[bucket]));
            all.addAll(ready.get(bucket));
            all.addAll(membersWith(placement, bucket));
            holders.add(all.stream().distinct().mapToInt(member -> member).toArray());
        }
        return new HolderPlan(List.copyOf(holders), placement);
    }

    /**
     * Chooses the holders for a generation that only checkpoints its starting state. Each bucket gets one holder, from
     * the members that already have it.
     */
    public static List<int[]> forSaving(int[] elements, List<BitSet> held) {
        List<List<Integer>> present = IntStream.range(0, elements.length)
                .mapToObj(bucket -> membersWith(held, bucket))
                .toList();
        return IntStream.of(primaries(elements, present, held.size()))
                .mapToObj(primary -> new int[] {primary})
                .toList();
    }

    private static List<Integer> membersWith(List<BitSet> buckets, int bucket) {
        return IntStream.range(0, buckets.size())
                .filter(member -> buckets.get(member).get(bucket))
                .boxed()
                .toList();
    }

    /**
     * Chooses the existing copies to keep: first those in the target placement, then more to cover enough machines,
     * then more to reach the replica count.
     */
    private static List<Integer> copiesToKeep(
            int bucket, List<Integer> present, List<BitSet> placement, Machines machines, int replicas) {
        BitSet kept = new BitSet();
        BitSet covered = new BitSet();
        present.stream().filter(member -> placement.get(member).get(bucket)).forEach(kept::set);
        kept.stream().map(machines::of).forEach(covered::set);
        for (int member : present) {
            if (covered.cardinality() < replicas && !covered.get(machines.of(member))) {
                covered.set(machines.of(member));
                kept.set(member);
            }
        }
        for (int member : present) {
            if (kept.cardinality() < replicas) {
                kept.set(member);
            }
        }
        return kept.stream().boxed().toList();
    }

    /**
     * Balances the reduction work across primaries. The choice is deterministic, so a checkpoint in progress can
     * outlive its generation.
     */
    private static int[] primaries(int[] elements, List<List<Integer>> candidates, int members) {
        List<Integer> largestFirst = IntStream.range(0, elements.length)
                .boxed()
                .sorted(Comparator.comparingInt(bucket -> -elements[bucket]))
                .toList();
        long[] load = new long[members];
        Comparator<Integer> byLoad = Comparator.comparingLong(member -> load[member]);
        int[] primaries = new int[elements.length];
        for (int bucket : largestFirst) {
            primaries[bucket] = Collections.min(candidates.get(bucket), byLoad);
            load[primaries[bucket]] += elements[bucket];
        }
        boolean changed = true;
        while (changed) {
            changed = false;
            for (int bucket : largestFirst) {
                int leastLoaded = Collections.min(candidates.get(bucket), byLoad);
                if (load[leastLoaded] + elements[bucket] < load[primaries[bucket]]) {
                    load[primaries[bucket]] -= elements[bucket];
                    load[leastLoaded] += elements[bucket];
                    primaries[bucket] = leastLoaded;
                    changed = true;
                }
            }
        }
        return primaries;
    }
}
