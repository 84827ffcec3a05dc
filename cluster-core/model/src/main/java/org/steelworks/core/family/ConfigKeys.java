package org.steelworks.core.family;

import com.fasterxml.jackson.databind.JsonNode;
import java.util.function.Predicate;

/** Typed access to the keys of a {@code config.json}, or of an object in it. Errors name the key and its value. */
final class ConfigKeys {
    private final JsonNode object;
    private final String prefix;

    ConfigKeys(JsonNode object) {
        this(object, "");
    }

    private ConfigKeys(JsonNode object, String prefix) {
        this.object = object;
        this.prefix = prefix;
    }

    /** Returns an accessor for the nested object under {@code key}. */
    ConfigKeys nested(String key) {
        return new ConfigKeys(object.path(key), prefix + key + ".");
    }

    JsonNode get(String key) {
        return object.path(key);
    }

    /** Whether the key has a value other than null. */
    boolean has(String key) {
        return object.hasNonNull(key);
    }

    /** Whether the key is there with the value null, which transformers treats differently from an absent key. */
    boolean isNull(String key) {
        return object.path(key).isNull();
    }

    /** Fails unless the key has a value. */
    ConfigKeys require(String key, String reason) {
        if (!has(key)) {
            throw new IllegalArgumentException("key " + prefix + key + " is missing: " + reason);
        }
        return this;
    }

    String text(String key, String defaultValue) {
        return hasTyped(key, JsonNode::isTextual, "a string") ? get(key).asText() : defaultValue;
    }

    int integer(String key, int defaultValue) {
        return hasTyped(key, ConfigKeys::isInt, "a whole number") ? get(key).intValue() : defaultValue;
    }

    double number(String key, double defaultValue) {
        return hasTyped(key, JsonNode::isNumber, "a number") ? get(key).doubleValue() : defaultValue;
    }

    boolean bool(String key, boolean defaultValue) {
        return hasTyped(key, JsonNode::isBoolean, "true or false") ? get(key).booleanValue() : defaultValue;
    }

    /** Returns whether the key has a non-null value. Throws if the value has the wrong type. */
    private boolean hasTyped(String key, Predicate<JsonNode> type, String expected) {
        if (has(key) && !type.test(get(key))) {
            throw invalid(key, expected + " is expected");
        }
        return has(key);
    }

    /**
     * Returns a token ID, or the first ID of a list. Returns -1 for a null value and {@code defaultValue} for an absent
     * key.
     */
    int tokenId(String key, int defaultValue) {
        if (!has(key)) {
            return isNull(key) ? -1 : defaultValue;
        }
        JsonNode value = get(key).isArray() ? get(key).path(0) : get(key);
        if (value.isNull()) {
            return -1;
        }
        if (!isInt(value) || value.intValue() < 0) {
            throw invalid(key, "a token id is expected");
        }
        return value.intValue();
    }

    private static boolean isInt(JsonNode value) {
        return value.isIntegralNumber() && value.canConvertToInt();
    }

    IllegalArgumentException invalid(String key, String advice) {
        return invalid(key, get(key), advice);
    }

    IllegalArgumentException invalid(String key, Object value, String advice) {
        return new IllegalArgumentException("key " + prefix + key + " is " + value + ": " + advice);
    }
}
