package org.steelworks.data.read.record;

import com.fasterxml.jackson.databind.JsonNode;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;

/** Access to the fields of a record that says what is wrong with them. */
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

    /** The text under {@code key}; null reads as empty, as the original has it. */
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

    /** The names of the fields that hold a text, a list or an object, but for those that are read. */
    public static List<String> besides(JsonNode object, String... read) {
        List<String> names = new ArrayList<>();
        object.fields().forEachRemaining(field -> {
            JsonNode value = field.getValue();
            boolean holds =
                    value.isTextual() ? !value.textValue().isBlank() : value.isContainerNode() && !value.isEmpty();
            if (holds && !List.of(read).contains(field.getKey())) {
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
