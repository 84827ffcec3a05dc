package org.steelworks.data.clean.contamination;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.SortedSet;
import java.util.TreeSet;

/**
 * Finds which of many phrases a text contains, in one pass (Rabin and Karp 1987). At each position, the hash of the
 * last few characters tells whether a phrase may end there, and which lengths such phrases have. Each length then takes
 * one more lookup, so phrases from one template cost no more than one. Every match is verified. Immutable.
 */
final class PhraseIndex {
    /** The length of the shortest phrase. */
    static final int SHORT_ENDING = QuestionRule.MIN_WEIGHT / QuestionRule.IDEOGRAPH_WEIGHT;

    /** Ten Latin letters end too many phrases, so those that are long enough are found by a longer ending. */
    private static final int LONG_ENDING = QuestionRule.MIN_WEIGHT;

    /** Odd, about 2^32 divided by the golden ratio. */
    private static final int BASE = 0x9E3779B1;

    /** 256 KiB, which stay in a CPU's cache and rule out 98 % of the positions for 40,000 phrases. */
    private static final int FILTER_BITS = 21;

    private final List<String> phrases;
    private final Map<Integer, List<Integer>> phrasesByHash = new HashMap<>();
    private final Endings shortEndings = new Endings(SHORT_ENDING);
    private final Endings longEndings = new Endings(LONG_ENDING);

    /** The endings of one length, each with the lengths of the phrases that have it. */
    private static final class Endings {
        final int length;
        final long[] filter = new long[1 << (FILTER_BITS - 6)];

        /** Pairs of a length and its power of the base. */
        final Map<Integer, int[]> lengths = new HashMap<>();

        Endings(int length) {
            this.length = length;
        }

        void add(String phrase) {
            int hash = hash(phrase, phrase.length() - length);
            int bit = hash >>> (Integer.SIZE - FILTER_BITS);
            filter[bit >> 6] |= 1L << bit;
            int[] known = lengths.getOrDefault(hash, new int[0]);
            for (int i = 0; i < known.length; i += 2) {
                if (known[i] == phrase.length()) {
                    return;
                }
            }
            int[] extended = Arrays.copyOf(known, known.length + 2);
            extended[known.length] = phrase.length();
            extended[known.length + 1] = power(phrase.length());
            lengths.put(hash, extended);
        }
    }

    /** @param phrases distinct texts of at least {@link #SHORT_ENDING} characters */
    PhraseIndex(List<String> phrases) {
        this.phrases = List.copyOf(phrases);
        for (int i = 0; i < phrases.size(); i++) {
            String phrase = phrases.get(i);
            phrasesByHash
                    .computeIfAbsent(hash(phrase, 0), key -> new ArrayList<>(1))
                    .add(i);
            (phrase.length() < LONG_ENDING ? shortEndings : longEndings).add(phrase);
        }
    }

    String phrase(int index) {
        return phrases.get(index);
    }

    /** Returns the indices of the phrases that the text contains. */
    SortedSet<Integer> find(char[] text) {
        int[] prefixHashes = new int[text.length + 1];
        int hash = 0;
        for (int i = 0; i < text.length; i++) {
            hash = (hash + text[i]) * BASE;
            prefixHashes[i + 1] = hash;
        }
        SortedSet<Integer> found = new TreeSet<>();
        scan(text, prefixHashes, shortEndings, found);
        scan(text, prefixHashes, longEndings, found);
        return found;
    }

    private void scan(char[] text, int[] prefixHashes, Endings endings, SortedSet<Integer> found) {
        if (endings.lengths.isEmpty()) {
            return;
        }
        long[] filter = endings.filter;
        int length = endings.length;
        int power = power(length);
        for (int end = length; end < prefixHashes.length; end++) {
            int hash = prefixHashes[end] - prefixHashes[end - length] * power;
            int bit = hash >>> (Integer.SIZE - FILTER_BITS);
            if ((filter[bit >> 6] >>> bit & 1) != 0) {
                int[] lengths = endings.lengths.get(hash);
                for (int i = 0; lengths != null && i < lengths.length; i += 2) {
                    int start = end - lengths[i];
                    if (start >= 0) {
                        verify(text, start, end, prefixHashes[end] - prefixHashes[start] * lengths[i + 1], found);
                    }
                }
            }
        }
    }

    private void verify(char[] text, int start, int end, int hash, SortedSet<Integer> found) {
        for (Integer candidate : phrasesByHash.getOrDefault(hash, List.of())) {
            if (!found.contains(candidate) && phrases.get(candidate).equals(new String(text, start, end - start))) {
                found.add(candidate);
            }
        }
    }

    private static int hash(String phrase, int from) {
        char[] chars = phrase.toCharArray();
        int hash = 0;
        for (int i = from; i < chars.length; i++) {
            hash = (hash + chars[i]) * BASE;
        }
        return hash;
    }

    private static int power(int exponent) {
        int power = 1;
        int square = BASE;
        for (int rest = exponent; rest > 0; rest >>= 1) {
            power *= (rest & 1) == 0 ? 1 : square;
            square *= square;
        }
        return power;
    }
}
