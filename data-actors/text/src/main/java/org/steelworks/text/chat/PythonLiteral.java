package org.steelworks.text.chat;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.DecimalNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import java.math.BigDecimal;
import java.math.BigInteger;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.steelworks.text.chat.template.value.PythonFormat;

/** Parses a literal of Python or JSON. Nothing is evaluated. A subclass reads a dialect. */
public class PythonLiteral {
    private static final JsonNodeFactory JSON = JsonNodeFactory.instance;
    private static final Pattern KEYWORD = Pattern.compile("[^\\s=,()'\"]++");
    private static final Pattern WORD = Pattern.compile("[\\w.+-]{1,400}+");
    private static final Pattern CODE_POINT =
            Pattern.compile("x\\p{XDigit}{2}|u\\p{XDigit}{4}|U00(?:0\\p{XDigit}|10)\\p{XDigit}{4}");

    /** The text is malformed. */
    protected static final class Invalid extends Exception {
        private static final long serialVersionUID = 1L;

        public Invalid() {
            super(null, null, false, false);
        }
    }

    private final String text;
    private int position;

    protected PythonLiteral(String text) {
        this.text = text;
    }

    /** Returns empty if the text is anything but one literal. */
    protected final Optional<JsonNode> read() {
        try {
            return atEnd(value(0));
        } catch (Invalid e) {
            return Optional.empty();
        }
    }

    /** Reads keyword arguments in parentheses as an object. Returns empty if the text is anything else. */
    final Optional<JsonNode> readArguments() {
        try {
            ObjectNode arguments = JSON.objectNode();
            require(take('('));
            while (hasItem(')', arguments)) {
                skipSpace();
                String name = match(KEYWORD).orElseThrow(Invalid::new);
                require(!arguments.has(name) && take('='));
                arguments.set(name, value(0));
            }
            return atEnd(arguments);
        } catch (Invalid e) {
            return Optional.empty();
        }
    }

    private Optional<JsonNode> atEnd(JsonNode value) {
        skipSpace();
        return position == text.length() ? Optional.of(value) : Optional.empty();
    }

    protected JsonNode value(int depth) throws Invalid {
        require(depth <= PythonFormat.MAX_NESTING);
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
        String word = match(WORD).orElseThrow(Invalid::new);
        return switch (word) {
            case "True", "true" -> JSON.booleanNode(true);
            case "False", "false" -> JSON.booleanNode(false);
            case "None", "null" -> JSON.nullNode();
            default -> otherWord(word);
        };
    }

    /** Reads a word that is no constant of Python or JSON. A number keeps all its digits. */
    protected JsonNode otherWord(String word) throws Invalid {
        try {
            return word.matches("[+-]?\\d+")
                    ? JSON.numberNode(new BigInteger(word))
                    : DecimalNode.valueOf(new BigDecimal(word));
        } catch (NumberFormatException e) {
            throw new Invalid();
        }
    }

    protected boolean needsCommas() {
        return true;
    }

    /** Skips the comma before the next item of a container, or else its closing bracket. */
    private boolean hasItem(char close, JsonNode container) throws Invalid {
        boolean isSeparated = container.isEmpty() || take(',');
        if (take(close)) {
            return false;
        }
        require(isSeparated || !needsCommas());
        return true;
    }

    private String string(char quote) throws Invalid {
        StringBuilder value = new StringBuilder();
        for (char next = next(); next != quote; next = next()) {
            if (next == '\\') {
                value.append(escaped());
            } else {
                value.append(next);
            }
        }
        // Python would join 'it''s' into one string, and repr never writes that
        require(position == text.length() || text.charAt(position) != quote);
        return value.toString();
    }

    private String escaped() throws Invalid {
        Optional<String> code = match(CODE_POINT);
        if (code.isPresent()) {
            return Character.toString(Integer.parseInt(code.get().substring(1), 16));
        }
        char escape = next();
        return switch (escape) {
            case 'n' -> "\n";
            case 'r' -> "\r";
            case 't' -> "\t";
            case '\\', '\'', '"' -> String.valueOf(escape);
            default -> otherEscape(escape);
        };
    }

    /** Reads an escape that Python's {@code repr} does not write. As in Python, an unknown one keeps its backslash. */
    protected String otherEscape(char escape) throws Invalid {
        return switch (escape) {
            case '/' -> "/";
            case 'b' -> "\b";
            case 'f' -> "\f";
            default -> "\\" + escape;
        };
    }

    /** Reads the text at the current position if it matches. */
    protected final Optional<String> match(Pattern pattern) {
        Matcher matcher = pattern.matcher(text).region(position, text.length());
        if (!matcher.lookingAt()) {
            return Optional.empty();
        }
        position = matcher.end();
        return Optional.of(matcher.group());
    }

    private boolean take(char expected) {
        skipSpace();
        boolean found = position < text.length() && text.charAt(position) == expected;
        position += found ? 1 : 0;
        return found;
    }

    private char next() throws Invalid {
        require(position < text.length());
        return text.charAt(position++);
    }

    protected final void skipSpace() {
        while (position < text.length() && Character.isWhitespace(text.charAt(position))) {
            position++;
        }
    }

    protected static void require(boolean condition) throws Invalid {
        if (!condition) {
            throw new Invalid();
        }
    }
}
