package org.steelworks.data.finetune.row;

import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import java.util.regex.Pattern;
import org.steelworks.data.read.record.RecordParser;
import org.steelworks.text.chat.PythonLiteral;
import org.steelworks.text.chat.template.value.PythonFormat;

/**
 * Parses a list or object that a table cell holds as text: JSON, or Python's {@code repr} as pandas writes it. That includes
 * NumPy arrays, whose elements have no commas between them. Nothing is evaluated.
 */
public final class CellLiteral extends PythonLiteral {
    private static final JsonNodeFactory JSON = JsonNodeFactory.instance;
    private static final Pattern START = Pattern.compile("\\s*+(?:[\\[{]|array\\(\\[)");
    private static final Pattern WRAPPER = Pattern.compile("(?:array|list|np\\.\\w{1,12})\\(");
    private static final Pattern WRAPPER_END =
            Pattern.compile("(?:,\\s*+\\w++=(?:\\([0-9, ]*+\\)|[^,)]++)){0,2}\\s*+\\)");

    private CellLiteral(String text) {
        super(text);
    }

    /** Returns the parsed list or object, or null if the text is neither. */
    public static JsonNode parse(String text) {
        if (!START.matcher(text).lookingAt()) {
            return null;
        }
        try {
            return RecordParser.json().readTree(text);
        } catch (JsonProcessingException notJson) {
            return new CellLiteral(text).read().orElse(null);
        }
    }

    @Override
    protected JsonNode value(int depth) throws Invalid {
        skipSpace();
        if (depth <= PythonFormat.MAX_NESTING && match(WRAPPER).isPresent()) {
            JsonNode inner = value(depth + 1);
            require(match(WRAPPER_END).isPresent());
            return inner;
        }
        JsonNode value = super.value(depth);
        if (value.isObject()) {
            // A DataFrame loaded from Parquet fills in None for every struct key that a row lacks.
            value.properties().removeIf(field -> field.getValue().isNull());
        }
        return value;
    }

    @Override
    protected JsonNode otherWord(String word) throws Invalid {
        try {
            return switch (word) {
                case "nan" -> JSON.nullNode();
                case "np.True_" -> JSON.booleanNode(true);
                case "np.False_" -> JSON.booleanNode(false);
                default -> RecordParser.json().readTree(word.endsWith(".") ? word + "0" : word);
            };
        } catch (JsonProcessingException e) {
            throw new Invalid();
        }
    }

    @Override
    protected boolean needsCommas() {
        return false;
    }

    /** Keeps the backslash of LaTeX's commands. A malformed code point makes the cell plain text. */
    @Override
    protected String otherEscape(char escape) throws Invalid {
        require("xuU".indexOf(escape) < 0);
        return "\\" + escape;
    }
}
