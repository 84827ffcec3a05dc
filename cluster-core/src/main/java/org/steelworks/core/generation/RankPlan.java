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
 * Assigns leaves to members. Leaves are split among machines first and then within each machine, so that few subtree
 * roots cross the network.
 *
 * <p>Leaves cost compute time, and roots cost traffic. The plan minimises the largest range plus half the number of
 * roots. For example, three members split 64 leaves as 20, 22 and 22 with nine roots, instead of 21, 21 and 22 with
 * eleven. With several machines, only the roots sent between machines count.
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
        int[] sizes = new int[machines.count()];
        for (int member = 0; member < machines.allMembers(); member++) {
            sizes[machines.of(member)]++;
        }
        return of(leaves, sizes);
    }

    private static RankPlan of(int leaves, int[] sizes) {
        int members = Arrays.stream(sizes).sum();
        if (members < 1 || members > leaves) {
            throw new IllegalArgumentException(
                    "a step of " + leaves + " leaves has work for 1 to " + leaves + " members, not " + members);
        }
        LeafTree tree = new LeafTree(leaves);
        int smallest = (leaves + members - 1) / members;
        RankPlan best = null;
        double least = Double.MAX_VALUE;
        // Every part has at least one root. This lower bound on the cost ends the search.
        int parts = sizes.length == 1 ? members : sizes.length;
        for (int largest = smallest; largest <= leaves && largest + ROOT_COST * parts < least; largest++) {
            Cuts between = Cuts.of(tree, new LeafRange(0, leaves), sizes, largest);
            List<LeafRange> ranges = new ArrayList<>();
            int roots = 0;
            for (int machine = 0; machine < sizes.length; machine++) {
                int[] ones = new int[sizes[machine]];
                Arrays.fill(ones, 1);
                Cuts within = Cuts.of(tree, between.ranges.get(machine), ones, largest);
                ranges.addAll(within.ranges);
                roots += within.roots;
            }
            boolean alone = sizes.length == 1;
            double cost = largest + ROOT_COST * (alone ? roots : between.roots);
            if (cost < least) {
                least = cost;
                best = new RankPlan(
                        ranges,
                        ReasonCode.LEAF_RANGES
                                .of(largest, leaves, roots)
                                .with(alone ? Reason.NONE : ReasonCode.MACHINE_ROOTS.of(sizes.length, between.roots)));
            }
        }
        return best;
    }

    /** The same ranges handed to other members: member i gets what member {@code i + by} had. */
    public RankPlan rotated(int by) {
        List<LeafRange> turned = new ArrayList<>(ranges);
        Collections.rotate(turned, -by);
        return new RankPlan(turned, reason.with(ReasonCode.RANGES_ROTATED.of(by)));
    }

    /** The cuts of a range with the fewest roots, by dynamic programming over (parts left, leaf). */
    private record Cuts(List<LeafRange> ranges, int roots) {
        /**
         * @param whole the range to split, with 1 to {@code largest} leaves per member
         * @param sizes the number of members in each part
         * @param largest the maximum number of leaves per member
         */
        static Cuts of(LeafTree tree, LeafRange whole, int[] sizes, int largest) {
            int leaves = whole.size();
            int[][] cost = new int[sizes.length + 1][leaves + 1];
            int[][] end = new int[sizes.length + 1][leaves + 1];
            for (int[] row : cost) {
                Arrays.fill(row, Integer.MAX_VALUE);
            }
            cost[0][leaves] = 0;
            int before = Arrays.stream(sizes).sum();
            int behind = 0;
            for (int left = 1; left <= sizes.length; left++) {
                int members = sizes[sizes.length - left];
                before -= members;
                int rest = behind;
                behind += members;
                // Consider only cuts that leave a feasible number of leaves on both sides.
                int first = Math.max(before, leaves - behind * largest);
                int last = Math.min(before * largest, leaves - behind);
                for (int from = first; from <= last; from++) {
                    int least = Math.max(from + members, leaves - rest * largest);
                    int most = Math.min(from + members * largest, leaves - rest);
                    for (int to = least; to <= most; to++) {
                        int total = cost[left - 1][to] + tree.rootCount(whole.from() + from, whole.from() + to);
                        if (total < cost[left][from]) {
                            cost[left][from] = total;
                            end[left][from] = to;
                        }
                    }
                }
            }
            List<LeafRange> ranges = new ArrayList<>();
            int at = 0;
            for (int left = sizes.length; left >= 1; left--) {
                ranges.add(range(whole, at, end[left][at]));
                at = end[left][at];
            }
            return new Cuts(ranges, cost[sizes.length][0]);
        }

        private static LeafRange range(LeafRange whole, int from, int to) {
            return new LeafRange(whole.from() + from, whole.from() + to);
        }
    }
}
