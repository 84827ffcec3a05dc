package org.steelworks.data.clean.filter;

import java.util.HashMap;
import java.util.Map;
import java.util.stream.IntStream;
import org.steelworks.data.clean.WordSplitter;
import org.steelworks.text.PythonText;
import org.steelworks.text.SpecialCharacters;

/**
 * Splits a text with a tokenizer model and strips special characters from both ends of each word, like Data-Juicer's
 * filters.
 */
final class ModelWords {
    private ModelWords() {}

    /** Counts the words that contain at least one non-special character. */
    static int count(WordSplitter split, String text) {
        int[] count = {0};
        split.forEachWord(text, word -> {
            if (!PythonText.strip(word, SpecialCharacters.ALL).isEmpty()) {
                count[0]++;
            }
        });
        return count[0];
    }

    /** Returns the IDs of the lowercased words in order. Equal words have equal IDs. */
    static int[] wordIds(WordSplitter split, String text) {
        Map<String, Integer> numbers = new HashMap<>();
        IntStream.Builder words = IntStream.builder();
        split.forEachWord(text, word -> {
            String refined = PythonText.strip(PythonText.lower(word), SpecialCharacters.ALL);
            if (!refined.isEmpty()) {
                Integer known = numbers.putIfAbsent(refined, numbers.size());
                words.add(known == null ? numbers.size() - 1 : known);
            }
        });
        return words.build().toArray();
    }
}
