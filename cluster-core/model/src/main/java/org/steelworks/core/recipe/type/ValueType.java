package org.steelworks.core.recipe.type;

import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import java.nio.file.Path;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.steelworks.core.recipe.yaml.YamlValue;
import org.steelworks.core.recipe.yaml.YamlValue.Location;
import org.steelworks.core.recipe.yaml.YamlValue.Scalar;

/**
 * The type of a recipe key. It parses and writes values, and describes the allowed values in prose and as JSON Schema.
 */
public interface ValueType {
    JsonNodeFactory JSON = JsonNodeFactory.instance;

    /** Reads a value; relative paths are resolved against {@code folder}. */
    @Nullable
    Object read(YamlValue value, Path folder) throws InvalidValueException;

    /** Completes the sentence "it must be …". */
    String describeAllowed();

    /** Formats a value as YAML that {@link #read} can parse. */
    default String write(Object value) {
        return String.valueOf(value);
    }

    ObjectNode schema();

    /** Thrown for an invalid value. The message completes the sentence "the value …". */
    final class InvalidValueException extends Exception {
        private final transient Location location;

        public InvalidValueException(Location location, @Nullable String message) {
            super(message);
            this.location = location;
        }

        public Location location() {
            return location;
        }
    }

    static String scalar(YamlValue value) throws InvalidValueException {
        if (value instanceof Scalar scalar && scalar.text() != null) {
            return scalar.text();
        }
        throw new InvalidValueException(value.location(), "is " + value.describe());
    }

    static String quoted(String text) {
        return JSON.textNode(text).toString();
    }

    static ObjectNode schemaOfType(String type) {
        return JSON.objectNode().put("type", type);
    }

    static ObjectNode text(boolean nullable) {
        return nullable
                ? JSON.objectNode().set("type", JSON.arrayNode().add("string").add("null"))
                : schemaOfType("string");
    }

    static ObjectNode anyOf(ObjectNode first, ObjectNode second) {
        return JSON.objectNode().set("anyOf", JSON.arrayNode().add(first).add(second));
    }

    static List<YamlValue> items(YamlValue value) throws InvalidValueException {
        if (value instanceof YamlValue.Sequence items) {
            return items.values();
        }
        throw new InvalidValueException(value.location(), "is " + value.describe());
    }
}
