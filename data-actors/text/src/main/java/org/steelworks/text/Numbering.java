package org.steelworks.text;

import java.util.Arrays;

/**
 * Interns strings to dense IDs, starting at 0 in order of first appearance. All strings are copied into one array, so
 * no object is allocated per string. Not thread-safe.
 */
public final class Numbering {
    /** Odd, about 2^64 divided by the golden ratio. */
    private static final long MULTIPLIER = 0x9E3779B97F4A7C15L;

    private static final int LEAST_SLOTS = 16;

    private char[] kept;
    private int[] ends = new int[LEAST_SLOTS / 2];
    private long[] hashes = new long[LEAST_SLOTS / 2];
    /** A linear-probing hash table of IDs plus one, in which 0 marks a free slot. It is at most half full. */
    private int[] slots = new int[LEAST_SLOTS];

    private int size;

    /** @param characters the estimated total length of all distinct strings */
    public Numbering(int characters) {
        kept = new char[characters];
    }

    /** The number of distinct strings. */
    public int size() {
        return size;
    }

    /** Returns the ID of {@code characters[from, to)}. A new string gets the next unused ID. */
    public int of(char[] characters, int from, int to) {
        long hash = (long) to - from;
        for (int i = from; i < to; i++) {
            hash = (hash ^ characters[i]) * MULTIPLIER;
            hash ^= hash >>> 32;
        }
        int mask = slots.length - 1;
        int slot = (int) hash & mask;
        while (slots[slot] != 0) {
            int number = slots[slot] - 1;
            if (hashes[number] == hash && isKept(number, characters, from, to)) {
                return number;
            }
            slot = slot + 1 & mask;
        }
        add(characters, from, to, hash, slot);
        return size - 1;
    }

    private boolean isKept(int number, char[] characters, int from, int to) {
        return Arrays.equals(kept, start(number), ends[number], characters, from, to);
    }

    private int start(int number) {
        return number == 0 ? 0 : ends[number - 1];
    }

    private void add(char[] characters, int from, int to, long hash, int slot) {
        if (size == ends.length) {
            ends = Arrays.copyOf(ends, 2 * size);
            hashes = Arrays.copyOf(hashes, 2 * size);
        }
        int start = start(size);
        int end = start + to - from;
        if (end > kept.length) {
            kept = Arrays.copyOf(kept, Math.max(end, kept.length + (kept.length >> 1)));
        }
        System.arraycopy(characters, from, kept, start, to - from);
        ends[size] = end;
        hashes[size] = hash;
        slots[slot] = ++size;
        if (2 * size > slots.length) {
            spread();
        }
    }

    /** Doubles the hash table. */
    private void spread() {
        slots = new int[2 * slots.length];
        int mask = slots.length - 1;
        for (int number = 0; number < size; number++) {
            int slot = (int) hashes[number] & mask;
            while (slots[slot] != 0) {
                slot = slot + 1 & mask;
            }
            slots[slot] = number + 1;
        }
    }
}
