package org.steelworks.core.generation;

import java.util.Arrays;
import java.util.List;
import org.steelworks.core.leaf.LeafRange;

/**
 * For a machine whose leaves start at a given leaf, and for every end: the split among its members that keeps the fewest
 * gradient sums on the host. A member's range ends at the first or last multiple of a power of two within its reach.
 */
final class HostSumTable {
    /** The number of sums for an end that no such split reaches. It is more than any split needs. */
    static final int UNREACHABLE = 1 << 20;

    private final RankCosts costs;
    private final int[] members;
    private final int first;
    /** The fewest sums, by the number of members and the number of leaves that they have together. */
    private final int[][] sums;
    /** The first leaf of the last of those members. */
    private final int[][] starts;

    /** @param maxLeaves the most leaves of each member of the generation */
    HostSumTable(RankCosts costs, int[] members, int[] maxLeaves, int first) {
        this.costs = costs;
        this.members = members;
        this.first = first;
        sums = new int[members.length + 1][];
        starts = new int[members.length + 1][];
        sums[0] = new int[] {0};
        int leaves = costs.tree().leaves();
        for (int i = 0; i < members.length; i++) {
            int max = maxLeaves[members[i]];
            sums[i + 1] = new int[Math.min(sums[i].length + max, leaves - first + 1)];
            starts[i + 1] = new int[sums[i + 1].length];
            Arrays.fill(sums[i + 1], UNREACHABLE);
            for (int from = first; from < first + sums[i].length; from++) {
                if (sums[i][from - first] < UNREACHABLE) {
                    int last = Math.min(leaves, from + max);
                    for (int to = last; to > from; to -= Integer.lowestOneBit(to)) {
                        consider(i, from, to);
                    }
                    for (int to = from + 1; to < last; to += Integer.lowestOneBit(to)) {
                        consider(i, from, to);
                    }
                }
            }
        }
    }

    private void consider(int index, int from, int to) {
        int total = sums[index][from - first] + costs.hostSums(members[index], from, to);
        if (total < sums[index + 1][to - first]) {
            sums[index + 1][to - first] = total;
            starts[index + 1][to - first] = from;
        }
    }

    int sums(int end) {
        return sums[members.length][end - first];
    }

    /** Returns the members' ranges for a reachable end. */
    List<LeafRange> ranges(int end) {
        LeafRange[] ranges = new LeafRange[members.length];
        int to = end;
        for (int i = members.length; i > 0; i--) {
            ranges[i - 1] = new LeafRange(starts[i][to - first], to);
            to = ranges[i - 1].from();
        }
        return List.of(ranges);
    }
}
