package org.steelworks.eval.task.answer;

import java.util.Comparator;
import java.util.List;
import java.util.function.Function;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.IntStream;

/** Answers that say the text of an option instead of its letter. */
final class OptionTexts {
    private OptionTexts() {}

    /**
     * Puts letters in place of the options' texts, the longest text first, so that one inside another does not spoil it.
     *
     * @param core what of an option's text counts
     * @param flags of {@link Pattern}
     */
    static String toLetters(String answer, List<String> options, Function<String, String> core, int flags) {
        String text = answer;
        List<Integer> order = IntStream.range(0, options.size())
                .boxed()
                .sorted(Comparator.comparingInt(
                        i -> -options.get(i).codePointCount(0, options.get(i).length())))
                .toList();
        for (int option : order) {
            String said = core.apply(options.get(option));
            if (!said.isEmpty()) {
                text = Pattern.compile(Pattern.quote(said), flags)
                        .matcher(text)
                        .replaceAll(Matcher.quoteReplacement(ChoiceItem.LETTERS.get(option)));
            }
        }
        return text;
    }

    /** Without these characters at its end. */
    static String withoutEnd(String text, char end) {
        int length = text.length();
        while (length > 0 && text.charAt(length - 1) == end) {
            length--;
        }
        return text.substring(0, length);
    }
}
