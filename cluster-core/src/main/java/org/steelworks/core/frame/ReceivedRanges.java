package org.steelworks.core.frame;

import java.util.Arrays;

/**
 * Tracks the received bytes of an item as sorted, disjoint ranges. Chunk boundaries do not matter, so chunks from
 * different transmissions and transports can be combined.
 */
final class ReceivedRanges {
    /** Large enough to track the largest item at the smallest MTU when every other chunk is lost. */
    static final int MAX_RANGES = 8192;

    private long[] from = new long[4];
    private long[] to = new long[4];
    private int count;
    private long bytes;

    /** Bytes that have arrived. */
    long bytes() {
        return bytes;
    }

    /** Whether every byte of {@code [start, end)} has arrived. */
    boolean contains(long start, long end) {
        int index = floorIndex(start);
        return start == end || (index >= 0 && to[index] >= end);
    }

    /** Adds {@code [start, end)}. Returns false without any change if there are too many ranges. */
    boolean add(long start, long end) {
        if (start >= end) {
            return true;
        }
        int first = floorIndex(start);
        if (first < 0 || to[first] < start) {
            first++;
        }
        int mergeEnd = first;
        long mergedFrom = start;
        long mergedTo = end;
        long replaced = 0;
        while (mergeEnd < count && from[mergeEnd] <= end) {
            mergedFrom = Math.min(mergedFrom, from[mergeEnd]);
            mergedTo = Math.max(mergedTo, to[mergeEnd]);
            replaced += to[mergeEnd] - from[mergeEnd];
            mergeEnd++;
        }
        if (mergeEnd == first && !ensureCapacity()) {
            return false;
        }
        System.arraycopy(from, mergeEnd, from, first + 1, count - mergeEnd);
        System.arraycopy(to, mergeEnd, to, first + 1, count - mergeEnd);
        from[first] = mergedFrom;
        to[first] = mergedTo;
        count += first + 1 - mergeEnd;
        bytes += mergedTo - mergedFrom - replaced;
        return true;
    }

    /** Index of the last range that starts at or before {@code start}, -1 if none does. */
    private int floorIndex(long start) {
        int index = Arrays.binarySearch(from, 0, count, start);
        return index >= 0 ? index : -index - 2;
    }

    private boolean ensureCapacity() {
        if (count == MAX_RANGES) {
            return false;
        }
        if (count == from.length) {
            from = Arrays.copyOf(from, count * 2);
            to = Arrays.copyOf(to, count * 2);
        }
        return true;
    }
}
