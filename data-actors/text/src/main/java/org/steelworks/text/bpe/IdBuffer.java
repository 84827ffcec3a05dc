package org.steelworks.text.bpe;

import java.util.Arrays;

/** A growing list of token IDs that a caller reuses across texts. Not thread-safe. */
public final class IdBuffer {
    private static final int MAX_CAPACITY = Integer.MAX_VALUE - 8;

    private int[] ids = new int[256];
    private int size;

    /** The backing array, whose first {@link #size} elements are the IDs. Appending may replace it. */
    public int[] array() {
        return ids;
    }

    /** The number of IDs. */
    public int size() {
        return size;
    }

    /** Appends an ID. */
    public void add(int id) {
        reserve(1)[size++] = id;
    }

    /** Appends IDs. */
    public void addAll(int[] more) {
        addAll(more, 0, more.length);
    }

    void addAll(int[] more, int from, int count) {
        System.arraycopy(more, from, reserve(count), size, count);
        size += count;
    }

    /** Removes all IDs and keeps the capacity. */
    public void clear() {
        size = 0;
    }

    /** Returns a copy of the IDs. */
    public int[] toArray() {
        return Arrays.copyOf(ids, size);
    }

    /** Makes room for {@code count} more IDs, and returns the backing array. */
    int[] reserve(int count) {
        if (ids.length - size < count) {
            grow(count);
        }
        return ids;
    }

    private void grow(int count) {
        int grown = (int) Math.min(MAX_CAPACITY, (long) ids.length + (ids.length >> 1));
        ids = Arrays.copyOf(ids, Math.max(Math.addExact(size, count), grown));
    }

    /** Sets the number of IDs, after they were written into the backing array. */
    void setSize(int size) {
        this.size = size;
    }
}
