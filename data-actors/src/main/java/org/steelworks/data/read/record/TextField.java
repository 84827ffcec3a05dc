package org.steelworks.data.read.record;

import com.fasterxml.jackson.databind.JsonNode;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * The field that holds a record's text.
 *
 * @param name a key, a column or a dotted path into nested objects. A literal key with dots takes precedence over the
 *     path. In a comma-separated list, the first field that the record has is used
 */
public record TextField(String name) {
    /** The default field, which output documents also use. */
    public static final TextField TEXT = new TextField("text");

    public TextField {
        if (name.replace(",", "").isBlank()) {
            throw new IllegalArgumentException("the text field has no name; give a key or column, such as text");
        }
    }

    /** Returns the field's value, or empty if it is missing. The value may be JSON null or another non-string. */
    public Optional<JsonNode> findIn(JsonNode record) {
        for (String candidate : names()) {
            JsonNode value = findIn(record, candidate);
            if (!value.isMissingNode()) {
                return Optional.of(value);
            }
        }
        return Optional.empty();
    }

    private static JsonNode findIn(JsonNode record, String name) {
        if (record.has(name)) {
            return record.get(name);
        }
        JsonNode value = record;
        for (String key : name.split("\\.", -1)) {
            value = value.path(key);
        }
        return value;
    }

    /** The name that takes precedence over the others. */
    String firstName() {
        return names().get(0);
    }

    private List<String> names() {
        List<String> names = new ArrayList<>();
        for (String candidate : name.split(",", -1)) {
            if (!candidate.isBlank()) {
                names.add(candidate.strip());
            }
        }
        return names;
    }

    /** The table columns that may contain the field. */
    public List<String> columns() {
        return names().stream()
                .flatMap(fieldName -> Stream.of(fieldName, fieldName.split("\\.", -1)[0]))
                .distinct()
                .toList();
    }
}
