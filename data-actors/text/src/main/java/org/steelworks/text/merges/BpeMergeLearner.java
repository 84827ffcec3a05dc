package org.steelworks.text.merges;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.IntConsumer;
import org.agrona.collections.IntArrayList;
import org.agrona.collections.Long2LongHashMap;
import org.agrona.collections.Long2ObjectHashMap;
import org.steelworks.text.bpe.ByteAlphabet;
import org.steelworks.text.bpe.MergeList;

/**
 * The BPE training loop, which repeatedly merges the most frequent pair. It learns the same merges as Hugging Face's
 * trainer does for the same words.
 *
 * <p>That includes a quirk for tokens that two different merges produce. A pair that such a token recreates is merged
 * once for each time it was queued, and keeps its last position in the merge list.
 */
public final class BpeMergeLearner {
    private static final int BYTES = 256;
    private static final int PROGRESS_EVERY = 64;
    private static final int INITIAL_CAPACITY = 4;
    /** The map's missing value, for a pair that has never occurred. */
    private static final long MISSING = Long.MIN_VALUE;

    /** The token IDs of all words, concatenated. Each word keeps its initial capacity as it shrinks. */
    private final int[] symbols;

    private final int[] starts;
    private final int[] lengths;
    private final long[] counts;

    private final Long2LongHashMap pairCounts = new Long2LongHashMap(MISSING);
    private final PairQueue queue = new PairQueue();
    /** For each pair that the current merge creates, the words that contain it. */
    private final Long2ObjectHashMap<IntArrayList> newPairs = new Long2ObjectHashMap<>();

    private final List<String> tokens = new ArrayList<>();
    private final Map<String, Integer> ids = new HashMap<>();

    private BpeMergeLearner(List<WordTable> words) {
        int wordCount = words.stream().mapToInt(WordTable::size).sum();
        starts = new int[wordCount];
        lengths = new int[wordCount];
        counts = new long[wordCount];
        symbols = new int
                [Math.toIntExact(words.stream()
                        .mapToLong(table -> table.size() == 0 ? 0 : table.end(table.size() - 1))
                        .sum())];
        int[] byteIds = alphabet();
        int word = 0;
        int position = 0;
        for (WordTable table : words) {
            for (int index = 0; index < table.size(); index++) {
                starts[word] = position;
                lengths[word] = table.end(index) - table.start(index);
                counts[word] = table.count(index);
                for (int i = table.start(index); i < table.end(index); i++) {
                    symbols[position++] = byteIds[table.bytes()[i] & 0xFF];
                }
                word++;
            }
        }
    }

    /**
     * Learns the merges.
     *
     * @param words the word counts, which this call consumes
     * @param vocabularySize the maximum vocabulary size, including the 256 bytes
     * @param minCount the minimum frequency of a merged pair
     * @param progress periodically receives the current vocabulary size
     */
    public static LearnedMerges run(WordCounts words, int vocabularySize, long minCount, IntConsumer progress) {
        BpeMergeLearner search = new BpeMergeLearner(words.drain());
        search.countPairs();
        return search.merge(vocabularySize, minCount, progress);
    }

    /** Assigns IDs to the 256 bytes, ordered by their characters in the byte-level alphabet. */
    private int[] alphabet() {
        char[] characters = new char[BYTES];
        for (int value = 0; value < BYTES; value++) {
            characters[value] = ByteAlphabet.character((byte) value);
        }
        char[] sorted = characters.clone();
        Arrays.sort(sorted);
        for (char character : sorted) {
            getOrAddToken(Character.toString(character));
        }
        int[] byteIds = new int[BYTES];
        for (int value = 0; value < BYTES; value++) {
            byteIds[value] = ids.get(Character.toString(characters[value]));
        }
        return byteIds;
    }

    private int getOrAddToken(String text) {
        Integer existingId = ids.putIfAbsent(text, tokens.size());
        if (existingId != null) {
            return existingId;
        }
        tokens.add(text);
        return tokens.size() - 1;
    }

    private void countPairs() {
        IntArrayList[] occurrences = new IntArrayList[BYTES * BYTES];
        for (int word = 0; word < starts.length; word++) {
            int end = starts[word] + lengths[word] - 1;
            for (int position = starts[word]; position < end; position++) {
                int pair = symbols[position] * BYTES + symbols[position + 1];
                if (occurrences[pair] == null) {
                    occurrences[pair] = new IntArrayList(INITIAL_CAPACITY, IntArrayList.DEFAULT_NULL_VALUE);
                }
                addOnce(occurrences[pair], word);
                count(PairQueue.pair(symbols[position], symbols[position + 1]), counts[word]);
            }
        }
        for (int pair = 0; pair < occurrences.length; pair++) {
            if (occurrences[pair] != null) {
                long key = PairQueue.pair(pair / BYTES, pair % BYTES);
                queue.add(key, pairCounts.get(key), occurrences[pair]);
            }
        }
    }

    private void count(long pair, long delta) {
        long before = pairCounts.get(pair);
        pairCounts.put(pair, before == MISSING ? delta : before + delta);
    }

    /** Words are visited in order, so a duplicate can only be the last entry. */
    private static void addOnce(IntArrayList words, int word) {
        if (words.isEmpty() || words.getInt(words.size() - 1) != word) {
            words.addInt(word);
        }
    }

    private LearnedMerges merge(int vocabularySize, long minCount, IntConsumer progress) {
        Set<Long> merged = new LinkedHashSet<>();
        while (tokens.size() < vocabularySize) {
            PairQueue.Candidate next = queue.next(pairCounts::get);
            if (next == null || next.count() < minCount) {
                break;
            }
            int mergedId = getOrAddToken(tokens.get(next.left()) + tokens.get(next.right()));
            merged.remove(next.pair());
            merged.add(next.pair());
            IntArrayList words = next.words();
            for (int i = 0; i < words.size(); i++) {
                merge(words.getInt(i), next.left(), next.right(), mergedId);
            }
            newPairs.forEach((pair, occurrences) -> queue.add(pair, pairCounts.get((long) pair), occurrences));
            newPairs.clear();
            if (merged.size() % PROGRESS_EVERY == 0) {
                progress.accept(tokens.size());
            }
        }
        progress.accept(tokens.size());
        MergeList merges = new MergeList();
        merged.forEach(pair -> merges.add(tokens.get((int) (pair >>> 32)), tokens.get(pair.intValue())));
        merges.trim();
        return new LearnedMerges(tokens, merges);
    }

    /** Merges every occurrence of a pair in a word, from left to right. */
    private void merge(int word, int left, int right, int mergedId) {
        int start = starts[word];
        int end = start + lengths[word];
        long count = counts[word];
        int to = start;
        int from = start;
        while (from < end) {
            if (symbols[from] != left || from + 1 == end || symbols[from + 1] != right) {
                symbols[to++] = symbols[from++];
                continue;
            }
            if (to > start) {
                count(PairQueue.pair(symbols[to - 1], left), -count);
                addPair(PairQueue.pair(symbols[to - 1], mergedId), word, count);
            }
            if (from + 2 < end) {
                count(PairQueue.pair(right, symbols[from + 2]), -count);
                addPair(PairQueue.pair(mergedId, symbols[from + 2]), word, count);
            }
            symbols[to++] = mergedId;
            from += 2;
        }
        lengths[word] = to - start;
    }

    private void addPair(long pair, int word, long count) {
        count(pair, count);
        IntArrayList words = newPairs.get(pair);
        if (words == null) {
            words = new IntArrayList(INITIAL_CAPACITY, IntArrayList.DEFAULT_NULL_VALUE);
            newPairs.put(pair, words);
        }
        addOnce(words, word);
    }
}
