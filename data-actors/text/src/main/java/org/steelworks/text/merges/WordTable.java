package org.steelworks.text.merges;

import java.util.Arrays;

/** A hash table of word frequencies. Not thread-safe. */
final class WordTable {
    private byte[] bytes = new byte[1 << 8];
    private int[] endOffsets = new int[1 << 4];
    private long[] counts = new long[1 << 4];
    /** Word indices plus one, placed by linear probing. 0 marks a free slot. */
    private int[] slots = new int[1 << 5];

    private int size;

    /** Adds to the count of a word, and returns whether the word is new. */
    boolean add(byte[] text, int from, int to, long count) {
        int mask = slots.length - 1;
        int slot = hash(text, from, to) & mask;
        while (slots[slot] != 0) {
            int index = slots[slot] - 1;
            if (Arrays.equals(bytes, start(index), endOffsets[index], text, from, to)) {
                counts[index] += count;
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
        if (size == endOffsets.length) {
            endOffsets = Arrays.copyOf(endOffsets, 2 * size);
            counts = Arrays.copyOf(counts, 2 * size);
        }
        System.arraycopy(text, from, bytes, start, to - from);
        endOffsets[size] = start + to - from;
        counts[size] = count;
        size++;
    }

    private void rehash() {
        slots = new int[2 * slots.length];
        int mask = slots.length - 1;
        for (int index = 0; index < size; index++) {
            int slot = hash(bytes, start(index), endOffsets[index]) & mask;
            while (slots[slot] != 0) {
                slot = slot + 1 & mask;
            }
            slots[slot] = index + 1;
        }
    }

    /** Adds all words of another table. */
    void addAll(WordTable other) {
        for (int index = 0; index < other.size; index++) {
            add(other.bytes, other.start(index), other.endOffsets[index], other.counts[index]);
        }
    }

    int size() {
        return size;
    }

    long count(int index) {
        return counts[index];
    }

    byte[] bytes() {
        return bytes;
    }

    int start(int index) {
        return index == 0 ? 0 : endOffsets[index - 1];
    }

    int end(int index) {
        return endOffsets[index];
    }
}
