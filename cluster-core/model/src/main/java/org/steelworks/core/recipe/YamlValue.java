package org.steelworks.core.recipe;

import java.util.List;
import java.util.Map;

/** A value of a recipe and the place where it stands. */
public sealed interface YamlValue {
    Place place();

    /** The line on which the value begins, from 1. */
    default int line() {
        return place().line();
    }

    /** What a person would call it. */
    String described();

    /** A file's line, or an override. */
    record Place(Origin.Kind kind, String source, int line) {
        Origin origin() {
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
     * @param text as written; null for null
     * @param value as YAML types it: String, Long, BigInteger, Double, Boolean or null
     */
    record Scalar(String text, Object value, Place place) implements YamlValue {
        @Override
        public String described() {
            return text == null
                    ? "null"
                    : "'" + text + "'"
                            + OddSpaces.in(text)
                                    .map(space -> ", which contains " + space)
                                    .orElse("");
        }
    }

    record Items(List<YamlValue> values, Place place) implements YamlValue {
        @Override
        public String described() {
            return "a list of " + values.size();
        }
    }

    record Fields(Map<String, Field> fields, Place place) implements YamlValue {
        @Override
        public String described() {
            return "a map with the keys " + fields.keySet();
        }
    }

    /** A key of a map: where the key itself stands, and its value. */
    record Field(Place keyPlace, YamlValue value) {}
}
