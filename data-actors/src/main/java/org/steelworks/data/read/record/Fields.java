package org.steelworks.data.read.record;

import com.fasterxml.jackson.databind.JsonNode;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;

/** Accessors for JSON fields that throw descriptive errors if a field is missing or has the wrong type. */
public final class Fields {
    private Fields() {}

    public static JsonNode required(JsonNode object, String key) throws MalformedRecord {
        JsonNode value = object.get(key);
        if (value == null) {
            throw new MalformedRecord(
                    object.isObject()
                            ? "key \"" + key + "\" is missing"
                            : "expected an object with \"" + key + "\", found " + kind(object));
        }
        return value;
    }

    /** Returns the string under {@code key}. JSON null becomes an empty string, as in Steel-LLM. */
    public static String text(JsonNode object, String key) throws MalformedRecord {
        JsonNode value = required(object, key);
        if (value.isNull()) {
            return "";
        }
        if (!value.isTextual()) {
            throw new MalformedRecord("key \"" + key + "\" is " + kind(value) + ", expected a string");
        }
        return value.textValue();
    }

    public static JsonNode list(JsonNode object, String key) throws MalformedRecord {
        JsonNode value = required(object, key);
        if (!value.isArray()) {
            throw new MalformedRecord("key \"" + key + "\" is " + kind(value) + ", expected a list");
        }
        return value;
    }

    /** Returns the names of the fields with a non-empty string, list or object, except those in {@code usedKeys}. */
    public static List<String> nonEmptyExcept(JsonNode object, String... usedKeys) {
        List<String> names = new ArrayList<>();
        object.fields().forEachRemaining(field -> {
            JsonNode value = field.getValue();
            boolean hasContent =
                    value.isTextual() ? !value.textValue().isBlank() : value.isContainerNode() && !value.isEmpty();
            if (hasContent && !List.of(usedKeys).contains(field.getKey())) {
                names.add(field.getKey());
            }
        });
        return names;
    }

    public static String kind(JsonNode value) {
        String name = value.getNodeType().name().toLowerCase(Locale.ROOT);
        return value.isNull() ? "null" : name.matches("[aeiou].*") ? "an " + name : "a " + name;
    }
}
