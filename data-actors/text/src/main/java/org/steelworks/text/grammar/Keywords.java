package org.steelworks.text.grammar;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.BooleanNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Stream;

/** The supported keywords of JSON Schema, and how the keywords of two schemas combine. */
final class Keywords {
    static final List<String> OBJECTS = List.of("properties", "additionalProperties", "required");
    static final List<String> ARRAYS = List.of("items", "prefixItems", "minItems", "maxItems");
    static final List<String> STRINGS = List.of("minLength", "maxLength", "format");
    static final List<String> NUMBERS = List.of("minimum", "maximum", "exclusiveMinimum", "exclusiveMaximum");

    private static final List<String> GENERAL = List.of("type", "enum", "const", "$ref", "allOf", "anyOf", "oneOf");
    /** These depend on their neighbours, so they cannot move into another schema that has one of them. */
    private static final List<String> STRUCTURAL =
            List.of("properties", "additionalProperties", "items", "prefixItems");

    private static final Set<String> ANNOTATIONS = Set.of(
            "title",
            "description",
            "default",
            "examples",
            "example",
            "deprecated",
            "readOnly",
            "writeOnly",
            "nullable",
            "discriminator",
            "$schema",
            "$id",
            "$comment",
            "$defs",
            "definitions");

    private Keywords() {}

    /** A copy of a schema with only the keywords that restrict a value. Refuses those that are not supported. */
    static ObjectNode restricting(JsonNode schema, String place) {
        if (schema.equals(BooleanNode.FALSE)) {
            throw RefusedSchema.unsatisfiable(place, "it is false");
        }
        if (!schema.isObject() && !schema.isBoolean()) {
            throw RefusedSchema.invalid(place, "a schema, which is an object");
        }
        ObjectNode kept = JsonNodeFactory.instance.objectNode();
        for (Map.Entry<String, JsonNode> field : schema.properties()) {
            String name = field.getKey();
            boolean neutral = name.equals("uniqueItems") && field.getValue().equals(BooleanNode.FALSE);
            if (Stream.of(GENERAL, OBJECTS, ARRAYS, STRINGS, NUMBERS).anyMatch(group -> group.contains(name))) {
                kept.set(name, field.getValue());
            } else if (!neutral && !ANNOTATIONS.contains(name) && !name.startsWith("x-")) {
                throw RefusedSchema.unsupported(place, name, ": remove it, and check the answer in the client");
            }
        }
        return kept;
    }

    /** One schema that requires both {@code inner} and the keywords {@code outer} that stand next to its {@code keyword}. */
    static ObjectNode merged(ObjectNode outer, JsonNode inner, String keyword, String place) {
        ObjectNode merged = restricting(inner, place);
        boolean structured = hasAny(merged, STRUCTURAL);
        for (Map.Entry<String, JsonNode> field : outer.properties()) {
            JsonNode own = merged.replace(field.getKey(), field.getValue());
            if ((own != null && !own.equals(field.getValue())) || (structured && STRUCTURAL.contains(field.getKey()))) {
                throw RefusedSchema.unsupported(
                        place, keyword, " where '" + field.getKey() + "' next to it overlaps it: write one schema");
            }
        }
        return merged;
    }

    static boolean hasAny(JsonNode schema, List<String> names) {
        return names.stream().anyMatch(schema::has);
    }
}
