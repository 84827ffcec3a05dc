package org.steelworks.eval.task.answer;

import java.util.List;

/**
 * A question with four options.
 *
 * @param source file and row, for messages
 * @param options texts of A, B, C and D
 * @param answer index of the right option, or {@link #UNKNOWN}
 */
public record ChoiceItem(String source, String question, List<String> options, int answer) {
    /** The letters of the options. */
    public static final List<String> LETTERS = List.of("A", "B", "C", "D");

    /** The answer to a question whose answer is not public. */
    public static final int UNKNOWN = -1;

    public ChoiceItem {
        options = List.copyOf(options);
        if (options.size() != LETTERS.size() || answer < UNKNOWN || answer >= LETTERS.size()) {
            throw new IllegalArgumentException(source + ": a question has the options " + LETTERS
                    + " and one of them is right; it has " + options.size() + " options and answer number " + answer);
        }
    }

    /** Whether the right answer is known. */
    public boolean answered() {
        return answer != UNKNOWN;
    }

    /** The right letter; empty where it is not known. */
    public String letter() {
        return answered() ? LETTERS.get(answer) : "";
    }

    /** The same question without its first characters. */
    public ChoiceItem without(int codePoints) {
        return new ChoiceItem(source, question.substring(question.offsetByCodePoints(0, codePoints)), options, answer);
    }

    /** The same question whose options have at most that many characters, their first ones. */
    public ChoiceItem withOptionsOf(int codePoints) {
        List<String> shorter = options.stream()
                .map(option -> length(option) <= codePoints
                        ? option
                        : option.substring(0, option.offsetByCodePoints(0, codePoints)))
                .toList();
        return new ChoiceItem(source, question, shorter, answer);
    }

    /** Characters of the longest option. */
    public int longestOption() {
        return options.stream().mapToInt(ChoiceItem::length).max().orElse(0);
    }

    /** Characters of the question. */
    public int questionLength() {
        return length(question);
    }

    private static int length(String text) {
        return text.codePointCount(0, text.length());
    }
}
