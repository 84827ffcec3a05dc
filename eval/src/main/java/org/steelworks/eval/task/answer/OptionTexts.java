package org.steelworks.eval.task.answer;

import java.util.Comparator;
import java.util.List;
import java.util.function.Function;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.IntStream;

/** Handles responses that quote an option's text instead of its letter. */
final class OptionTexts {
    private OptionTexts() {}

    /**
     * Replaces option texts with their letters. Longer options go first, because one option may contain another.
     *
     * @param normalize selects the part of an option's text to match
     * @param flags {@link Pattern} flags
     */
    static String toLetters(String answer, List<String> options, Function<String, String> normalize, int flags) {
        String text = answer;
        List<Integer> order = IntStream.range(0, options.size())
                .boxed()
                .sorted(Comparator.comparingInt(
                        i -> -options.get(i).codePointCount(0, options.get(i).length())))
                .toList();
        for (int option : order) {
            String optionText = normalize.apply(options.get(option));
            if (!optionText.isEmpty()) {
                text = Pattern.compile(Pattern.quote(optionText), flags)
                        .matcher(text)
                        .replaceAll(Matcher.quoteReplacement(ChoiceItem.LETTERS.get(option)));
            }
        }
        return text;
    }

    /** Removes all trailing occurrences of a character. */
    static String stripTrailing(String text, char end) {
        int length = text.length();
        while (length > 0 && text.charAt(length - 1) == end) {
            length--;
        }
        return text.substring(0, length);
    }
}
