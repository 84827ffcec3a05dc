package org.steelworks.text.bpe;

import org.agrona.collections.IntArrayList;

/**
 * Encodes one word with BPE. It starts from the bytes and repeatedly merges the lowest-ranked pair, leftmost on ties.
 * Not thread-safe, because it holds scratch buffers.
 */
final class WordEncoder {
    /** Up to this many bytes, a linear scan per merge is faster than a heap. */
    private static final int SHORT_WORD = 96;

    private final BpeTables tables;
    private final MergeTable merges;
    private final WordCache cache = new WordCache();
    private final LongWord longWord;
    private final int[] ids = new int[SHORT_WORD];
    /** The rank of the pair at positions i and i + 1. */
    private final int[] ranks = new int[SHORT_WORD];

    private byte[] mappedWord = new byte[64];

    WordEncoder(BpeTables tables) {
        this.tables = tables;
        merges = tables.merges();
        longWord = new LongWord(merges);
    }

    /** Appends the token IDs of the non-empty word {@code text[from, to)}. */
    void encode(byte[] text, int from, int to, IntArrayList out) {
        if (to - from == 1) {
            out.addInt(tables.byteIds()[text[from] & 0xFF]);
            return;
        }
        boolean cacheable = to - from <= WordCache.MAX_WORD_BYTES;
        if (cacheable && cache.find(text, from, to, out)) {
            return;
        }
        int before = out.size();
        int wholeWordId = tables.ignoreMerges() ? wholeWordId(text, from, to) : Vocabulary.NONE;
        if (wholeWordId >= 0) {
            out.addInt(wholeWordId);
        } else if (to - from <= SHORT_WORD) {
            merge(text, from, to - from, out);
        } else {
            longWord.encode(text, from, to, tables.byteIds(), out);
        }
        if (cacheable) {
            cache.store(out, before);
        }
    }

    /** The ID of the token that equals the whole word, or {@link Vocabulary#NONE}. */
    private int wholeWordId(byte[] text, int from, int to) {
        if (mappedWord.length < 2 * (to - from)) {
            mappedWord = new byte[4 * (to - from)];
        }
        int end = 0;
        for (int i = from; i < to; i++) {
            end = Utf8.put(ByteAlphabet.character(text[i]), mappedWord, end);
        }
        return tables.vocabulary().id(mappedWord, 0, end);
    }

    private void merge(byte[] text, int from, int length, IntArrayList out) {
        for (int i = 0; i < length; i++) {
            ids[i] = tables.byteIds()[text[from + i] & 0xFF];
        }
        for (int i = 1; i < length; i++) {
            ranks[i - 1] = merges.rank(text[from + i - 1], text[from + i]);
        }
        int count = length;
        for (int at = bestPair(count); at >= 0; at = bestPair(count)) {
            ids[at] = merges.merged(ranks[at]);
            System.arraycopy(ids, at + 2, ids, at + 1, count - at - 2);
            System.arraycopy(ranks, at + 1, ranks, at, count - at - 2);
            count--;
            if (at > 0) {
                ranks[at - 1] = merges.rank(ids[at - 1], ids[at]);
            }
            if (at + 1 < count) {
                ranks[at] = merges.rank(ids[at], ids[at + 1]);
            }
        }
        for (int i = 0; i < count; i++) {
            out.addInt(ids[i]);
        }
    }

    /** The position of the leftmost lowest-ranked pair, or -1 if no pair can be merged. */
    private int bestPair(int count) {
        int at = -1;
        int best = MergeTable.NONE;
        for (int i = 0; i < count - 1; i++) {
            if (ranks[i] < best) {
                best = ranks[i];
                at = i;
            }
        }
        return at;
    }
}
