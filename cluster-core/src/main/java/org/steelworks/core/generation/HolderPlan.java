package org.steelworks.core.generation;

import java.util.ArrayList;
import java.util.BitSet;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.stream.IntStream;

/**
 * Which members hold which buckets in a generation. {@link BucketPlacement} says where the copies belong.
 *
 * <p>A holder that lacks a bucket receives it while training continues. Until then it does not count as a copy and is not the primary.
 * Members that have the bucket hold it as well, so that it has neither fewer copies nor fewer machines while it moves.
 *
 * @param holders per bucket the member indices: the primary, the others that have it, then those that lack it
 * @param placement per member the buckets that it holds once all transfers are complete
 */
public record HolderPlan(List<int[]> holders, List<BitSet> placement) {

    /** Creates a plan without a previous placement. */
    public static HolderPlan of(int[] elements, Machines machines, int replicas, List<BitSet> held) {
        return of(elements, machines, replicas, held, Collections.nCopies(held.size(), new BitSet()));
    }

    /**
     * @param elements the size of each bucket
     * @param machines the machine of each member
     * @param replicas the desired holders per bucket, capped at the number of members
     * @param held the buckets that each member already has at the base
     * @param previous each member's {@link #placement} in the previous plan, which decides which surplus copies stay
     */
    public static HolderPlan of(
            int[] elements, Machines machines, int replicas, List<BitSet> held, List<BitSet> previous) {
        List<BitSet> placement = BucketPlacement.of(elements, machines, replicas, held, previous);
        List<List<Integer>> ready = new ArrayList<>();
        for (int bucket = 0; bucket < elements.length; bucket++) {
            List<Integer> present = membersWith(held, bucket);
            // a bucket that nobody has is loaded before the first step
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

    /** The holders of a generation that only saves its base: one per bucket, among the members that have it. */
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
