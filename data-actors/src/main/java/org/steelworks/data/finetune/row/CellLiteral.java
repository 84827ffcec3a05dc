package org.steelworks.data.finetune.row;

import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.steelworks.data.read.record.RecordParser;

/**
 * Parses a list or object that a table cell holds as text: JSON, or Python's {@code repr} as pandas writes it. That includes
 * NumPy arrays, whose elements have no commas between them. Nothing is evaluated.
 */
public final class CellLiteral {
    private static final JsonNodeFactory JSON = JsonNodeFactory.instance;
    private static final int MAX_DEPTH = 100;
    private static final Pattern START = Pattern.compile("\\s*+(?:[\\[{]|array\\(\\[)");
    private static final Pattern WRAPPER = Pattern.compile("(?:array|list|np\\.\\w{1,12})\\(");
    private static final Pattern WRAPPER_END =
            Pattern.compile("(?:,\\s*+\\w++=(?:\\([0-9, ]*+\\)|[^,)]++)){0,2}\\s*+\\)");
    private static final Pattern WORD = Pattern.compile("[\\w.+-]{1,400}+");

    /** The text is not a literal. */
    private static final class Invalid extends Exception {
        private static final long serialVersionUID = 1L;

        Invalid() {
            super(null, null, false, false);
        }
    }

    private final String text;
    private int position;

    private CellLiteral(String text) {
        this.text = text;
    }

    /** Returns the parsed list or object, or null if the text is neither. */
    public static JsonNode parse(String text) {
        if (!START.matcher(text).lookingAt()) {
            return null;
        }
        try {
            return RecordParser.json().readTree(text);
        } catch (JsonProcessingException notJson) {
            return new CellLiteral(text).parsePython();
        }
    }

    private JsonNode parsePython() {
        try {
            JsonNode value = value(0);
            skipSpace();
            return position == text.length() ? value : null;
        } catch (Invalid e) {
            return null;
        }
    }

    private JsonNode value(int depth) throws Invalid {
        skipSpace();
        if (depth > MAX_DEPTH) {
            throw new Invalid();
        }
        if (match(WRAPPER) != null) {
            JsonNode inner = value(depth + 1);
            require(match(WRAPPER_END) != null);
            return inner;
        }
        String word = match(WORD);
        if (word != null) {
            return word(word);
        }
        char first = next();
        return switch (first) {
            case '[' -> list(']', depth);
            case '(' -> list(')', depth);
            case '{' -> object(depth);
            case '\'', '"' -> JSON.textNode(string(first));
            default -> throw new Invalid();
        };
    }

    private static JsonNode word(String word) throws Invalid {
        try {
            return switch (word) {
                case "None", "nan" -> JSON.nullNode();
                case "True", "np.True_" -> JSON.booleanNode(true);
                case "False", "np.False_" -> JSON.booleanNode(false);
                default -> RecordParser.json().readTree(word.endsWith(".") ? word + "0" : word);
            };
        } catch (JsonProcessingException e) {
            throw new Invalid();
        }
    }

    private JsonNode list(char end, int depth) throws Invalid {
        ArrayNode list = JSON.arrayNode();
        while (!consumeIf(end)) {
            list.add(value(depth + 1));
            consumeIf(',');
        }
        return list;
    }

    /**
     * Parses a dict, omitting keys whose value is None. A DataFrame loaded from Parquet fills in None for every struct
     * key that a row lacks.
     */
    private JsonNode object(int depth) throws Invalid {
        ObjectNode object = JSON.objectNode();
        while (!consumeIf('}')) {
            JsonNode key = value(depth + 1);
            require(key.isValueNode() && consumeIf(':'));
            JsonNode value = value(depth + 1);
            if (!value.isNull()) {
                object.set(key.asText(), value);
            }
            consumeIf(',');
        }
        return object;
    }

    private String string(char quote) throws Invalid {
        StringBuilder string = new StringBuilder();
        for (char c = next(); c != quote; c = next()) {
            if (c != '\\') {
                string.append(c);
                continue;
            }
            char escape = next();
            switch (escape) {
                case 'n' -> string.append('\n');
                case 'r' -> string.append('\r');
                case 't' -> string.append('\t');
                case 'x' -> string.appendCodePoint(hex(2));
                case 'u' -> string.appendCodePoint(hex(4));
                case 'U' -> string.appendCodePoint(hex(8));
                case '\\', '\'', '"' -> string.append(escape);
                default -> string.append('\\').append(escape);
            }
        }
        // Python would join 'it''s' into one string, and repr never writes that
        require(position == text.length() || text.charAt(position) != quote);
        return string.toString();
    }

    private int hex(int digits) throws Invalid {
        int code = 0;
        for (int i = 0; i < digits; i++) {
            int digit = Character.digit(next(), 16);
            code = 16 * code + digit;
            require(digit >= 0 && code <= Character.MAX_CODE_POINT);
        }
        return code;
    }

    private String match(Pattern pattern) {
        Matcher matcher = pattern.matcher(text).region(position, text.length());
        if (!matcher.lookingAt()) {
            return null;
        }
        position = matcher.end();
        return matcher.group();
    }

    private boolean consumeIf(char expected) {
        skipSpace();
        boolean found = position < text.length() && text.charAt(position) == expected;
        position += found ? 1 : 0;
        return found;
    }

    private char next() throws Invalid {
        require(position < text.length());
        return text.charAt(position++);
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
