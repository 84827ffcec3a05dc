package org.steelworks.text.piece;

import java.util.Arrays;

/**
 * The normalization table in a SentencePiece model's {@code precompiled_charsmap}. It consists of the size of a
 * double-array trie (32 bits, little-endian), the trie, and NUL-terminated replacement strings. The trie maps a byte
 * sequence to the offset of its replacement.
 *
 * <p>Trie units use the 32-bit Darts-clone format. Bits 0 to 7 are the label, bit 8 marks that a value follows, bit 9
 * scales the offset by 256, and bits 10 to 30 are the offset. A unit with bit 31 set is a value.
 */
final class ReplacementTable {
    private static final int VALUE_BIT = 1 << 31;

    private final int[] units;
    private final byte[] replacements;

    /** @param charsMap the serialized table, or empty for no replacements */
    ReplacementTable(byte[] charsMap) {
        if (charsMap.length == 0) {
            units = new int[0];
            replacements = new byte[0];
            return;
        }
        int trieBytes = charsMap.length < 4 ? -1 : littleEndian(charsMap, 0);
        if (trieBytes < 0 || trieBytes > charsMap.length - 4 || trieBytes % 4 != 0) {
            throw new InvalidPieceModel("the SentencePiece model's replacement table is damaged: its trie is said to"
                    + " have " + trieBytes + " of " + charsMap.length + " bytes");
        }
        units = new int[trieBytes / 4];
        for (int i = 0; i < units.length; i++) {
            units[i] = littleEndian(charsMap, 4 + 4 * i);
        }
        replacements = Arrays.copyOfRange(charsMap, 4 + trieBytes, charsMap.length);
    }

    private static int littleEndian(byte[] bytes, int at) {
        return (bytes[at] & 0xFF)
                | (bytes[at + 1] & 0xFF) << 8
                | (bytes[at + 2] & 0xFF) << 16
                | (bytes[at + 3] & 0xFF) << 24;
    }

    /**
     * Finds the longest sequence at {@code from} that has a replacement.
     *
     * @return its length in the high 32 bits and the replacement's offset in the low 32, or 0 if there is none
     */
    long longestMatch(byte[] text, int from, int to) {
        long found = 0;
        int node = units.length == 0 ? -1 : offset(units[0]);
        for (int at = from; at < to; at++) {
            int label = text[at] & 0xFF;
            node ^= label;
            if (node < 0 || node >= units.length || (units[node] & (VALUE_BIT | 0xFF)) != label) {
                return found;
            }
            int unit = units[node];
            node ^= offset(unit);
            if ((unit >>> 8 & 1) != 0 && node >= 0 && node < units.length) {
                found = (long) (at + 1 - from) << 32 | (units[node] & ~VALUE_BIT);
            }
        }
        return found;
    }

    private static int offset(int unit) {
        return unit >>> 10 << ((unit & 1 << 9) >>> 6);
    }

    /** The concatenated replacement strings. */
    byte[] replacements() {
        return replacements;
    }

    /** The end offset of the replacement that starts at {@code start}. */
    int end(int start) {
        int end = start;
        while (end < replacements.length && replacements[end] != 0) {
            end++;
        }
        return end;
    }
}
