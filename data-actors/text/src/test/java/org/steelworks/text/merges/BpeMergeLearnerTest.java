package org.steelworks.text.merges;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.ObjectMapper;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Random;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class BpeMergeLearnerTest {
    private static final long MAX_BYTES = 1 << 24;

    private static List<String> lines(String file) throws IOException {
        try (InputStream in = BpeMergeLearnerTest.class.getResourceAsStream("/merges/" + file)) {
            return new String(in.readAllBytes(), StandardCharsets.UTF_8).lines().toList();
        }
    }

    private static List<String> texts(String corpus) throws IOException {
        List<String> texts = new ArrayList<>();
        for (String line : lines(corpus + ".jsonl")) {
            texts.add(new ObjectMapper().readTree(line).path("text").textValue());
        }
        return texts;
    }

    private static LearnedMerges learn(List<String> texts, int vocabSize, long minCount) {
        WordCounts words = new WordCounts(MAX_BYTES);
        for (int i = 0; i < texts.size(); i++) {
            words.add(new WordCounts.Batch(WordCounts.level(i), List.of(texts.get(i))));
        }
        return BpeMergeLearner.run(words, vocabSize, minCount, tokens -> {});
    }

    private static List<String> merges(LearnedMerges learned) {
        return IntStream.range(0, learned.merges().size())
                .mapToObj(learned.merges()::text)
                .toList();
    }

    /** The expected merges come from tools/make_merge_cases.py. */
    @ParameterizedTest
    @ValueSource(strings = {"chinese", "english", "code"})
    void shouldLearnTheSameMergesAsHuggingFaceBpeTrainer(String corpus) throws IOException {
        LearnedMerges learned = learn(texts(corpus), 1500, 0);

        assertThat(merges(learned)).isEqualTo(lines(corpus + ".merges"));
        assertThat(learned.tokens()).hasSize(1500).doesNotHaveDuplicates();
    }

    @Test
    void shouldNotDependOnTheOrderOfTexts() throws IOException {
        List<String> texts = new ArrayList<>(texts("code"));
        List<String> expected = merges(learn(texts, 600, 0));
        Collections.shuffle(texts, new Random(7));

        assertThat(merges(learn(texts, 600, 0))).isEqualTo(expected);
    }

    @Test
    void shouldNotMergeRarePairs() {
        // "ab" occurs three times, and "cd" twice.
        assertThat(merges(learn(List.of("ab ab\nab", "cd", "cd"), 1000, 3))).containsExactly("a b");
    }

    @Test
    void shouldStopWhenNothingIsLeftToMerge() {
        LearnedMerges learned = learn(List.of("abc"), 1000, 0);

        assertThat(merges(learned)).containsExactly("a b", "ab c");
        assertThat(learned.tokens()).hasSize(258).endsWith("ab", "abc");
    }
}
