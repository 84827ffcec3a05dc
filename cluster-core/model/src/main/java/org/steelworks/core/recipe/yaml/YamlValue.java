package org.steelworks.core.recipe.yaml;

import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** A parsed YAML value and its source location. */
public sealed interface YamlValue {
    Location location();

    /** The line on which the value begins, from 1. */
    default int line() {
        return location().line();
    }

    /** Describes the value for an error message. */
    String describe();

    /** A source location: a line in a file, or an override. */
    record Location(Origin.Kind kind, String source, int line) {
        public Origin origin() {
            return new Origin(kind, toString());
        }

        @Override
        public String toString() {
            return kind == Origin.Kind.FILE ? source + ":" + line : source;
        }
    }

    /**
     * A string, number, boolean or null.
     *
     * @param text the source text, or null for a YAML null
     * @param value the parsed value: String, Long, BigInteger, Double, Boolean or null
     */
    record Scalar(@Nullable String text, @Nullable Object value, Location location) implements YamlValue {
        @Override
        public String describe() {
            return text == null
                    ? "null"
                    : "'" + text + "'"
                            + LookalikeSpaces.findIn(text)
                                    .map(space -> ", which contains " + space)
                                    .orElse("");
        }
    }

    record Sequence(List<YamlValue> values, Location location) implements YamlValue {
        @Override
        public String describe() {
            return "a list of " + values.size();
        }
    }

    record Mapping(Map<String, Field> fields, Location location) implements YamlValue {
        @Override
        public String describe() {
            return "a map with the keys " + fields.keySet();
        }
    }

    /** A map entry: the key's location and the value. */
    record Field(Location keyLocation, YamlValue value) {}
}
