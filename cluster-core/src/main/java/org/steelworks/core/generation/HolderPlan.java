package org.steelworks.core.generation;

import java.util.ArrayList;
import java.util.BitSet;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.steelworks.core.bucket.UpdateUnits;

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
    public static HolderPlan of(int[] bucketSizes, Machines machines, int replicas, List<BitSet> bucketsByMember) {
        return of(
                bucketSizes,
                machines,
                replicas,
                bucketsByMember,
                Collections.nCopies(bucketsByMember.size(), new BitSet()));
    }

    /**
     * @param bucketSizes the number of elements in each bucket
     * @param machines the machine of each member
     * @param replicas the desired holders per bucket, capped at the number of members
     * @param bucketsByMember the buckets that each member already has at the generation's starting step
     * @param previousPlacement each member's {@link #placement} in the previous plan, which determines which surplus replicas
     *     are kept
     */
    public static HolderPlan of(
            int[] bucketSizes,
            Machines machines,
            int replicas,
            List<BitSet> bucketsByMember,
            List<BitSet> previousPlacement) {
        List<BitSet> placement =
                BucketPlacement.of(bucketSizes, machines, replicas, bucketsByMember, previousPlacement);
        List<List<Integer>> current = membersByBucket(bucketsByMember, bucketSizes.length);
        List<List<Integer>> placed = membersByBucket(placement, bucketSizes.length);
        List<List<Integer>> readyHolders = new ArrayList<>();
        for (int bucket = 0; bucket < bucketSizes.length; bucket++) {
            List<Integer> currentHolders = current.get(bucket);
            // A bucket without any replica is loaded before the first step.
            readyHolders.add(
                    currentHolders.isEmpty()
                            ? placed.get(bucket)
                            : copiesToKeep(bucket, currentHolders, placement, machines, replicas));
        }
        int[] primaries = primaries(bucketSizes, readyHolders, bucketsByMember.size());
        List<int[]> holders = new ArrayList<>();
        for (int bucket = 0; bucket < bucketSizes.length; bucket++) {
            List<Integer> orderedHolders = new ArrayList<>(List.of(primaries[bucket]));
            orderedHolders.addAll(readyHolders.get(bucket));
            orderedHolders.addAll(placed.get(bucket));
            holders.add(orderedHolders.stream()
                    .distinct()
                    .mapToInt(member -> member)
                    .toArray());
        }
        return new HolderPlan(List.copyOf(holders), placement);
    }

    /** Like {@link #of}, but gives all buckets of a unit the same holders. */
    public static HolderPlan ofUnits(
            UpdateUnits units,
            int[] bucketSizes,
            Machines machines,
            int replicas,
            List<BitSet> bucketsByMember,
            List<BitSet> previousPlacement) {
        HolderPlan byUnit = of(
                units.sizes(bucketSizes),
                machines,
                replicas,
                bucketsByMember.stream().map(units::completeIn).toList(),
                previousPlacement.stream().map(units::completeIn).toList());
        return new HolderPlan(
                perBucket(units, byUnit.holders),
                byUnit.placement.stream().map(units::bucketsOf).toList());
    }

    private static List<int[]> perBucket(UpdateUnits units, List<int[]> holdersByUnit) {
        return IntStream.range(0, units.bucketCount())
                .mapToObj(bucket -> holdersByUnit.get(units.unitOf(bucket)))
                .toList();
    }

    /**
     * Chooses the holders for a generation that only checkpoints its starting state. Each unit gets one holder, from
     * the members that already have it.
     */
    public static List<int[]> forCheckpointOnly(UpdateUnits units, int[] bucketSizes, List<BitSet> bucketsByMember) {
        int[] sizes = units.sizes(bucketSizes);
        List<BitSet> unitsByMember =
                bucketsByMember.stream().map(units::completeIn).toList();
        List<List<Integer>> currentHolders = membersByBucket(unitsByMember, sizes.length);
        return perBucket(
                units,
                IntStream.of(primaries(sizes, currentHolders, bucketsByMember.size()))
                        .mapToObj(primary -> new int[] {primary})
                        .toList());
    }

    /** For each bucket, the members that have it, in ascending order. */
    static List<List<Integer>> membersByBucket(List<BitSet> bucketsByMember, int bucketCount) {
        List<List<Integer>> members = Stream.<List<Integer>>generate(ArrayList::new)
                .limit(bucketCount)
                .toList();
        for (int member = 0; member < bucketsByMember.size(); member++) {
            Integer index = member;
            bucketsByMember.get(member).get(0, bucketCount).stream()
                    .forEach(bucket -> members.get(bucket).add(index));
        }
        return members;
    }

    /**
     * Chooses the existing copies to keep: first those in the target placement, then more to cover enough machines,
     * then more to reach the replica count.
     */
    private static List<Integer> copiesToKeep(
            int bucket, List<Integer> currentHolders, List<BitSet> placement, Machines machines, int replicas) {
        BitSet kept = new BitSet();
        BitSet coveredMachines = new BitSet();
        currentHolders.stream()
                .filter(member -> placement.get(member).get(bucket))
                .forEach(kept::set);
        kept.stream().map(machines::of).forEach(coveredMachines::set);
        for (int member : currentHolders) {
            if (coveredMachines.cardinality() < replicas && !coveredMachines.get(machines.of(member))) {
                coveredMachines.set(machines.of(member));
                kept.set(member);
            }
        }
        for (int member : currentHolders) {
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
    private static int[] primaries(int[] bucketSizes, List<List<Integer>> candidates, int members) {
        List<Integer> largestFirst = IntStream.range(0, bucketSizes.length)
                .boxed()
                .sorted(Comparator.comparingInt(bucket -> -bucketSizes[bucket]))
                .toList();
        long[] load = new long[members];
        Comparator<Integer> byLoad = Comparator.comparingLong(member -> load[member]);
        int[] primaries = new int[bucketSizes.length];
        for (int bucket : largestFirst) {
            primaries[bucket] = Collections.min(candidates.get(bucket), byLoad);
            load[primaries[bucket]] += bucketSizes[bucket];
        }
        boolean changed = true;
        while (changed) {
            changed = false;
            for (int bucket : largestFirst) {
                int leastLoaded = Collections.min(candidates.get(bucket), byLoad);
                if (load[leastLoaded] + bucketSizes[bucket] < load[primaries[bucket]]) {
                    load[primaries[bucket]] -= bucketSizes[bucket];
                    load[leastLoaded] += bucketSizes[bucket];
                    primaries[bucket] = leastLoaded;
                    changed = true;
                }
            }
        }
        return primaries;
    }
}
