package org.steelworks.core.generation;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.BitSet;
import java.util.List;
import org.steelworks.core.leaf.LeafRange;

/** Splits a leaf range into consecutive parts with the lowest total cost, by dynamic programming over the boundaries. */
final class LeafPartition {
    /** The cost of giving the leaves {@code [from, to)} to a part. It must be finite. */
    interface Cost {
        double of(int part, int from, int to);
    }

    private LeafPartition() {}

    /**
     * @param min the fewest leaves of each part, together at most the range
     * @param max the most leaves of each part, together at least the range
     * @param breadth the number of multiples of each power of two that a boundary may take on either side of its
     *     proportional position. The search is exhaustive if this is the size of the range
     */
    static List<LeafRange> of(LeafRange range, int[] min, int[] max, int breadth, Cost cost) {
        int[][] boundaries = boundaries(range, min, max, breadth);
        int[][] next = new int[min.length][];
        double[] costAfter = {0};
        for (int part = min.length - 1; part >= 0; part--) {
            int[] starts = boundaries[part];
            int[] ends = boundaries[part + 1];
            double[] best = new double[starts.length];
            Arrays.fill(best, Double.POSITIVE_INFINITY);
            next[part] = new int[starts.length];
            for (int start = 0; start < starts.length; start++) {
                int from = starts[start];
                int found = Arrays.binarySearch(ends, from + min[part]);
                for (int end = found < 0 ? -found - 1 : found;
                        end < ends.length && ends[end] - from <= max[part];
                        end++) {
                    if (costAfter[end] < best[start]) {
                        double total = costAfter[end] + cost.of(part, from, ends[end]);
                        if (total < best[start]) {
                            best[start] = total;
                            next[part][start] = end;
                        }
                    }
                }
            }
            costAfter = best;
        }
        List<LeafRange> ranges = new ArrayList<>();
        int start = 0;
        for (int part = 0; part < min.length; part++) {
            int end = next[part][start];
            ranges.add(new LeafRange(boundaries[part][start], boundaries[part + 1][end]));
            start = end;
        }
        return ranges;
    }

    /** Lists each boundary's candidates. The proportional positions are among them, and form a valid partition. */
    private static int[][] boundaries(LeafRange range, int[] min, int[] max, int breadth) {
        int minTotal = Arrays.stream(min).sum();
        int maxTotal = Arrays.stream(max).sum();
        int[][] boundaries = new int[min.length + 1][];
        boundaries[0] = new int[] {range.from()};
        int minBefore = 0;
        int maxBefore = 0;
        for (int part = 0; part < min.length; part++) {
            minBefore += min[part];
            maxBefore += max[part];
            int first = Math.max(range.from() + minBefore, range.to() - (maxTotal - maxBefore));
            int last = Math.min(range.from() + maxBefore, range.to() - (minTotal - minBefore));
            long extra = (long) (range.size() - minTotal) * (maxBefore - minBefore) / Math.max(1, maxTotal - minTotal);
            long proportional = extra + range.from() + minBefore;
            BitSet candidates = new BitSet();
            candidates.set(first);
            candidates.set(last);
            for (long size = 1; size <= last; size *= 2) {
                long lowest = Math.max((first + size - 1) / size, proportional / size - breadth + 1);
                long highest = Math.min(last / size, proportional / size + breadth);
                for (long multiple = lowest; multiple <= highest; multiple++) {
                    candidates.set((int) (multiple * size));
                }
            }
            boundaries[part + 1] = candidates.stream().toArray();
        }
        return boundaries;
    }
}
