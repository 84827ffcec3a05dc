package org.steelworks.data.clean.duplicates;

/** Consecutive ranges of document numbers, starting at 0. A range may be empty. */
public final class Ranges {
    private final long[] ends;

    /** @param ends the exclusive end of each range; must not be empty */
    public Ranges(long... ends) {
        this.ends = ends.clone();
    }

    int size() {
        return ends.length;
    }

    /** The first number of a range. For the index after the last range, it is the total. */
    public long start(int range) {
        return range == 0 ? 0 : ends[range - 1];
    }

    /** The range that contains a document. */
    public int indexOf(long document) {
        int low = 0;
        int high = ends.length - 1;
        while (low < high) {
            int middle = (low + high) >>> 1;
            if (ends[middle] > document) {
                high = middle;
            } else {
                low = middle + 1;
            }
        }
        return low;
    }
}
