package org.steelworks.text.ngram;

import org.steelworks.text.bytes.LargeBytes;

/**
 * N-grams in the layout of KenLM's trie models, which are keyed from the last word to the first.
 *
 * <p>The vocabulary comes first: a 64-bit word count and the sorted word hashes. A word's index is its position plus
 * one. Next are the quantization tables and the unigram array (probability, back-off weight and 64-bit child pointer).
 * Each higher order is then a bit-packed array of word index, weights and child pointer.
 */
final class TrieTables implements NGramTables {
    private static final int UNIGRAM_BYTES = 16;

    private final LargeBytes bytes;
    private final long vocabularyOffset;
    private final long wordCount;
    private final TrieWeights weights;
    private final long unigramsOffset;
    /** Indexed by n-gram length minus two. */
    private final Level[] levels;

    private final long end;

    /** The n-grams of one length. */
    private record Level(long base, int wordBits, int stride, TriePointers pointers, long count) {}

    TrieTables(LargeBytes file, BinaryHeader header) throws InvalidLanguageModel {
        bytes = file;
        long[] counts = header.counts();
        vocabularyOffset = header.end() + Long.BYTES;
        long quantizationOffset = vocabularyOffset + Long.BYTES * counts[0];
        weights = new TrieWeights(file, quantizationOffset, header);
        unigramsOffset = quantizationOffset + weights.tableBytes();
        long offset = unigramsOffset + (counts[0] + 2) * UNIGRAM_BYTES;
        int maxHighBits =
                header.kind().hasArrayPointers() && counts.length > 2 ? TriePointers.maxHighBits(file, offset) : 0;
        levels = new Level[counts.length - 1];
        for (int i = 0; i < levels.length; i++) {
            boolean longest = i + 1 == levels.length;
            TriePointers pointers = longest
                    ? TriePointers.inline(file, 0)
                    : header.kind().hasArrayPointers()
                            ? TriePointers.array(file, offset, counts[i + 1] + 1, counts[i + 2], maxHighBits)
                            : TriePointers.inline(file, counts[i + 2]);
            int wordBits = PackedBits.width(counts[0]);
            int stride = wordBits + weights.bits(longest) + pointers.lowBits();
            levels[i] = new Level(offset + pointers.size(), wordBits, stride, pointers, counts[i + 1]);
            // Add one entry whose pointer ends the last range, and padding for 8-byte reads.
            offset = levels[i].base + ((counts[i + 1] + 1) * stride + 7) / 8 + Long.BYTES;
        }
        end = offset;
        if (end > file.size()) {
            throw new InvalidLanguageModel(
                    "it is cut off: it has " + file.size() + " bytes of at least " + end + "; copy or build it again");
        }
        wordCount = file.getLong(header.end());
        if (wordCount < 0 || wordCount > counts[0]) {
            throw new InvalidLanguageModel("it is damaged: " + wordCount + " of " + counts[0] + " words have a hash");
        }
    }

    /** The offset after the tables. */
    long end() {
        return end;
    }

    @Override
    public int order() {
        return levels.length + 1;
    }

    @Override
    public int word(long hash) {
        long low = 0;
        long high = wordCount;
        while (low < high) {
            long middle = (low + high) >>> 1;
            int order = Long.compareUnsigned(bytes.getLong(vocabularyOffset + Long.BYTES * middle), hash);
            if (order == 0) {
                return (int) middle + 1;
            }
            if (order < 0) {
                low = middle + 1;
            } else {
                high = middle;
            }
        }
        return 0;
    }

    @Override
    public void unigram(int word, Match match) {
        long offset = unigramsOffset + (long) word * UNIGRAM_BYTES;
        match.logProb = bytes.getFloat(offset);
        match.backoff = bytes.getFloat(offset + 4);
        match.node = bytes.getLong(offset + 8);
        match.nodeEnd = bytes.getLong(offset + UNIGRAM_BYTES + 8);
        match.extendsLeft = match.node != match.nodeEnd;
    }

    @Override
    public boolean extendMiddleOrder(int length, int word, Match match) {
        Level level = levels[length - 2];
        long index = find(level, word, match);
        if (index < 0) {
            return false;
        }
        long bit = index * level.stride + level.wordBits;
        weights.readMiddle(length, level.base, bit, match);
        level.pointers.read(level.base, index, bit + weights.bits(false), level.stride, match);
        return true;
    }

    @Override
    public boolean extendHighestOrder(int word, Match match) {
        Level level = levels[levels.length - 1];
        long index = find(level, word, match);
        if (index < 0) {
            return false;
        }
        weights.readLongest(level.base, index * level.stride + level.wordBits, match);
        return true;
    }

    /** The index of the n-gram in the current child range that starts with this word, or -1. */
    private long find(Level level, int word, Match match) {
        long low = match.node;
        // A corrupt file must not cause a read outside the level.
        long high = Math.min(match.nodeEnd, level.count);
        while (low < high) {
            long middle = (low + high) >>> 1;
            long storedWord = PackedBits.read(bytes, level.base, middle * level.stride, level.wordBits);
            if (storedWord == word) {
                return middle;
            }
            if (storedWord < word) {
                low = middle + 1;
            } else {
                high = middle;
            }
        }
        return -1;
    }
}
