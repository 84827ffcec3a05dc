package org.steelworks.text;

import java.util.Arrays;

/**
 * Interns strings to dense IDs, starting at 0 in order of first appearance. All strings are copied into one array, so
 * no object is allocated per string. Not thread-safe.
 */
public final class StringInterner {
    /** Odd, about 2^64 divided by the golden ratio. */
    private static final long MULTIPLIER = 0x9E3779B97F4A7C15L;

    private static final int MIN_SLOTS = 16;

    private char[] pool;
    private int[] ends = new int[MIN_SLOTS / 2];
    private long[] hashes = new long[MIN_SLOTS / 2];
    /** A linear-probing hash table of IDs plus one, in which 0 marks a free slot. It is at most half full. */
    private int[] slots = new int[MIN_SLOTS];

    private int size;

    /** @param characters the estimated total length of all distinct strings */
    public StringInterner(int characters) {
        pool = new char[characters];
    }

    /** The number of distinct strings. */
    public int size() {
        return size;
    }

    /** Returns the ID of {@code characters[from, to)}. A new string gets the next unused ID. */
    public int intern(char[] characters, int from, int to) {
        long hash = (long) to - from;
        for (int i = from; i < to; i++) {
            hash = (hash ^ characters[i]) * MULTIPLIER;
            hash ^= hash >>> 32;
        }
        int mask = slots.length - 1;
        int slot = (int) hash & mask;
        while (slots[slot] != 0) {
            int id = slots[slot] - 1;
            if (hashes[id] == hash && matches(id, characters, from, to)) {
                return id;
            }
            slot = slot + 1 & mask;
        }
        add(characters, from, to, hash, slot);
        return size - 1;
    }

    private boolean matches(int id, char[] characters, int from, int to) {
        return Arrays.equals(pool, start(id), ends[id], characters, from, to);
    }

    private int start(int id) {
        return id == 0 ? 0 : ends[id - 1];
    }

    private void add(char[] characters, int from, int to, long hash, int slot) {
        if (size == ends.length) {
            ends = Arrays.copyOf(ends, 2 * size);
            hashes = Arrays.copyOf(hashes, 2 * size);
        }
        int start = start(size);
        int end = start + to - from;
        if (end > pool.length) {
            pool = Arrays.copyOf(pool, Math.max(end, pool.length + (pool.length >> 1)));
        }
        System.arraycopy(characters, from, pool, start, to - from);
        ends[size] = end;
        hashes[size] = hash;
        slots[slot] = ++size;
        if (2 * size > slots.length) {
            rehash();
        }
    }

    /** Doubles the hash table. */
    private void rehash() {
        slots = new int[2 * slots.length];
        int mask = slots.length - 1;
        for (int id = 0; id < size; id++) {
            int slot = (int) hashes[id] & mask;
            while (slots[slot] != 0) {
                slot = slot + 1 & mask;
            }
            slots[slot] = id + 1;
        }
    }
}
