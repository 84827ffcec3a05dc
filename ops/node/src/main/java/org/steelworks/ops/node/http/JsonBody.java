package org.steelworks.ops.node.http;

import static org.steelworks.core.json.Mappers.JSON;

import com.fasterxml.jackson.databind.JsonNode;
import java.io.IOException;
import java.nio.file.InvalidPathException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;

/** A request body that is a JSON object. Validation errors name the offending field. */
record JsonBody(JsonNode object) {
    static final String TIME_LIMIT = "time_limit_seconds";
    static final int MAX_SECONDS = (int) Duration.ofDays(3650).toSeconds();

    static JsonBody of(Call call) {
        try {
            JsonNode body = JSON.readTree(call.body());
            if (body != null && body.isObject()) {
                return new JsonBody(body);
            }
        } catch (IOException e) {
            throw malformed("the body is not valid JSON: " + e.getMessage(), "Send a JSON object");
        }
        throw malformed("the body is not a JSON object", "Send a JSON object");
    }

    /** Parses an optional body. An absent body becomes an empty object. */
    static JsonBody orEmpty(Call call) {
        return call.body().length == 0 ? new JsonBody(JSON.createObjectNode()) : of(call);
    }

    /** Rejects unknown fields. */
    JsonBody rejectUnknownFields(Set<String> knownFields) {
        object.fieldNames().forEachRemaining(field -> {
            if (!knownFields.contains(field)) {
                throw malformed("the field " + field + " is unknown", "Known: " + String.join(", ", knownFields));
            }
        });
        return this;
    }

    JsonNode path(String field) {
        return object.path(field);
    }

    /** Returns a string field, or null if it is absent. */
    String text(String field) {
        JsonNode value = object.path(field);
        if (value.isMissingNode() || value.isNull()) {
            return null;
        }
        if (!value.isTextual()) {
            throw malformed("the field " + field + " is not a string", "Quote it");
        }
        return value.textValue();
    }

    /** Returns a list of strings, which is empty if the field is absent. */
    List<String> texts(String field) {
        JsonNode value = object.path(field);
        List<String> texts = new ArrayList<>();
        value.forEach(element -> texts.add(element.textValue()));
        if (!(value.isMissingNode() || value.isNull() || value.isArray()) || texts.contains(null)) {
            throw malformed("the field " + field + " is not a list of strings", "Give one such as [\"a\", \"b\"]");
        }
        return texts;
    }

    /** Returns an integer field, or {@code fallback} if it is absent. */
    int integer(String field, int fallback) {
        JsonNode value = object.path(field);
        if (value.isMissingNode() || value.isNull()) {
            return fallback;
        }
        if (!value.isInt()) {
            throw malformed("the field " + field + " is not a whole number", "Give a whole number");
        }
        return value.intValue();
    }

    /** Returns a duration of 1 s to ten years, or 0 if the field is absent. */
    long seconds(String field) {
        JsonNode value = object.path(field);
        if (value.isMissingNode() || value.isNull()) {
            return 0;
        }
        if (!value.isInt() || value.intValue() < 1 || value.intValue() > MAX_SECONDS) {
            throw malformed(
                    "the field " + field + " is not a whole number from 1 to " + MAX_SECONDS,
                    "Give a time of at most ten years, or leave it out");
        }
        return value.intValue();
    }

    /** Returns a required integer field. */
    int integer(String field) {
        if (!object.path(field).isInt()) {
            throw malformed("the field " + field + " is missing or not a whole number", "Send {\"" + field + "\": 2}");
        }
        return object.path(field).intValue();
    }

    /** Returns a boolean field, or {@code fallback} if it is absent. A null fallback makes the field required. */
    boolean flag(String field, Boolean fallback) {
        JsonNode value = object.path(field);
        if (fallback != null && (value.isMissingNode() || value.isNull())) {
            return fallback;
        }
        if (!value.isBoolean()) {
            throw malformed(
                    "the field " + field + " is missing or not true or false", "Send {\"" + field + "\": true}");
        }
        return value.booleanValue();
    }

    /** Parses and normalizes a path, which must be absolute. */
    static Path absolute(String text) {
        try {
            Path path = Path.of(text);
            if (path.isAbsolute()) {
                return path.normalize();
            }
        } catch (InvalidPathException e) {
            throw malformed("'" + text + "' is not a valid path", "Give an absolute path");
        }
        throw malformed(
                "'" + text + "' is neither a recipe's text (which has several lines) nor an absolute path",
                "Give an absolute path");
    }

    static ProblemException malformed(String detail, String hint) {
        return ErrorCode.MALFORMED.exception(detail, hint);
    }
}
