package org.steelworks.eval.task.answer;

import java.util.Optional;
import java.util.OptionalDouble;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Extracts the last number from a response to a GSM8K question. */
public final class NumberAnswer {
    private static final double TOLERANCE = 1e-4;

    private static final String INTEGER_PART = "(?:0|[1-9]\\p{Nd}{0,2}(?:,\\p{Nd}{3})*|\\p{Nd}*)?";
    private static final Pattern NUMBER =
            Pattern.compile("[+-]?(?=\\.?[0-9])" + INTEGER_PART + "(?:\\.\\p{Nd}*)?(?=\\P{Nd}|$)", Pattern.UNIX_LINES);
    /** A valid Python number literal. Integers must not have leading zeros. */
    private static final Pattern LITERAL = Pattern.compile("-?(?:0+|[1-9][0-9]*|[0-9]*\\.[0-9]*)");

    private NumberAnswer() {}

    /** Returns the last number in a text, without a plus sign or thousands separators. */
    public static Optional<String> last(String text) {
        String found = null;
        for (Matcher matcher = NUMBER.matcher(text); matcher.find(); ) {
            found = matcher.group();
        }
        return Optional.ofNullable(found).map(number -> number.replace(",", "").replace("+", ""));
    }

    /** Whether the last numbers of two texts are equal. False if either text has no number. */
    public static boolean same(String text, String reference) {
        OptionalDouble actual = value(text);
        OptionalDouble expected = value(reference);
        return actual.isPresent()
                && expected.isPresent()
                && Math.abs(actual.getAsDouble() - expected.getAsDouble()) <= TOLERANCE;
    }

    private static OptionalDouble value(String text) {
        return last(text)
                .filter(number -> LITERAL.matcher(number).matches())
                .map(number -> OptionalDouble.of(Double.parseDouble(number)))
                .orElse(OptionalDouble.empty());
    }
}
