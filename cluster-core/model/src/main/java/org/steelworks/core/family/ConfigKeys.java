package org.steelworks.core.family;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.MissingNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Predicate;

/** Typed access to the keys of a {@code config.json}, or of an object in it. Errors name the key and its value. */
final class ConfigKeys {
    private final JsonNode object;
    private final JsonNode defaults;
    private final String prefix;

    ConfigKeys(JsonNode object) {
        this(object, MissingNode.getInstance(), "");
    }

    private ConfigKeys(JsonNode object, JsonNode defaults, String prefix) {
        this.object = object;
        this.defaults = defaults;
        this.prefix = prefix;
    }

    /** Returns an accessor for the nested object under {@code key}. */
    ConfigKeys nested(String key) {
        return new ConfigKeys(get(key), MissingNode.getInstance(), prefix + key + ".");
    }

    /** Returns an accessor in which these values stand for keys that are absent or null. */
    ConfigKeys withDefaults(JsonNode values) {
        return new ConfigKeys(object, values, prefix);
    }

    /** Returns a copy in which the key has this value. */
    ConfigKeys with(String key, JsonNode value) {
        return new ConfigKeys(copy().set(key, value), defaults, prefix);
    }

    /** Returns a copy without the key. */
    ConfigKeys without(String key) {
        return new ConfigKeys(copy().remove(List.of(key)), defaults, prefix);
    }

    /** Returns a copy in which the value of {@code alias}, if there is one, replaces that of {@code key}. */
    ConfigKeys overriddenBy(String alias, String key) {
        return has(alias) ? with(key, get(alias)) : this;
    }

    /** Returns a shallow copy of the object, without the defaults. */
    ObjectNode copy() {
        ObjectNode copy = JsonNodeFactory.instance.objectNode();
        return object instanceof ObjectNode given ? copy.setAll(given) : copy;
    }

    JsonNode get(String key) {
        return object.hasNonNull(key) || !defaults.has(key) ? object.path(key) : defaults.get(key);
    }

    /** The key's name in messages, after those of the objects around it. */
    String path(String key) {
        return prefix + key;
    }

    /** Whether the key has a value other than null. */
    boolean has(String key) {
        return object.hasNonNull(key) || defaults.hasNonNull(key);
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
        return hasTyped(key, JsonNode::isNumber, "a number")
                        && hasTyped(key, value -> Double.isFinite(value.doubleValue()), "a finite number")
                ? get(key).doubleValue()
                : defaultValue;
    }

    int positiveInteger(String key, int defaultValue) {
        if (has(key) && integer(key, 0) < 1) {
            throw invalid(key, "a positive number is expected");
        }
        return integer(key, defaultValue);
    }

    double positive(String key, double defaultValue) {
        double value = number(key, defaultValue);
        if (has(key) && value <= 0) {
            throw invalid(key, "a positive number is expected");
        }
        return value;
    }

    /** Returns a list of numbers, which is empty if the key has no value. */
    List<Double> numbers(String key) {
        List<Double> numbers = new ArrayList<>();
        if (hasTyped(key, JsonNode::isArray, "a list of numbers")) {
            for (JsonNode element : get(key)) {
                if (!element.isNumber()) {
                    throw invalid(key, "a list of numbers is expected");
                }
                numbers.add(element.doubleValue());
            }
        }
        return numbers;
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
        if (!has(key) || isNull(key)) {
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
