package org.steelworks.data.finetune.column;

import com.fasterxml.jackson.databind.JsonNode;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.steelworks.data.finetune.row.ExampleReader;

/** The kind of value in a cell. It follows from the cell's text, so that it is the same in every file format. */
enum CellType {
    /** A UUID, a hash, a long number or a numbered name such as {@code train_17}. */
    KEY("[0-9]{7,}+|(?=.*[0-9])(?=.*[a-fA-F])[0-9a-fA-F-]{6,}+|<?urn:\\S++|[A-Za-z][\\w:-]*[0-9]"),
    INTEGER("[-+]?[0-9]++(\\.0++)?"),
    DECIMAL("[-+]?[0-9]*+[.,]?[0-9]++([eE][-+]?[0-9]++)?"),
    DATE("([0-9]{4}[-/.][0-9]{1,2}[-/.][0-9]{1,2}|[0-9]{1,2}[-/.][0-9]{1,2}[-/.][0-9]{2,4})([T ][-0-9:.+ ZAPMUTC]*+)?"),
    LINK("[a-z0-9]++://\\S++|[\\w.~-]*+/[!-~]*\\.[a-z][a-z0-9]{0,6}"),
    TEXT(null),
    /** A list of texts or numbers. */
    LIST(null),
    MESSAGES(null),
    /** An object, or a list that holds objects or lists. */
    STRUCTURE(null);

    private static final int MAX_PATTERN_LENGTH = 500;

    private final Pattern pattern;

    CellType(String pattern) {
        this.pattern = pattern == null ? null : Pattern.compile(pattern);
    }

    boolean isContainer() {
        return this == LIST || this == MESSAGES || this == STRUCTURE;
    }

    static CellType of(JsonNode value) {
        if (value.isContainerNode()) {
            if (value.isArray() && !value.path(0).isContainerNode()) {
                return LIST;
            }
            return value.isArray() && ExampleReader.isMessage(value.get(0)) ? MESSAGES : STRUCTURE;
        }
        String text = value.asText().strip();
        return Stream.of(values())
                .filter(type -> type.pattern != null
                        && text.length() <= MAX_PATTERN_LENGTH
                        && type.pattern.matcher(text).matches())
                .findFirst()
                .orElse(TEXT);
    }

    /** The type of nine in ten cells. A column without such a type is text. */
    static CellType common(List<JsonNode> values) {
        Map<CellType, Integer> counts = new EnumMap<>(CellType.class);
        values.forEach(value -> counts.merge(of(value), 1, Integer::sum));
        counts.merge(DECIMAL, counts.getOrDefault(INTEGER, 0), Integer::sum);
        counts.merge(STRUCTURE, counts.getOrDefault(LIST, 0), Integer::sum);
        return Stream.of(values())
                .filter(type -> 10 * counts.getOrDefault(type, 0) >= 9 * Math.max(1, values.size()))
                .findFirst()
                .orElse(TEXT);
    }
}
