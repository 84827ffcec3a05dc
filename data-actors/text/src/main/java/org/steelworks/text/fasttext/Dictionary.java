package org.steelworks.text.fasttext;

import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import org.agrona.collections.Int2IntHashMap;
import org.steelworks.text.bytes.LargeBytes;

/**
 * The words and labels of a fastText model, indexed from 0 with the words first. The word strings stay in the mapped
 * file. Immutable and thread-safe once loaded.
 */
final class Dictionary {
    static final int UNKNOWN = -1;

    /** The size of an entry with an empty string: terminator, count and type. */
    private static final int MIN_ENTRY_BYTES = 1 + Long.BYTES + 1;

    private static final int MAX_ENTRY_BYTES = 1 << 24;
    private static final double LOAD_FACTOR = 0.7;
    /** The heap cost of a word: its file offset and its share of the hash table. */
    private static final int WORD_HEAP_BYTES = 14;

    private static final int LABEL_HEAP_BYTES = 100;
    private static final int PRUNED_ENTRY_HEAP_BYTES = 24;

    private final LargeBytes file;
    private final int wordCount;
    /** The file offset of each entry's string. */
    private final long[] entryOffsets;
    /** A linear-probing hash table of entry indices, in which {@link #UNKNOWN} marks a free slot. */
    private final int[] table;

    private final String[] labels;
    private final long[] labelCounts;
    /** Maps n-gram buckets to rows in a pruned model. Null if every bucket has its own row. */
    private final Int2IntHashMap rowByBucket;

    private int nGramRows;

    private Dictionary(FileCursor cursor, int wordCount, int labels, boolean pruned) {
        file = cursor.wholeFile();
        this.wordCount = wordCount;
        entryOffsets = new long[wordCount + labels];
        table = new int[(int) Math.ceil(entryOffsets.length / LOAD_FACTOR)];
        Arrays.fill(table, UNKNOWN);
        this.labels = new String[labels];
        labelCounts = new long[labels];
        rowByBucket = pruned ? new Int2IntHashMap(UNKNOWN) : null;
    }

    /** @param maxMemory the maximum heap use, in bytes */
    static Dictionary read(FileCursor cursor, ModelSettings settings, long maxMemory) throws InvalidFastTextModel {
        int size = cursor.int32();
        int wordCount = cursor.int32();
        int labels = cursor.int32();
        cursor.int64(); // tokens of the training text
        long prunedIndexSize = cursor.int64();
        if (wordCount < 0
                || labels < 1
                || size != (long) wordCount + labels
                || size > cursor.remaining() / MIN_ENTRY_BYTES) {
            throw InvalidFastTextModel.damaged(size + " entries, " + wordCount + " words and " + labels + " labels in "
                    + cursor.remaining() + " bytes");
        }
        if (prunedIndexSize < -1 || prunedIndexSize > cursor.remaining() / (2 * Integer.BYTES)) {
            throw InvalidFastTextModel.damaged(prunedIndexSize + " n-grams in " + cursor.remaining() + " bytes");
        }
        long memory = (long) WORD_HEAP_BYTES * size
                + (long) LABEL_HEAP_BYTES * labels
                + PRUNED_ENTRY_HEAP_BYTES * Math.max(0, prunedIndexSize);
        if (memory > maxMemory) {
            throw new InvalidFastTextModel("its dictionary takes " + (memory >> 20) + " MiB, and " + (maxMemory >> 20)
                    + " MiB of heap are free for it; give more with -Xmx");
        }
        Dictionary dictionary = new Dictionary(cursor, wordCount, labels, prunedIndexSize >= 0);
        dictionary.readEntries(cursor);
        dictionary.readPrunedIndex(cursor, prunedIndexSize, settings);
        return dictionary;
    }

    private void readEntries(FileCursor cursor) throws InvalidFastTextModel {
        byte[] text = new byte[64];
        long totalCount = 0;
        for (int i = 0; i < entryOffsets.length; i++) {
            entryOffsets[i] = cursor.position();
            int length = 0;
            for (byte b = cursor.int8(); b != 0; b = cursor.int8()) {
                if (length == text.length) {
                    text = Arrays.copyOf(text, 2 * length);
                }
                if (length == MAX_ENTRY_BYTES) {
                    throw InvalidFastTextModel.damaged("entry " + i + " is longer than " + MAX_ENTRY_BYTES + " bytes");
                }
                text[length++] = b;
            }
            // The last duplicate wins, as in fastText.
            table[slot(text, 0, length, Fnv1a.of(text, 0, length))] = i;
            long count = cursor.int64();
            boolean isLabel = i >= wordCount;
            if (cursor.int8() != (isLabel ? 1 : 0)) {
                throw InvalidFastTextModel.damaged("entry " + i + " has the wrong type for its position");
            }
            if (isLabel) {
                labels[i - wordCount] = new String(text, 0, length, StandardCharsets.UTF_8);
                labelCounts[i - wordCount] = count;
                totalCount += count;
                if (count < 0 || totalCount >= HierarchicalSoftmax.NO_COUNT) {
                    throw InvalidFastTextModel.damaged(
                            "label " + labels[i - wordCount] + " was counted " + count + " times");
                }
            }
        }
    }

    private void readPrunedIndex(FileCursor cursor, long count, ModelSettings settings) throws InvalidFastTextModel {
        if (rowByBucket == null) {
            nGramRows = settings.hasNGrams() ? settings.buckets() : 0;
        }
        for (long i = 0; i < count; i++) {
            int bucket = cursor.int32();
            int row = cursor.int32();
            if (row < 0 || row == Integer.MAX_VALUE) {
                throw InvalidFastTextModel.damaged("an n-gram has row " + row);
            }
            rowByBucket.put(bucket, row);
            nGramRows = Math.max(nGramRows, row + 1);
        }
        if (rows() > Integer.MAX_VALUE) {
            throw InvalidFastTextModel.damaged(wordCount + " words and " + nGramRows + " n-grams");
        }
    }

    /** The index of a word or label, or {@link #UNKNOWN}. */
    int find(byte[] text, int from, int to, int hash) {
        return table[slot(text, from, to, hash)];
    }

    /** The table slot that holds the string, or the free slot where it would be inserted. */
    private int slot(byte[] text, int from, int to, int hash) {
        int slot = Integer.remainderUnsigned(hash, table.length);
        while (table[slot] != UNKNOWN && !matches(entryOffsets[table[slot]], text, from, to)) {
            slot = slot + 1 == table.length ? 0 : slot + 1;
        }
        return slot;
    }

    private boolean matches(long start, byte[] text, int from, int to) {
        for (int i = from; i < to; i++) {
            if (file.getByte(start + i - from) != text[i]) {
                return false;
            }
        }
        return file.getByte(start + to - from) == 0;
    }

    /** The embedding row of an n-gram bucket, or {@link #UNKNOWN} if it was pruned. */
    int nGramRow(int bucket) {
        int row = rowByBucket == null ? bucket : rowByBucket.get(bucket);
        return row == UNKNOWN ? UNKNOWN : wordCount + row;
    }

    int wordCount() {
        return wordCount;
    }

    int labels() {
        return labels.length;
    }

    /** @param index the zero-based index among the labels */
    String label(int index) {
        return labels[index];
    }

    /** The label's frequency in the training data. */
    long labelCount(int index) {
        return labelCounts[index];
    }

    /** Whether n-grams were pruned, which is only valid in quantized models. */
    boolean isPruned() {
        return rowByBucket != null;
    }

    /** The minimum number of rows in the input matrix. */
    long rows() {
        return (long) wordCount + nGramRows;
    }
}
