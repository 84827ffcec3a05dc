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
    static final int MAX_WORD_BYTES = 1 << 14;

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
    private final long maxBytes;
    private volatile int minLevel;

    /** @param maxBytes the maximum total size of the distinct words, in bytes */
    public WordCounts(long maxBytes) {
        this.maxBytes = maxBytes;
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
        if (level < minLevel) {
            return;
        }
        WordTable local = new WordTable();
        for (String text : batch.texts()) {
            PreTokens.of(text, WordSplit.QWEN2, (utf8, from, to) -> addWord(utf8, from, to, local));
        }
        long added = 0;
        for (int index = 0; index < local.size(); index++) {
            int from = local.start(index);
            int to = local.end(index);
            int shard = WordTable.hash(local.bytes(), from, to) >>> (Integer.SIZE - 6);
            WordTable shared = tables[level][shard];
            synchronized (shared) {
                if (shared.add(local.bytes(), from, to, local.count(index))) {
                    added += to - from;
                }
            }
        }
        bytes.addAndGet(level, added);
        enforceLimit();
    }

    private static void addWord(byte[] utf8, int from, int to, WordTable words) {
        int start = from;
        while (to - start > MAX_WORD_BYTES) {
            int end = start + MAX_WORD_BYTES;
            while ((utf8[end] & 0xC0) == 0x80) {
                end--;
            }
            words.add(utf8, start, end, 1);
            start = end;
        }
        words.add(utf8, start, to, 1);
    }

    private synchronized void enforceLimit() {
        while (minLevel < LEVELS - 1 && bytes() > maxBytes) {
            int droppedLevel = minLevel;
            minLevel = droppedLevel + 1;
            for (int i = 0; i < TABLES; i++) {
                tables[droppedLevel][i] = new WordTable();
            }
        }
    }

    private long bytes() {
        long sum = 0;
        for (int level = minLevel; level < LEVELS; level++) {
            sum += bytes.get(level);
        }
        return sum;
    }

    /** The number of documents added. */
    public long documents() {
        return documentsFrom(0);
    }

    /** The number of documents that remain in the sample. */
    public long sampledDocuments() {
        return documentsFrom(minLevel);
    }

    private long documentsFrom(int first) {
        long sum = 0;
        for (int level = first; level < LEVELS; level++) {
            sum += documents.get(level);
        }
        return sum;
    }

    /** Removes and returns all word counts. Call it once, after every document has been added. */
    List<WordTable> drain() {
        List<WordTable> words = new ArrayList<>();
        for (int i = 0; i < TABLES; i++) {
            WordTable merged = tables[minLevel][i];
            tables[minLevel][i] = null;
            for (int level = minLevel + 1; level < LEVELS; level++) {
                merged.addAll(tables[level][i]);
                tables[level][i] = null;
            }
            words.add(merged);
        }
        return words;
    }
}
