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
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.IntStream;

/**
 * Typed, validated access to a request's JSON fields. A null field counts as absent. Reads are tracked, so that
 * {@link #rejectUnknown} can reject unknown fields by name.
 */
final class RequestFields {
    private static final int MAX_DEPTH = 64;
    private static final Set<String> EMPTY_LIST_PLACEHOLDERS =
            Set.of("{}", "false", "\"none\"", "\"auto\"", "\"text\"");
    private static final JsonMapper JSON = JsonMapper.builder(JsonFactory.builder()
                    .streamReadConstraints(StreamReadConstraints.builder()
                            .maxNestingDepth(MAX_DEPTH)
                            .build())
                    .build())
            .enable(StreamReadFeature.STRICT_DUPLICATE_DETECTION)
            .enable(DeserializationFeature.FAIL_ON_TRAILING_TOKENS)
            .build();

    private final JsonNode object;
    private final String pathPrefix;
    private final Map<String, String> callerPaths;
    private final Set<String> knownFields = new HashSet<>();

    private RequestFields(JsonNode object, String pathPrefix, Map<String, String> callerPaths) {
        this.callerPaths = callerPaths;
        this.object = object;
        this.pathPrefix = pathPrefix;
    }

    static RequestFields of(byte[] body) {
        try {
            JsonNode root = JSON.readTree(body);
            if (root != null && root.isObject()) {
                return new RequestFields(root, "", Map.of());
            }
        } catch (IOException e) {
            throw ApiError.invalid(null, "the body is not valid JSON: " + firstLine(e.getMessage()));
        }
        throw ApiError.invalid(null, "the body is not a JSON object: send {\"model\": …}");
    }

    /**
     * Wraps a request that was translated from another API.
     *
     * @param callerPaths for each field that moved, the path that errors name instead
     */
    static RequestFields translated(JsonNode request, Map<String, String> callerPaths) {
        return new RequestFields(request, "", callerPaths);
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
    static RequestFields nested(JsonNode node, String name) {
        return nested(node, name, Map.of());
    }

    private static RequestFields nested(JsonNode node, String name, Map<String, String> callerPaths) {
        if (!node.isObject()) {
            throw ApiError.invalid(name, name + " must be an object, not " + describe(node));
        }
        return new RequestFields(node, name + ".", callerPaths);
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
    RequestFields object(String name) {
        return nested(
                node(name).orElseThrow(() -> ApiError.invalid(path(name), path(name) + " is missing")),
                path(name),
                callerPaths);
    }

    /**
     * Returns the objects of a list. The result is empty if the field is absent or a placeholder such as
     * {@code "none"}.
     */
    List<RequestFields> objects(String name) {
        JsonNode list = node(name)
                .filter(value -> value.isArray() || !EMPTY_LIST_PLACEHOLDERS.contains(value.toString()))
                .orElseGet(JSON::createArrayNode);
        if (!list.isArray()) {
            throw ApiError.invalid(path(name), path(name) + " must be a list, not " + describe(list));
        }
        return IntStream.range(0, list.size())
                .mapToObj(i -> nested(list.get(i), path(name) + "[" + i + "]", callerPaths))
                .toList();
    }

    /** Returns the required, non-blank {@code "name"} field. */
    String name() {
        return text("name")
                .filter(name -> !name.isBlank())
                .orElseThrow(
                        () -> ApiError.invalid(path("name"), path("name") + " is missing: give the function's name"));
    }

    /** The whole object. */
    JsonNode json() {
        return object;
    }

    /** Returns a field's full path in the request. */
    String path(String name) {
        return callerPaths.getOrDefault(pathPrefix + name, pathPrefix + name);
    }

    /** Returns a field's raw value, or empty if it is absent or null. */
    Optional<JsonNode> node(String name) {
        knownFields.add(name);
        return Optional.ofNullable(object.get(name)).filter(node -> !node.isNull());
    }

    Optional<String> text(String name) {
        return node(name).map(node -> {
            if (!node.isTextual()) {
                throw ApiError.invalid(path(name), path(name) + " must be a string, not " + describe(node));
            }
            return node.textValue();
        });
    }

    boolean flag(String name) {
        return node(name)
                .map(node -> {
                    if (!node.isBoolean()) {
                        throw ApiError.invalid(
                                path(name), path(name) + " must be true or false, not " + describe(node));
                    }
                    return node.booleanValue();
                })
                .orElse(false);
    }

    Optional<Double> number(String name, double min, double max) {
        return node(name).map(node -> {
            double value = node.isNumber() ? node.doubleValue() : Double.NaN;
            if (!(value >= min && value <= max)) {
                throw outOfRange(name, "a number", node, formatNumber(min), formatNumber(max));
            }
            return value;
        });
    }

    Optional<Long> integer(String name, long min, long max) {
        return node(name).map(node -> {
            boolean integral = node.isIntegralNumber()
                    || (node.isNumber() && node.doubleValue() == StrictMath.rint(node.doubleValue()));
            if (!integral || !node.canConvertToLong() || node.longValue() < min || node.longValue() > max) {
                throw outOfRange(name, "a whole number", node, Long.toString(min), Long.toString(max));
            }
            return node.longValue();
        });
    }

    private ApiError outOfRange(String name, String expectedType, JsonNode node, String min, String max) {
        return ApiError.invalid(
                path(name),
                path(name) + " must be " + expectedType + " from " + min + " to " + max + ", not " + describe(node));
    }

    private static String formatNumber(double value) {
        return value == StrictMath.rint(value) ? Long.toString((long) value) : Double.toString(value);
    }

    /** Marks fields as accepted but unused. */
    RequestFields ignore(String... names) {
        knownFields.addAll(Set.of(names));
        return this;
    }

    /** Rejects an unsupported field unless its value is one of {@code neutralValues}. */
    RequestFields rejectUnlessNeutral(String name, String reason, Set<String> neutralValues) {
        Optional<JsonNode> node = node(name);
        if (node.isPresent()
                && !neutralValues.contains(
                        node.get().isNumber()
                                ? formatNumber(node.get().doubleValue())
                                : node.get().toString())) {
            throw ApiError.unsupported(path(name), path(name) + " is not supported: " + reason);
        }
        return this;
    }

    /** Rejects any non-null field that has not been read or ignored. */
    void rejectUnknown() {
        for (Iterator<String> names = object.fieldNames(); names.hasNext(); ) {
            String name = names.next();
            if (!knownFields.contains(name) && !object.get(name).isNull()) {
                throw ApiError.unsupported(
                        path(name),
                        path(name) + " is not supported: omit it; /openapi.json lists the supported fields");
            }
        }
    }

    /** Describes a value briefly for an error message. */
    static String describe(JsonNode node) {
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
