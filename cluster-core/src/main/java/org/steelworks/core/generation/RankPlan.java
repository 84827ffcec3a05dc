package org.steelworks.core.generation;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import org.steelworks.core.leaf.LeafRange;
import org.steelworks.core.leaf.LeafTree;
import org.steelworks.core.reason.Reason;
import org.steelworks.core.reason.ReasonCode;

/**
 * Assigns the leaves of a step's gradient reduction tree to members. A member sends one partial gradient sum (a root)
 * per complete subtree in its range. Leaves are split among machines first and then within each machine, so that few
 * roots cross the network.
 *
 * <p>Leaves cost compute time, and roots cost traffic. The plan minimises the size of the largest range plus half the
 * number of roots. For example, three members split 64 leaves as 20, 22 and 22 with nine roots, instead of 21, 21 and
 * 22 with eleven. With several machines, only the roots sent between machines count.
 *
 * @param ranges one range per member, in leaf order
 * @param reason the explanation for the journal
 */
public record RankPlan(List<LeafRange> ranges, Reason reason) {
    private static final double ROOT_COST = 0.5;

    /** Plans for a single machine. Every member needs a leaf, so {@code 1 <= members <= leaves}. */
    public static RankPlan of(int leaves, int members) {
        return of(leaves, new int[] {members});
    }

    /** @param machines the grouping, in which each machine's members must be contiguous */
    public static RankPlan of(int leaves, Machines machines) {
        int[] memberCounts = new int[machines.count()];
        for (int member = 0; member < machines.memberCount(); member++) {
            memberCounts[machines.of(member)]++;
        }
        return of(leaves, memberCounts);
    }

    private static RankPlan of(int leaves, int[] memberCounts) {
        int members = Arrays.stream(memberCounts).sum();
        if (members < 1 || members > leaves) {
            throw new IllegalArgumentException(
                    "a step of " + leaves + " leaves has work for 1 to " + leaves + " members, not " + members);
        }
        LeafTree tree = new LeafTree(leaves);
        int evenLeavesPerMember = (leaves + members - 1) / members;
        RankPlan best = null;
        double min = Double.MAX_VALUE;
        // Every part has at least one root. This lower bound on the cost ends the search.
        int parts = memberCounts.length == 1 ? members : memberCounts.length;
        for (int maxLeaves = evenLeavesPerMember;
                maxLeaves <= leaves && maxLeaves + ROOT_COST * parts < min;
                maxLeaves++) {
            Partition machinePartition = Partition.of(tree, new LeafRange(0, leaves), memberCounts, maxLeaves);
            List<LeafRange> ranges = new ArrayList<>();
            int roots = 0;
            for (int machine = 0; machine < memberCounts.length; machine++) {
                int[] ones = new int[memberCounts[machine]];
                Arrays.fill(ones, 1);
                Partition memberPartition = Partition.of(tree, machinePartition.ranges.get(machine), ones, maxLeaves);
                ranges.addAll(memberPartition.ranges);
                roots += memberPartition.roots;
            }
            boolean singleMachine = memberCounts.length == 1;
            double cost = maxLeaves + ROOT_COST * (singleMachine ? roots : machinePartition.roots);
            if (cost < min) {
                min = cost;
                best = new RankPlan(
                        ranges,
                        ReasonCode.LEAF_RANGES
                                .of(maxLeaves, leaves, roots)
                                .withDetail(
                                        singleMachine
                                                ? Reason.NONE
                                                : ReasonCode.MACHINE_ROOTS.of(
                                                        memberCounts.length, machinePartition.roots)));
            }
        }
        return best;
    }

    /** Returns a copy in which member i gets the range of member {@code i + shift}, wrapping around. */
    public RankPlan rotated(int shift) {
        List<LeafRange> rotated = new ArrayList<>(ranges);
        Collections.rotate(rotated, -shift);
        return new RankPlan(rotated, reason.withDetail(ReasonCode.RANGES_ROTATED.of(shift)));
    }

    /**
     * The partition of a leaf range that has the fewest subtree roots. Computed by dynamic programming over (remaining
     * parts, first leaf).
     */
    private record Partition(List<LeafRange> ranges, int roots) {
        /**
         * @param fullRange the range to split, with 1 to {@code maxLeaves} leaves per member
         * @param memberCounts the number of members in each part
         * @param maxLeaves the maximum number of leaves per member
         */
        static Partition of(LeafTree tree, LeafRange fullRange, int[] memberCounts, int maxLeaves) {
            int leaves = fullRange.size();
            int[][] cost = new int[memberCounts.length + 1][leaves + 1];
            int[][] end = new int[memberCounts.length + 1][leaves + 1];
            for (int[] row : cost) {
                Arrays.fill(row, Integer.MAX_VALUE);
            }
            cost[0][leaves] = 0;
            int membersBefore = Arrays.stream(memberCounts).sum();
            int membersFromHere = 0;
            for (int partsLeft = 1; partsLeft <= memberCounts.length; partsLeft++) {
                int members = memberCounts[memberCounts.length - partsLeft];
                membersBefore -= members;
                int membersAfter = membersFromHere;
                membersFromHere += members;
                // Consider only split points that leave a feasible number of leaves on both sides.
                int first = Math.max(membersBefore, leaves - membersFromHere * maxLeaves);
                int last = Math.min(membersBefore * maxLeaves, leaves - membersFromHere);
                for (int from = first; from <= last; from++) {
                    int min = Math.max(from + members, leaves - membersAfter * maxLeaves);
                    int max = Math.min(from + members * maxLeaves, leaves - membersAfter);
                    for (int to = min; to <= max; to++) {
                        int total = cost[partsLeft - 1][to]
                                + tree.rootCount(fullRange.from() + from, fullRange.from() + to);
                        if (total < cost[partsLeft][from]) {
                            cost[partsLeft][from] = total;
                            end[partsLeft][from] = to;
                        }
                    }
                }
            }
            List<LeafRange> ranges = new ArrayList<>();
            int start = 0;
            for (int partsLeft = memberCounts.length; partsLeft >= 1; partsLeft--) {
                ranges.add(range(fullRange, start, end[partsLeft][start]));
                start = end[partsLeft][start];
            }
            return new Partition(ranges, cost[memberCounts.length][0]);
        }

        private static LeafRange range(LeafRange fullRange, int from, int to) {
            return new LeafRange(fullRange.from() + from, fullRange.from() + to);
        }
    }
}
