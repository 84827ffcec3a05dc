package org.steelworks.text.ngram;

import org.steelworks.text.bytes.LargeBytes;

/**
 * N-gram hash tables in the layout of KenLM's probing models. First comes the vocabulary: a 32-bit version, a 32-bit
 * word count and a table from word hash to index. The unigram array and one hash table per higher order follow.
 *
 * <p>An n-gram's key is hashed from its last word to its first. Its value is a float32 log probability and, below the
 * highest order, a back-off weight. Rest-cost models add a third float, which scoring ignores. The probability's sign
 * bit is a flag, which is cleared if the n-gram is the suffix of a longer one.
 */
final class ProbingTables implements NGramTables {
    private static final long CONTEXT_FACTOR = 8978948897894561157L;
    private static final long WORD_FACTOR = 0xF8574E1221634907L;
    private static final int SIGN = 1 << 31;
    private static final int VOCABULARY_HEADER_BYTES = 8;
    private static final int VOCABULARY_STRIDE = 12;
    private static final int HIGHEST_ORDER_STRIDE = 12;

    final LargeBytes bytes;
    final long start;
    final HashTable vocabulary;
    /** The n-gram tables, indexed by length minus two. */
    final HashTable[] tables;

    private final long unigrams;
    private final int weightBytes;
    private final long end;
    private final long wordCount;

    private ProbingTables(LargeBytes bytes, Layout layout) {
        this.bytes = bytes;
        this.start = layout.start;
        this.weightBytes = layout.weightBytes;
        this.wordCount = layout.counts[0];
        vocabulary = new HashTable(
                bytes,
                start + VOCABULARY_HEADER_BYTES,
                HashTable.buckets(wordCount, layout.multiplier),
                VOCABULARY_STRIDE);
        unigrams = layout.unigrams();
        tables = new HashTable[layout.counts.length - 1];
        long offset = unigrams + (wordCount + 1) * weightBytes;
        for (int i = 0; i < tables.length; i++) {
            long buckets = HashTable.buckets(layout.counts[i + 1], layout.multiplier);
            int stride = i + 1 == tables.length ? HIGHEST_ORDER_STRIDE : Long.BYTES + weightBytes;
            tables[i] = new HashTable(bytes, offset, buckets, stride);
            offset += buckets * stride;
        }
        end = offset;
    }

    /** The parameters that determine the offsets and sizes of the tables. */
    private record Layout(long start, long[] counts, float multiplier, int weightBytes) {
        long unigrams() {
            return start + VOCABULARY_HEADER_BYTES + HashTable.buckets(counts[0], multiplier) * VOCABULARY_STRIDE;
        }
    }

    /** The tables of a mapped file. */
    static ProbingTables mapped(LargeBytes file, BinaryHeader header) throws InvalidLanguageModel {
        int weightBytes = header.kind() == BinaryHeader.Kind.REST_PROBING ? 12 : 8;
        ProbingTables tables =
                new ProbingTables(file, new Layout(header.end(), header.counts(), header.multiplier(), weightBytes));
        if (tables.end > file.size()) {
            throw new InvalidLanguageModel("it is cut off: it has " + file.size() + " bytes of at least " + tables.end
                    + "; copy or build it again");
        }
        if (file.getInt(tables.start) != 0) {
            throw new InvalidLanguageModel("its vocabulary is of version " + file.getInt(tables.start)
                    + ", known is 0; run a recent build_binary on the ARPA file");
        }
        return tables;
    }

    /** The number of bytes that {@link #empty} needs. */
    static long size(long[] counts, float multiplier) {
        long size = new Layout(0, counts, multiplier, 8).unigrams() + (counts[0] + 1) * 8;
        for (int i = 1; i < counts.length; i++) {
            int stride = i + 1 == counts.length ? HIGHEST_ORDER_STRIDE : 16;
            size = Math.addExact(size, Math.multiplyExact(HashTable.buckets(counts[i], multiplier), stride));
        }
        return size;
    }

    /** Creates empty tables in memory. */
    static ProbingTables empty(LargeBytes memory, long[] counts, float multiplier) {
        return new ProbingTables(memory, new Layout(0, counts, multiplier, 8));
    }

    /** The offset after the tables. */
    long end() {
        return end;
    }

    /** The key of an n-gram with one more word in front. */
    static long key(long suffixKey, int word) {
        return suffixKey * CONTEXT_FACTOR ^ (word + 1L) * WORD_FACTOR;
    }

    /** The offset of the unigram's probability and back-off weight. */
    long unigram(int word) {
        return unigrams + (long) word * weightBytes;
    }

    @Override
    public int order() {
        return tables.length + 1;
    }

    @Override
    public int word(long hash) {
        long offset = vocabulary.find(hash);
        int word = offset == HashTable.ABSENT ? 0 : bytes.getInt(offset);
        // A corrupt file must not cause a read outside the unigram array.
        return word < 0 || word > wordCount ? 0 : word;
    }

    @Override
    public void unigram(int word, Match match) {
        match.node = word;
        read(unigram(word), match);
    }

    @Override
    public boolean extendMiddleOrder(int length, int word, Match match) {
        match.node = key(match.node, word);
        long offset = tables[length - 2].find(match.node);
        if (offset == HashTable.ABSENT) {
            return false;
        }
        read(offset, match);
        return true;
    }

    private void read(long offset, Match match) {
        int probability = bytes.getInt(offset);
        match.logProb = Float.intBitsToFloat(probability | SIGN);
        match.extendsLeft = (probability & SIGN) == 0;
        match.backoff = bytes.getFloat(offset + Float.BYTES);
    }

    @Override
    public boolean extendHighestOrder(int word, Match match) {
        long offset = tables[tables.length - 1].find(key(match.node, word));
        if (offset == HashTable.ABSENT) {
            return false;
        }
        match.logProb = bytes.getFloat(offset);
        return true;
    }
}
