package org.steelworks.text.bpe;

import java.nio.charset.StandardCharsets;
import java.util.Arrays;

/** Maps tokens to IDs. One thread fills it, and afterwards any thread may read it. */
public final class Vocabulary {
    /** The ID returned for a string that is not a token. */
    public static final int NONE = -1;

    private final TextPool texts = new TextPool();
    private int[] ids = new int[1 << 7];
    /** A linear-probing hash table of token indices plus one, in which 0 marks a free slot. */
    private int[] slots = new int[1 << 8];

    private int largestId = NONE;
    private int longestToken;

    /** Adds a token, or replaces the ID of an existing token. */
    public void put(String text, int id) {
        byte[] utf8 = text.getBytes(StandardCharsets.UTF_8);
        int slot = slot(utf8, 0, utf8.length);
        if (slots[slot] != 0) {
            ids[slots[slot] - 1] = id;
        } else {
            int index = texts.add(utf8);
            if (index == ids.length) {
                ids = Arrays.copyOf(ids, index + (index >> 1));
            }
            ids[index] = id;
            slots[slot] = index + 1;
            if (2 * texts.size() > slots.length) {
                rehash(2 * slots.length);
            }
        }
        largestId = Math.max(largestId, id);
        longestToken = Math.max(longestToken, utf8.length);
    }

    /** Releases unused capacity. */
    public void trim() {
        texts.trim();
        ids = Arrays.copyOf(ids, texts.size());
    }

    /** The number of distinct tokens. */
    public int size() {
        return texts.size();
    }

    /** The largest id that was given, or {@link #NONE}. */
    public int largestId() {
        return largestId;
    }

    /** The UTF-8 length of the longest token. */
    int longestToken() {
        return longestToken;
    }

    /** The id of a token, or {@link #NONE}. */
    public int id(String text) {
        byte[] utf8 = text.getBytes(StandardCharsets.UTF_8);
        return id(utf8, 0, utf8.length);
    }

    int id(byte[] utf8, int from, int to) {
        int index = slots[slot(utf8, from, to)] - 1;
        return index < 0 ? NONE : ids[index];
    }

    /** The token at this index, in insertion order. */
    public String text(int index) {
        return texts.text(index);
    }

    /** The ID of each character below U+10000 that is a token by itself, or {@link #NONE}. */
    int[] characterIds() {
        int[] characterIds = new int[Character.MIN_SUPPLEMENTARY_CODE_POINT];
        Arrays.fill(characterIds, NONE);
        for (int index = 0; index < texts.size(); index++) {
            int start = texts.start(index);
            int length = texts.end(index) - start;
            if (length > 0 && length < 4 && length == Utf8.length(texts.bytes()[start])) {
                characterIds[Utf8.codePoint(texts.bytes(), start)] = ids[index];
            }
        }
        return characterIds;
    }

    /** The ID of the token at this index. */
    public int idOf(int index) {
        return ids[index];
    }

    private int slot(byte[] utf8, int from, int to) {
        int mask = slots.length - 1;
        int slot = hash(utf8, from, to, slots.length);
        while (slots[slot] != 0 && !isAt(slots[slot] - 1, utf8, from, to)) {
            slot = slot + 1 & mask;
        }
        return slot;
    }

    private boolean isAt(int index, byte[] utf8, int from, int to) {
        return Arrays.equals(texts.bytes(), texts.start(index), texts.end(index), utf8, from, to);
    }

    private void rehash(int capacity) {
        slots = new int[capacity];
        for (int index = 0; index < texts.size(); index++) {
            int slot = hash(texts.bytes(), texts.start(index), texts.end(index), capacity);
            while (slots[slot] != 0) {
                slot = slot + 1 & capacity - 1;
            }
            slots[slot] = index + 1;
        }
    }

    /** The final multiplication prevents the many similar tokens from clustering in adjacent slots. */
    private static int hash(byte[] utf8, int from, int to, int capacity) {
        int hash = to - from;
        for (int i = from; i < to; i++) {
            hash = 31 * hash + utf8[i];
        }
        return (hash * 0x9E3779B1) >>> (Integer.numberOfLeadingZeros(capacity) + 1);
    }
}
