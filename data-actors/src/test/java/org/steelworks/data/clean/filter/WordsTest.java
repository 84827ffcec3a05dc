package org.steelworks.data.clean.filter;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.steelworks.text.PythonText;
import org.steelworks.text.SpecialCharacters;

final class WordsTest {
    private static final String[] FRAGMENTS = {
        " ", " ", "\n", "\t", "a", "B", "word", "Word", "ÄÖ", "äö", "ΣΑΣ", "σας", "İ", "中文", "上", "😀", "𐐀", "𐐨",
        "\uD83D", "\uDE00", ".", "1", "\u3000", "、", "Ω", "K", "\uA7DC"
    };

    @ParameterizedTest
    @ValueSource(longs = {1, 2, 3, 4})
    void shouldMatchReferenceWordCountsAndIds(long seed) {
        Random random = new Random(seed);
        for (int round = 0; round < 3000; round++) {
            StringBuilder text = new StringBuilder();
            for (int i = random.nextInt(40); i > 0; i--) {
                text.append(FRAGMENTS[random.nextInt(FRAGMENTS.length)]);
            }
            List<Integer> expected = referenceWordIds(text.toString());
            assertThat(Words.wordIds(text.toString(), SpecialCharacters.ALL))
                    .as("seed %d round %d: %s", seed, round, text)
                    .containsExactly(
                            expected.stream().mapToInt(Integer::intValue).toArray());
            assertThat(Words.count(text.toString())).isEqualTo(expected.size());
        }
    }

    private static List<Integer> referenceWordIds(String text) {
        Map<String, Integer> idByWord = new HashMap<>();
        List<Integer> words = new ArrayList<>();
        for (String word : text.split("[ \n\t]")) {
            int[] lower = PythonText.lower(word).codePoints().toArray();
            int start = 0;
            int end = lower.length;
            while (start < end && SpecialCharacters.ALL.contains(lower[start])) {
                start++;
            }
            while (end > start && SpecialCharacters.ALL.contains(lower[end - 1])) {
                end--;
            }
            if (end > start) {
                String normalized = new String(lower, start, end - start);
                idByWord.putIfAbsent(normalized, idByWord.size());
                words.add(idByWord.get(normalized));
            }
        }
        return words;
    }
}
