package org.steelworks.text.chat;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.DecimalNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import java.math.BigDecimal;
import java.math.BigInteger;
import java.util.Optional;
import java.util.StringJoiner;
import java.util.function.Function;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.steelworks.text.chat.template.value.PythonFormat;

/**
 * Reads and writes the keyword arguments of a Python call, such as {@code (city='Oslo', days=2)}. A value is a literal of
 * Python or JSON, because templates mix the two. Nothing is evaluated.
 */
final class PythonArguments {
    private static final JsonNodeFactory JSON = JsonNodeFactory.instance;
    private static final Pattern KEYWORD = Pattern.compile("[^\\s=,()'\"]++");
    private static final Pattern WORD = Pattern.compile("[\\w.+-]{1,400}+");
    private static final Pattern CODE_POINT =
            Pattern.compile("x\\p{XDigit}{2}|u\\p{XDigit}{4}|U00(?:0\\p{XDigit}|10)\\p{XDigit}{4}");
    private static final String ESCAPES = "\\'\"/bfnrt";
    private static final String ESCAPED = "\\'\"/\b\f\n\r\t";

    /** The text is malformed at the current position. */
    private static final class Invalid extends Exception {
        private static final long serialVersionUID = 1L;

        Invalid() {
            super(null, null, false, false);
        }
    }

    private final String text;
    private int position;

    private PythonArguments(String text) {
        this.text = text;
    }

    /** Parses arguments with their parentheses. Returns empty if they are malformed or incomplete. */
    static Optional<JsonNode> parse(String text) {
        return new PythonArguments(text).read(true);
    }

    /** Whether a text is an incomplete start of arguments. */
    static boolean isIncomplete(String text) {
        PythonArguments parser = new PythonArguments(text);
        return parser.read(true).isEmpty() && parser.position == text.length();
    }

    /** Parses one literal. Returns empty if the text is anything else. */
    static Optional<JsonNode> parseLiteral(String text) {
        return new PythonArguments(text).read(false);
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

    private Optional<JsonNode> read(boolean isArguments) {
        try {
            JsonNode value = isArguments ? arguments() : value(0);
            skipSpace();
            return position == text.length() ? Optional.of(value) : Optional.empty();
        } catch (Invalid e) {
            return Optional.empty();
        }
    }

    private JsonNode arguments() throws Invalid {
        ObjectNode arguments = JSON.objectNode();
        require(take('('));
        while (hasItem(')', arguments)) {
            String name = match(KEYWORD);
            require(!arguments.has(name) && take('='));
            arguments.set(name, value(0));
        }
        return arguments;
    }

    private JsonNode value(int depth) throws Invalid {
        require(depth < PythonFormat.MAX_NESTING);
        if (take('"') || take('\'')) {
            return JSON.textNode(string(text.charAt(position - 1)));
        }
        if (take('[') || take('(')) {
            char close = text.charAt(position - 1) == '[' ? ']' : ')';
            ArrayNode items = JSON.arrayNode();
            while (hasItem(close, items)) {
                items.add(value(depth + 1));
            }
            return items;
        }
        if (take('{')) {
            ObjectNode fields = JSON.objectNode();
            while (hasItem('}', fields)) {
                JsonNode key = value(depth + 1);
                require(key.isValueNode() && take(':'));
                fields.set(key.asText(), value(depth + 1));
            }
            return fields;
        }
        return word(match(WORD));
    }

    /** Skips the comma before the next item of a container, or else its closing bracket. */
    private boolean hasItem(char close, JsonNode container) throws Invalid {
        boolean isSeparated = container.isEmpty() || take(',');
        if (take(close)) {
            return false;
        }
        require(isSeparated);
        return true;
    }

    private static JsonNode word(String word) throws Invalid {
        try {
            return switch (word) {
                case "True", "true" -> JSON.booleanNode(true);
                case "False", "false" -> JSON.booleanNode(false);
                case "None", "null" -> JSON.nullNode();
                default ->
                    word.matches("[+-]?\\d+")
                            ? JSON.numberNode(new BigInteger(word))
                            : DecimalNode.valueOf(new BigDecimal(word));
            };
        } catch (NumberFormatException e) {
            throw new Invalid();
        }
    }

    private String string(char quote) throws Invalid {
        StringBuilder value = new StringBuilder();
        while (position < text.length()) {
            char next = text.charAt(position++);
            if (next == quote && (quote == '"' || endsValue())) {
                return value.toString();
            }
            if (next == '\\' && position < text.length()) {
                unescape(value);
            } else {
                value.append(next);
            }
        }
        throw new Invalid();
    }

    /** Whether a value may end here. LFM2.5's template does not escape an apostrophe between single quotes. */
    private boolean endsValue() {
        int next = position;
        while (next < text.length() && Character.isWhitespace(text.charAt(next))) {
            next++;
        }
        return next == text.length() || ",:)]}".indexOf(text.charAt(next)) >= 0;
    }

    /** As in Python, an unknown escape keeps its backslash. */
    private void unescape(StringBuilder value) {
        int known = ESCAPES.indexOf(text.charAt(position));
        Matcher code = CODE_POINT.matcher(text).region(position, text.length());
        if (known >= 0) {
            value.append(ESCAPED.charAt(known));
            position++;
        } else if (code.lookingAt()) {
            value.appendCodePoint(Integer.parseInt(code.group().substring(1), 16));
            position = code.end();
        } else {
            value.append('\\');
        }
    }

    private String match(Pattern pattern) throws Invalid {
        skipSpace();
        Matcher matcher = pattern.matcher(text).region(position, text.length());
        require(matcher.lookingAt());
        position = matcher.end();
        return matcher.group();
    }

    private boolean take(char expected) {
        skipSpace();
        boolean found = position < text.length() && text.charAt(position) == expected;
        position += found ? 1 : 0;
        return found;
    }

    private void skipSpace() {
        while (position < text.length() && Character.isWhitespace(text.charAt(position))) {
            position++;
        }
    }

    private static void require(boolean condition) throws Invalid {
        if (!condition) {
            throw new Invalid();
        }
    }
}
