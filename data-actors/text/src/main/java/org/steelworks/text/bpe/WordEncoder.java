package org.steelworks.text.bpe;

import org.agrona.collections.IntArrayList;

/**
 * Encodes one word with BPE. It starts from the bytes and repeatedly merges the lowest-ranked pair, leftmost on ties.
 * Not thread-safe, because it holds scratch buffers.
 */
final class WordEncoder {
    /** Up to this many bytes, a linear scan per merge is faster than a heap. */
    private static final int MAX_SHORT_WORD_BYTES = 96;

    private final BpeTables tables;
    private final MergeTable merges;
    private final WordCache cache = new WordCache();
    private final HeapBpeMerger longWord;
    private final int[] ids = new int[MAX_SHORT_WORD_BYTES];
    /** The rank of the pair at positions i and i + 1. */
    private final int[] ranks = new int[MAX_SHORT_WORD_BYTES];

    private byte[] mappedWord = new byte[64];

    WordEncoder(BpeTables tables) {
        this.tables = tables;
        merges = tables.merges();
        longWord = new HeapBpeMerger(merges);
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
        int firstIdIndex = out.size();
        int wholeWordId = tables.ignoreMerges() ? wholeWordId(text, from, to) : Vocabulary.NONE;
        if (wholeWordId >= 0) {
            out.addInt(wholeWordId);
        } else if (to - from <= MAX_SHORT_WORD_BYTES) {
            merge(text, from, to - from, out);
        } else {
            longWord.encode(text, from, to, tables.byteIds(), out);
        }
        if (cacheable) {
            cache.store(out, firstIdIndex);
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
        for (int position = bestPair(count); position >= 0; position = bestPair(count)) {
            ids[position] = merges.mergedTokenId(ranks[position]);
            System.arraycopy(ids, position + 2, ids, position + 1, count - position - 2);
            System.arraycopy(ranks, position + 1, ranks, position, count - position - 2);
            count--;
            if (position > 0) {
                ranks[position - 1] = merges.rank(ids[position - 1], ids[position]);
            }
            if (position + 1 < count) {
                ranks[position] = merges.rank(ids[position], ids[position + 1]);
            }
        }
        for (int i = 0; i < count; i++) {
            out.addInt(ids[i]);
        }
    }

    /** The position of the leftmost lowest-ranked pair, or -1 if no pair can be merged. */
    private int bestPair(int count) {
        int position = -1;
        int best = MergeTable.NONE;
        for (int i = 0; i < count - 1; i++) {
            if (ranks[i] < best) {
                best = ranks[i];
                position = i;
            }
        }
        return position;
    }
}
