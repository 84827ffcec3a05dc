package org.steelworks.text.merges;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class WordCountsTest {
    private static Map<String, Long> words(WordCounts counts) {
        Map<String, Long> words = new HashMap<>();
        for (WordTable table : counts.drain()) {
            for (int i = 0; i < table.size(); i++) {
                words.put(
                        new String(
                                table.bytes(),
                                table.start(i),
                                table.end(i) - table.start(i),
                                java.nio.charset.StandardCharsets.UTF_8),
                        table.count(i));
            }
        }
        return words;
    }

    @Test
    void shouldCountPreTokenizedWords() {
        WordCounts counts = new WordCounts(1 << 20);
        counts.add(new WordCounts.Batch(0, List.of("to be or not to be", "苹果，苹果 42")));

        assertThat(words(counts))
                .containsExactlyInAnyOrderEntriesOf(Map.of(
                        "to", 1L, " be", 2L, " or", 1L, " not", 1L, " to", 1L, "苹果", 1L, "，苹果", 1L, " ", 1L, "4", 1L,
                        "2", 1L));
    }

    @Test
    void shouldSampleTheSameDocumentsInAnyThreadOrder() throws InterruptedException {
        List<WordCounts.Batch> batches = new ArrayList<>();
        for (int i = 0; i < 4000; i++) {
            int document = i;
            String text = String.join(
                    " ",
                    IntStream.range(0, 20)
                            .mapToObj(n -> word(document * 20 + n))
                            .toList());
            batches.add(new WordCounts.Batch(WordCounts.level(i), List.of(text)));
        }
        WordCounts expected = new WordCounts(100_000);
        batches.forEach(expected::add);
        Map<String, Long> words = words(expected);
        assertThat(expected.sampledDocuments()).isBetween(300L, 2000L);
        assertThat(words.keySet().stream().mapToInt(String::length).sum()).isLessThanOrEqualTo(100_000);

        for (int seed = 1; seed <= 3; seed++) {
            Collections.shuffle(batches, new Random(seed));
            WordCounts counts = new WordCounts(100_000);
            ExecutorService threads = Executors.newFixedThreadPool(3);
            batches.forEach(batch -> threads.execute(() -> counts.add(batch)));
            threads.shutdown();
            assertThat(threads.awaitTermination(60, TimeUnit.SECONDS)).isTrue();

            assertThat(counts.documents()).isEqualTo(4000);
            assertThat(counts.sampledDocuments()).isEqualTo(expected.sampledDocuments());
            assertThat(words(counts)).isEqualTo(words);
        }
    }

    /** Maps each number to a distinct word that consists only of letters. */
    private static String word(int number) {
        return Integer.toString(number, 36)
                .chars()
                .collect(
                        StringBuilder::new,
                        (word, digit) -> word.append((char) ('a' + Character.digit(digit, 36) % 26))
                                .append(digit < 'a' ? 'x' : 'y'),
                        StringBuilder::append)
                .toString();
    }

    @Test
    void shouldSplitOverlongWords() {
        WordCounts counts = new WordCounts(1 << 20);
        counts.add(new WordCounts.Batch(0, List.of("的".repeat(WordCounts.MAX_WORD_BYTES))));

        Map<String, Long> words = words(counts);
        assertThat(words.keySet()).allMatch(word -> word.length() <= WordCounts.MAX_WORD_BYTES / 3);
        assertThat(words.entrySet().stream()
                        .mapToLong(word -> word.getKey().length() * word.getValue())
                        .sum())
                .isEqualTo(WordCounts.MAX_WORD_BYTES);
    }
}
