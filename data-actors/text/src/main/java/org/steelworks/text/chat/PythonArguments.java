package org.steelworks.text.chat;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import java.util.Optional;
import java.util.StringJoiner;
import java.util.function.Function;

/**
 * Reads and writes the keyword arguments of a Python call, such as {@code (city='Oslo', days=2)}. A value is a literal of
 * Python or JSON, because templates mix the two. An instance finds the end of streamed arguments.
 */
final class PythonArguments {
    private static final JsonNodeFactory JSON = JsonNodeFactory.instance;
    private static final String AFTER_VALUE = ",:)]}";

    /** The text so far, with the inner quotes of its strings escaped. */
    private final StringBuilder escapedText = new StringBuilder();
    /** The quote that opened the current string, or 0 outside of strings. */
    private char quote;
    /** The index of a single quote that ends its string if the value ends there too, or -1. */
    private int undecidedQuote = -1;

    private boolean inInnerQuotes;
    private boolean afterBackslash;
    private int depth;

    /** Parses arguments with their parentheses. Returns empty if they are malformed or incomplete. */
    static Optional<JsonNode> parse(String text) {
        PythonArguments scanner = new PythonArguments();
        text.chars().forEach(next -> scanner.accept((char) next));
        return new PythonLiteral(scanner.escapedText.toString()).readArguments();
    }

    /** Reads the next character, from the opening parenthesis on. Returns whether it ends the arguments. */
    boolean accept(char next) {
        if (undecidedQuote >= 0 && !Character.isWhitespace(next)) {
            decideQuote(next);
        }
        if (quote == 0) {
            quote = next == '"' || next == '\'' ? next : 0;
            depth += next == '(' ? 1 : next == ')' ? -1 : 0;
        } else if (afterBackslash || next != quote) {
            afterBackslash = !afterBackslash && next == '\\';
        } else if (quote == '"') {
            quote = 0;
        } else if (inInnerQuotes) {
            inInnerQuotes = false;
            escapedText.append('\\');
        } else {
            undecidedQuote = escapedText.length();
        }
        escapedText.append(next);
        return depth == 0;
    }

    /**
     * One of LFM2.5's templates escapes nothing between single quotes. A quote that does not end the value is an
     * apostrophe if it follows a word, and otherwise opens an inner string, as in {@code 'print('a')'}.
     */
    private void decideQuote(char next) {
        if (AFTER_VALUE.indexOf(next) >= 0) {
            quote = 0;
        } else {
            inInnerQuotes = !Character.isLetterOrDigit(escapedText.charAt(undecidedQuote - 1));
            escapedText.insert(undecidedQuote, '\\');
        }
        undecidedQuote = -1;
    }

    /** Writes a call. Arguments that are not an object become one positional argument. */
    static String call(ToolCall call, Function<JsonNode, String> writer) {
        StringJoiner text = new StringJoiner(", ", call.name() + "(", ")");
        call.arguments().properties().forEach(field -> text.add(field.getKey() + "=" + writer.apply(field.getValue())));
        return (call.arguments().isObject() ? text : text.add(writer.apply(call.arguments()))).toString();
    }

    /** Writes a value as a Python literal, with strings in double quotes. */
    static String literal(JsonNode value) {
        if (value.isArray()) {
            StringJoiner items = new StringJoiner(", ", "[", "]");
            value.forEach(item -> items.add(literal(item)));
            return items.toString();
        }
        if (value.isObject()) {
            StringJoiner items = new StringJoiner(", ", "{", "}");
            value.properties()
                    .forEach(field -> items.add(JSON.textNode(field.getKey()) + ": " + literal(field.getValue())));
            return items.toString();
        }
        return value.isNull()
                ? "None"
                : !value.isBoolean() ? value.toString() : value.booleanValue() ? "True" : "False";
    }
}
