package org.steelworks.text.merges;

import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicLongArray;
import org.steelworks.text.bpe.PreTokens;
import org.steelworks.text.bpe.WordSplit;

/**
 * Counts the words of a corpus in bounded memory. Whenever the distinct words exceed the limit, half of the remaining
 * documents are dropped. The sample depends only on the documents and their order in the corpus, so any number of
 * threads may add them in any order.
 */
public final class WordCounts {
    /** The maximum word length in bytes. Longer runs of letters are not real words, and are split. */
    static final int LONGEST_WORD = 1 << 14;

    private static final int TABLES = 64;
    private static final int LEVELS = 24;

    /** Documents that have the same sampling level. */
    public record Batch(int level, List<String> texts) {
        public Batch {
            texts = List.copyOf(texts);
        }
    }

    /** The word tables, by sampling level and word hash. The tables of a dropped level are emptied. */
    private final WordTable[][] tables = new WordTable[LEVELS][TABLES];

    private final AtomicLongArray bytes = new AtomicLongArray(LEVELS);
    private final AtomicLongArray documents = new AtomicLongArray(LEVELS);
    private final long mostBytes;
    private volatile int lowest;

    /** @param mostBytes the maximum total size of the distinct words, in bytes */
    public WordCounts(long mostBytes) {
        this.mostBytes = mostBytes;
        for (WordTable[] level : tables) {
            for (int i = 0; i < TABLES; i++) {
                level[i] = new WordTable();
            }
        }
    }

    /**
     * The sampling level for a zero-based document index. Half of all documents have level 0, a quarter level 1, and so
     * on. Lower levels are dropped first.
     */
    public static int level(long document) {
        long mixed = (document + 1) * 0x9E3779B97F4A7C15L;
        mixed ^= mixed >>> 32;
        return Math.min(LEVELS - 1, Long.numberOfTrailingZeros((mixed * 0xD6E8FEB86659FD93L) >>> 24));
    }

    /** Counts the words of documents. */
    public void add(Batch batch) {
        int level = batch.level();
        documents.addAndGet(level, batch.texts().size());
        if (level < lowest) {
            return;
        }
        WordTable own = new WordTable();
        for (String text : batch.texts()) {
            PreTokens.of(text, WordSplit.QWEN2, (utf8, from, to) -> cut(utf8, from, to, own));
        }
        long added = 0;
        for (int number = 0; number < own.size(); number++) {
            int from = own.start(number);
            int to = own.end(number);
            int which = WordTable.hash(own.bytes(), from, to) >>> (Integer.SIZE - 6);
            WordTable shared = tables[level][which];
            synchronized (shared) {
                if (shared.add(own.bytes(), from, to, own.count(number))) {
                    added += to - from;
                }
            }
        }
        bytes.addAndGet(level, added);
        keepWithin();
    }

    private static void cut(byte[] utf8, int from, int to, WordTable words) {
        int start = from;
        while (to - start > LONGEST_WORD) {
            int end = start + LONGEST_WORD;
            while ((utf8[end] & 0xC0) == 0x80) {
                end--;
            }
            words.add(utf8, start, end, 1);
            start = end;
        }
        words.add(utf8, start, to, 1);
    }

    private synchronized void keepWithin() {
        while (lowest < LEVELS - 1 && bytes() > mostBytes) {
            int left = lowest;
            lowest = left + 1;
            for (int i = 0; i < TABLES; i++) {
                tables[left][i] = new WordTable();
            }
        }
    }

    private long bytes() {
        long sum = 0;
        for (int level = lowest; level < LEVELS; level++) {
            sum += bytes.get(level);
        }
        return sum;
    }

    /** The number of documents added. */
    public long documents() {
        return documentsFrom(0);
    }

    /** The number of documents that remain in the sample. */
    public long counted() {
        return documentsFrom(lowest);
    }

    private long documentsFrom(int first) {
        long sum = 0;
        for (int level = first; level < LEVELS; level++) {
            sum += documents.get(level);
        }
        return sum;
    }

    /** Removes and returns all word counts. Call it once, after every document has been added. */
    List<WordTable> take() {
        List<WordTable> words = new ArrayList<>();
        for (int i = 0; i < TABLES; i++) {
            WordTable all = tables[lowest][i];
            tables[lowest][i] = null;
            for (int level = lowest + 1; level < LEVELS; level++) {
                all.addAll(tables[level][i]);
                tables[level][i] = null;
            }
            words.add(all);
        }
        return words;
    }
}
