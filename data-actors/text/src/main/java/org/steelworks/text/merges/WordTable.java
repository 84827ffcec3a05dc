package org.steelworks.text.merges;

import java.util.Arrays;

/** A hash table of word frequencies. Not thread-safe. */
final class WordTable {
    private byte[] bytes = new byte[1 << 8];
    private int[] ends = new int[1 << 4];
    private long[] counts = new long[1 << 4];
    /** Word indices plus one, placed by linear probing. 0 marks a free slot. */
    private int[] slots = new int[1 << 5];

    private int size;

    /** Adds to the count of a word, and returns whether the word is new. */
    boolean add(byte[] text, int from, int to, long count) {
        int mask = slots.length - 1;
        int slot = hash(text, from, to) & mask;
        while (slots[slot] != 0) {
            int number = slots[slot] - 1;
            if (Arrays.equals(bytes, start(number), ends[number], text, from, to)) {
                counts[number] += count;
                return false;
            }
            slot = slot + 1 & mask;
        }
        append(text, from, to, count);
        slots[slot] = size;
        if (2 * size > slots.length) {
            rehash();
        }
        return true;
    }

    /** The high bits select a table, and the low bits select a slot in it. */
    static int hash(byte[] text, int from, int to) {
        int hash = to - from;
        for (int i = from; i < to; i++) {
            hash = 31 * hash + text[i];
        }
        hash *= 0x9E3779B1;
        return hash ^ hash >>> 15;
    }

    private void append(byte[] text, int from, int to, long count) {
        int start = start(size);
        if (bytes.length - start < to - from) {
            bytes = Arrays.copyOf(bytes, Math.max(Math.addExact(start, to - from), start + (start >> 1)));
        }
        if (size == ends.length) {
            ends = Arrays.copyOf(ends, 2 * size);
            counts = Arrays.copyOf(counts, 2 * size);
        }
        System.arraycopy(text, from, bytes, start, to - from);
        ends[size] = start + to - from;
        counts[size] = count;
        size++;
    }

    private void rehash() {
        slots = new int[2 * slots.length];
        int mask = slots.length - 1;
        for (int number = 0; number < size; number++) {
            int slot = hash(bytes, start(number), ends[number]) & mask;
            while (slots[slot] != 0) {
                slot = slot + 1 & mask;
            }
            slots[slot] = number + 1;
        }
    }

    /** Adds all words of another table. */
    void addAll(WordTable other) {
        for (int number = 0; number < other.size; number++) {
            add(other.bytes, other.start(number), other.ends[number], other.counts[number]);
        }
    }

    int size() {
        return size;
    }

    long count(int number) {
        return counts[number];
    }

    byte[] bytes() {
        return bytes;
    }

    int start(int number) {
        return number == 0 ? 0 : ends[number - 1];
    }

    int end(int number) {
        return ends[number];
    }
}
