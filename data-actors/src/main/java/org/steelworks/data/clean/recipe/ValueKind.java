package org.steelworks.data.clean.recipe;

import java.util.Locale;
import org.steelworks.core.recipe.yaml.YamlValue;

/** The kinds of values that recipe keys and operator parameters take. */
public enum ValueKind {
    WHOLE("a whole number"),
    WHOLE_OR_NOTHING("a whole number or null"),
    WHOLES("a list of whole numbers"),
    NUMBER("a number"),
    NUMBER_OR_NOTHING("a number or null"),
    BOOLEAN("true or false"),
    TEXT("a string"),
    TEXT_OR_NOTHING("a string or null"),
    TEXTS("a string or a list of strings"),
    COMMAND("a list with a program and its arguments, such as [python3, score.py]");

    private final String expected;

    ValueKind(String expected) {
        this.expected = expected;
    }

    /** Returns a description of the type for error messages and help. */
    public String expected() {
        return expected;
    }

    boolean accepts(YamlValue node) {
        if (node instanceof YamlValue.Sequence sequence) {
            return switch (this) {
                case TEXTS -> sequence.values().stream().allMatch(TEXT::accepts);
                case WHOLES -> sequence.values().stream().allMatch(WHOLE::accepts);
                case COMMAND ->
                    sequence.values().stream()
                            .allMatch(item -> item instanceof YamlValue.Scalar word && word.text() != null);
                default -> false;
            };
        }
        if (!(node instanceof YamlValue.Scalar scalar)) {
            return false;
        }
        Object value = scalar.value();
        return switch (this) {
            case WHOLE -> value instanceof Long || isWholeInScientificNotation(scalar);
            case WHOLE_OR_NOTHING -> value == null || WHOLE.accepts(node);
            case NUMBER -> value instanceof Long || (value instanceof Double number && Double.isFinite(number));
            case NUMBER_OR_NOTHING -> value == null || NUMBER.accepts(node);
            case WHOLES, COMMAND -> false;
            case BOOLEAN -> value instanceof Boolean;
            case TEXT, TEXTS -> value instanceof String;
            case TEXT_OR_NOTHING -> value == null || value instanceof String;
        };
    }

    /** Data-Juicer's recipes have lengths such as {@code 2e5}. */
    private static boolean isWholeInScientificNotation(YamlValue.Scalar scalar) {
        return scalar.value() instanceof Double number
                && scalar.text().toLowerCase(Locale.ROOT).contains("e")
                && number == Math.rint(number)
                && Math.abs(number) < Long.MAX_VALUE;
    }
}
