package org.steelworks.data.clean.filter;

import java.util.HashMap;
import java.util.Map;
import java.util.function.Consumer;
import java.util.stream.IntStream;
import org.steelworks.data.clean.WordSplitter;
import org.steelworks.text.CodePointSet;
import org.steelworks.text.PythonText;
import org.steelworks.text.SpecialCharacters;

/**
 * Splits a text with a tokenizer model and strips special characters from both ends of each word, like Data-Juicer's
 * filters.
 */
final class TokenizerWords {
    private TokenizerWords() {}

    /** Counts the words that contain at least one non-special character. */
    static int count(WordSplitter splitter, String text) {
        int[] count = {0};
        splitter.forEachWord(text, word -> {
            if (!PythonText.strip(word, SpecialCharacters.ALL).isEmpty()) {
                count[0]++;
            }
        });
        return count[0];
    }

    /** Returns the IDs of the lowercased words in order. Equal words have equal IDs. */
    static int[] wordIds(WordSplitter splitter, CodePointSet special, String text) {
        Map<String, Integer> idsByWord = new HashMap<>();
        IntStream.Builder words = IntStream.builder();
        forEachNormalized(splitter, special, text, word -> {
            Integer existingId = idsByWord.putIfAbsent(word, idsByWord.size());
            words.add(existingId == null ? idsByWord.size() - 1 : existingId);
        });
        return words.build().toArray();
    }

    /** Passes on each word in lower case and without the special characters around it, if anything is left. */
    static void forEachNormalized(WordSplitter splitter, CodePointSet special, String text, Consumer<String> consumer) {
        splitter.forEachWord(text, word -> {
            String normalized = PythonText.strip(PythonText.lower(word), special);
            if (!normalized.isEmpty()) {
                consumer.accept(normalized);
            }
        });
    }
}
