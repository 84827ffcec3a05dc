package org.steelworks.ops.serve;

import com.fasterxml.jackson.core.JsonFactory;
import com.fasterxml.jackson.core.StreamReadConstraints;
import com.fasterxml.jackson.core.StreamReadFeature;
import com.fasterxml.jackson.databind.DeserializationFeature;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.json.JsonMapper;
import java.io.IOException;
import java.util.HashSet;
import java.util.Iterator;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.IntStream;

/**
 * Typed, validated access to a request's JSON fields. A null field counts as absent. Reads are tracked, so that
 * {@link #refuseOthers} can reject unknown fields by name.
 */
final class Fields {
    private static final int DEEPEST = 64;
    private static final Set<String> EMPTY = Set.of("{}", "false", "\"none\"", "\"auto\"", "\"text\"");
    private static final JsonMapper JSON = JsonMapper.builder(JsonFactory.builder()
                    .streamReadConstraints(StreamReadConstraints.builder()
                            .maxNestingDepth(DEEPEST)
                            .build())
                    .build())
            .enable(StreamReadFeature.STRICT_DUPLICATE_DETECTION)
            .enable(DeserializationFeature.FAIL_ON_TRAILING_TOKENS)
            .build();

    private final JsonNode object;
    private final String place;
    private final Set<String> known = new HashSet<>();

    private Fields(JsonNode object, String place) {
        this.object = object;
        this.place = place;
    }

    static Fields of(byte[] body) {
        try {
            JsonNode read = JSON.readTree(body);
            if (read != null && read.isObject()) {
                return new Fields(read, "");
            }
        } catch (IOException e) {
            throw ApiError.invalid(null, "the body is not valid JSON: " + firstLine(e.getMessage()));
        }
        throw ApiError.invalid(null, "the body is not a JSON object: send {\"model\": …}");
    }

    private static String firstLine(String message) {
        return message == null
                ? "it cannot be read"
                : message.lines().findFirst().orElse("it cannot be read");
    }

    /**
     * Wraps a nested object.
     *
     * @param name its path in the request, such as {@code messages[2]}
     */
    static Fields inside(JsonNode node, String name) {
        if (!node.isObject()) {
            throw ApiError.invalid(name, name + " must be an object, not " + kind(node));
        }
        return new Fields(node, name + ".");
    }

    /** Parses a string as JSON. Returns empty if it is invalid. */
    static Optional<JsonNode> parse(String text) {
        try {
            return Optional.of(JSON.readTree(text));
        } catch (IOException e) {
            return Optional.empty();
        }
    }

    /** The fields of an object that must be present. */
    Fields object(String name) {
        return inside(node(name).orElseThrow(() -> ApiError.invalid(at(name), at(name) + " is missing")), at(name));
    }

    /**
     * Returns the objects of a list. The result is empty if the field is absent or a placeholder such as
     * {@code "none"}.
     */
    List<Fields> objects(String name) {
        JsonNode list = node(name)
                .filter(given -> given.isArray() || !EMPTY.contains(given.toString()))
                .orElseGet(JSON::createArrayNode);
        if (!list.isArray()) {
            throw ApiError.invalid(at(name), at(name) + " must be a list, not " + kind(list));
        }
        return IntStream.range(0, list.size())
                .mapToObj(i -> inside(list.get(i), at(name) + "[" + i + "]"))
                .toList();
    }

    /** The field {@code name}, which must not be blank. */
    String name() {
        return text("name")
                .filter(name -> !name.isBlank())
                .orElseThrow(() -> ApiError.invalid(at("name"), at("name") + " is missing: give the function's name"));
    }

    /** The whole object. */
    JsonNode json() {
        return object;
    }

    /** Returns a field's full path in the request. */
    String at(String name) {
        return place + name;
    }

    /** Returns a field's raw value, or empty if it is absent or null. */
    Optional<JsonNode> node(String name) {
        known.add(name);
        return Optional.ofNullable(object.get(name)).filter(node -> !node.isNull());
    }

    Optional<String> text(String name) {
        return node(name).map(node -> {
            if (!node.isTextual()) {
                throw ApiError.invalid(at(name), at(name) + " must be a string, not " + kind(node));
            }
            return node.textValue();
        });
    }

    boolean flag(String name) {
        return node(name)
                .map(node -> {
                    if (!node.isBoolean()) {
                        throw ApiError.invalid(at(name), at(name) + " must be true or false, not " + kind(node));
                    }
                    return node.booleanValue();
                })
                .orElse(false);
    }

    Optional<Double> number(String name, double least, double most) {
        return node(name).map(node -> {
            double value = node.isNumber() ? node.doubleValue() : Double.NaN;
            if (!(value >= least && value <= most)) {
                throw outside(name, "a number", node, plain(least), plain(most));
            }
            return value;
        });
    }

    Optional<Long> whole(String name, long least, long most) {
        return node(name).map(node -> {
            boolean whole = node.isIntegralNumber()
                    || (node.isNumber() && node.doubleValue() == StrictMath.rint(node.doubleValue()));
            if (!whole || !node.canConvertToLong() || node.longValue() < least || node.longValue() > most) {
                throw outside(name, "a whole number", node, Long.toString(least), Long.toString(most));
            }
            return node.longValue();
        });
    }

    private ApiError outside(String name, String what, JsonNode node, String least, String most) {
        return ApiError.invalid(
                at(name), at(name) + " must be " + what + " from " + least + " to " + most + ", not " + kind(node));
    }

    private static String plain(double value) {
        return value == StrictMath.rint(value) ? Long.toString((long) value) : Double.toString(value);
    }

    /** Marks fields as accepted but unused. */
    Fields ignore(String... names) {
        known.addAll(Set.of(names));
        return this;
    }

    /** Rejects an unsupported field unless its value is one of {@code harmless}. */
    Fields refuse(String name, String why, Set<String> harmless) {
        Optional<JsonNode> node = node(name);
        if (node.isPresent()
                && !harmless.contains(
                        node.get().isNumber()
                                ? plain(node.get().doubleValue())
                                : node.get().toString())) {
            throw ApiError.unsupported(at(name), at(name) + " is not supported: " + why);
        }
        return this;
    }

    /** Rejects any non-null field that has not been read or ignored. */
    void refuseOthers() {
        for (Iterator<String> names = object.fieldNames(); names.hasNext(); ) {
            String name = names.next();
            if (!known.contains(name) && !object.get(name).isNull()) {
                throw ApiError.unsupported(
                        at(name), at(name) + " is not supported: omit it; /openapi.json lists the supported fields");
            }
        }
    }

    /** Describes a value briefly for an error message. */
    static String kind(JsonNode node) {
        return switch (node.getNodeType()) {
            case ARRAY -> "a list";
            case OBJECT -> "an object";
            case STRING -> "a text";
            default -> {
                String text = node.toString();
                yield text.length() > 40 ? text.substring(0, 40) + "…" : text;
            }
        };
    }
}
