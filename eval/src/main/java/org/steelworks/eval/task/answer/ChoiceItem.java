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

    /** The answer index of a question whose answer is not public. */
    public static final int UNKNOWN = -1;

    public ChoiceItem {
        options = List.copyOf(options);
        if (options.size() != LETTERS.size() || answer < UNKNOWN || answer >= LETTERS.size()) {
            throw new IllegalArgumentException(source + ": a question has the options " + LETTERS
                    + " and one of them is right; it has " + options.size() + " options and answer number " + answer);
        }
    }

    /** Whether the right answer is known. */
    public boolean hasAnswer() {
        return answer != UNKNOWN;
    }

    /** The correct letter, or empty if it is unknown. */
    public String letter() {
        return hasAnswer() ? LETTERS.get(answer) : "";
    }

    /** Returns a copy without the first {@code codePoints} characters of the question. */
    public ChoiceItem dropQuestionPrefix(int codePoints) {
        return new ChoiceItem(source, question.substring(question.offsetByCodePoints(0, codePoints)), options, answer);
    }

    /** Returns a copy with each option truncated to its first {@code codePoints} characters. */
    public ChoiceItem truncateOptions(int codePoints) {
        List<String> shorter = options.stream()
                .map(option -> length(option) <= codePoints
                        ? option
                        : option.substring(0, option.offsetByCodePoints(0, codePoints)))
                .toList();
        return new ChoiceItem(source, question, shorter, answer);
    }

    /** The length of the longest option in code points. */
    public int maxOptionLength() {
        return options.stream().mapToInt(ChoiceItem::length).max().orElse(0);
    }

    /** The length of the question in code points. */
    public int questionLength() {
        return length(question);
    }

    private static int length(String text) {
        return text.codePointCount(0, text.length());
    }
}
