package org.steelworks.ops.node.http;

import static org.steelworks.core.json.Mappers.JSON;

import com.fasterxml.jackson.databind.JsonNode;
import java.io.IOException;
import java.nio.file.InvalidPathException;
import java.nio.file.Path;
import java.util.Set;

/** The body of a request, a JSON object. What is wrong with it is refused with the field's name. */
record JsonBody(JsonNode object) {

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

    /** The same for a request that may come without one. */
    static JsonBody orEmpty(Call call) {
        return call.body().length == 0 ? new JsonBody(JSON.createObjectNode()) : of(call);
    }

    /** Refuses fields that nobody reads. */
    JsonBody only(Set<String> known) {
        object.fieldNames().forEachRemaining(field -> {
            if (!known.contains(field)) {
                throw malformed("the field " + field + " is unknown", "Known: " + String.join(", ", known));
            }
        });
        return this;
    }

    JsonNode path(String field) {
        return object.path(field);
    }

    /** A text, null where it is absent. */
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

    /** A whole number, {@code fallback} where it is absent. */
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

    /** A whole number that must be there. */
    int integer(String field) {
        if (!object.path(field).isInt()) {
            throw malformed("the field " + field + " is missing or not a whole number", "Send {\"" + field + "\": 2}");
        }
        return object.path(field).intValue();
    }

    /** True or false, {@code fallback} where it is absent; null: it must be there. */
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

    /** An absolute path. */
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
