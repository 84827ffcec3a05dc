package org.steelworks.text.grammar;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.BooleanNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import com.fasterxml.jackson.databind.node.POJONode;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Stream;
import org.steelworks.text.grammar.StringSchemas.Condition;

/** The supported keywords of JSON Schema, and how the keywords of two schemas combine. */
final class Keywords {
    static final List<String> OBJECT_KEYWORDS = List.of(
            "properties",
            "additionalProperties",
            "required",
            "propertyNames",
            "patternProperties",
            "minProperties",
            "maxProperties");
    static final List<String> ARRAY_KEYWORDS = List.of("items", "prefixItems", "minItems", "maxItems", "uniqueItems");
    static final List<String> STRING_KEYWORDS = List.of("minLength", "maxLength", "format", "pattern");
    static final List<String> NUMBER_KEYWORDS =
            List.of("minimum", "maximum", "exclusiveMinimum", "exclusiveMaximum", "multipleOf");

    private static final List<String> GENERAL = List.of("type", "enum", "const", "$ref", "allOf", "anyOf", "oneOf");
    /**
     * The meaning of these keywords depends on their siblings, so they cannot be merged into a schema that has one of
     * them.
     */
    private static final List<String> STRUCTURAL =
            List.of("properties", "additionalProperties", "patternProperties", "items", "prefixItems");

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
            "id",
            "contentEncoding",
            "contentMediaType",
            "$comment",
            "$defs",
            "definitions");

    /** Pydantic writes its own names for the bounds of a union or of a type with a validator. */
    private static final Map<String, String> ALIASES =
            Map.of("ge", "minimum", "le", "maximum", "gt", "exclusiveMinimum", "lt", "exclusiveMaximum");

    /** The value of {@code pattern} in a merged schema. */
    private record Conditions(List<Condition> all) {}

    private Keywords() {}

    /**
     * Returns a copy of a schema with only its constraint keywords, without annotations. Throws for unsupported
     * keywords.
     */
    static ObjectNode constraintsOf(JsonNode schema, String path) {
        JsonNode not = schema.path("not");
        if (schema.equals(BooleanNode.FALSE) || not.booleanValue() || (not.isObject() && not.isEmpty())) {
            throw RefusedSchema.unsatisfiable(path, "it allows no value");
        }
        if (!schema.isObject() && !schema.isBoolean()) {
            throw RefusedSchema.invalid(path, "a schema, which is an object");
        }
        ObjectNode kept = JsonNodeFactory.instance.objectNode();
        for (Map.Entry<String, JsonNode> field : schema.properties()) {
            String name = standardName(field.getKey(), schema);
            if (name.equals("additionalItems")
                    || (name.equals("uniqueItems") && field.getValue().equals(BooleanNode.FALSE))) {
                continue;
            }
            if (Stream.of(GENERAL, OBJECT_KEYWORDS, ARRAY_KEYWORDS, STRING_KEYWORDS, NUMBER_KEYWORDS)
                    .anyMatch(group -> group.contains(name))) {
                kept.set(name, field.getValue());
            } else if (!ANNOTATIONS.contains(name) && !name.startsWith("x-")) {
                throw RefusedSchema.unsupported(path, name, ": remove it, and check the answer in the client");
            }
        }
        return kept;
    }

    /** The name of a keyword in draft 2020-12. Draft 7 writes a tuple with items and additionalItems. */
    private static String standardName(String name, JsonNode schema) {
        if (schema.path("items").isArray()
                && !schema.has("prefixItems")
                && (name.equals("items") || name.equals("additionalItems"))) {
            return name.equals("items") ? "prefixItems" : "items";
        }
        return ALIASES.containsKey(name) && schema.get(name).isNumber() && !schema.has(ALIASES.get(name))
                ? ALIASES.get(name)
                : name;
    }

    /**
     * Merges the subschema {@code inner} of {@code keyword} with that keyword's siblings, {@code outer}. The result
     * requires both.
     */
    static ObjectNode merged(ObjectNode outer, JsonNode inner, String keyword, String path) {
        ObjectNode merged = constraintsOf(inner, path);
        boolean structured = hasAny(merged, STRUCTURAL);
        boolean joinable = hasOnlyProperties(merged) && hasOnlyProperties(outer);
        for (Map.Entry<String, JsonNode> field : outer.properties()) {
            String name = field.getKey();
            JsonNode innerValue = merged.get(name);
            JsonNode combined = innerValue == null || innerValue.equals(field.getValue())
                    ? field.getValue()
                    : intersect(name, field.getValue(), innerValue, path);
            if (combined == null || (structured && !joinable && STRUCTURAL.contains(name))) {
                throw RefusedSchema.unsupported(
                        path, keyword, " where '" + name + "' next to it overlaps it: write one schema");
            }
            merged.set(name, combined);
        }
        return merged;
    }

    private static boolean hasOnlyProperties(JsonNode schema) {
        return schema.path("properties").isObject()
                && STRUCTURAL.stream().filter(schema::has).count() == 1;
    }

    /** Intersects two values of a keyword, or returns null if that is not supported. */
    private static JsonNode intersect(String name, JsonNode left, JsonNode right, String path) {
        if (left.isNumber() && right.isNumber() && name.matches("(min|max|exclusive).*")) {
            boolean greater = Double.isFinite(left.doubleValue() - right.doubleValue())
                    ? left.decimalValue().compareTo(right.decimalValue()) > 0
                    : left.doubleValue() > right.doubleValue();
            return greater == (name.startsWith("min") || name.equals("exclusiveMinimum")) ? left : right;
        }
        return switch (name) {
            case "pattern" ->
                pattern(Stream.of(left, right)
                        .flatMap(value -> conditions(value, path).stream())
                        .distinct()
                        .toList());
            case "type" -> commonTypes(left, right, path);
            case "required", "allOf" ->
                left instanceof ArrayNode first && right instanceof ArrayNode second
                        ? first.arrayNode().addAll(first).addAll(second)
                        : null;
            case "properties" -> {
                ObjectNode all = JsonNodeFactory.instance.objectNode();
                Stream.of(left, right)
                        .flatMap(properties -> properties.properties().stream())
                        .forEach(field -> all.set(
                                field.getKey(),
                                all.has(field.getKey())
                                        ? allOf(List.of(all.get(field.getKey()), field.getValue()))
                                        : field.getValue()));
                yield all;
            }
            default -> null;
        };
    }

    private static JsonNode commonTypes(JsonNode left, JsonNode right, String path) {
        ArrayNode common = JsonNodeFactory.instance.arrayNode();
        typeNames(left).stream().filter(typeNames(right)::contains).forEach(common::add);
        if (common.isEmpty()) {
            throw RefusedSchema.unsatisfiable(path, "it requires two different types");
        }
        return common;
    }

    private static Set<String> typeNames(JsonNode type) {
        Set<String> names = new LinkedHashSet<>();
        (type.isArray() ? type : List.of(type)).forEach(name -> names.add(name.asText()));
        if (names.contains("number")) {
            names.add("integer");
        }
        return names;
    }

    static JsonNode allOf(List<JsonNode> schemas) {
        ObjectNode all = JsonNodeFactory.instance.objectNode();
        all.putArray("allOf").addAll(schemas);
        return schemas.size() == 1 ? schemas.get(0) : all;
    }

    /** Wraps several regex conditions as a single value of the {@code pattern} keyword. */
    static JsonNode pattern(List<Condition> conditions) {
        return new POJONode(new Conditions(conditions));
    }

    /** The conditions in a value of {@code pattern}, or an empty list if it is missing. */
    static List<Condition> conditions(JsonNode pattern, String path) {
        if (pattern instanceof POJONode node && node.getPojo() instanceof Conditions conditions) {
            return conditions.all;
        }
        if (!pattern.isTextual() && !pattern.isMissingNode()) {
            throw RefusedSchema.invalid(path + "/pattern", "a string");
        }
        return pattern.isTextual() ? List.of(new Condition(pattern.textValue(), true)) : List.of();
    }

    static int nonNegativeInt(ObjectNode schema, String keyword, int defaultValue, String path) {
        JsonNode value = schema.get(keyword);
        if (value != null && !(value.canConvertToExactIntegral() && value.doubleValue() >= 0)) {
            throw RefusedSchema.invalid(path + "/" + keyword, "a whole number of at least 0");
        }
        return value == null ? defaultValue : (int) Math.min(value.doubleValue(), Grammar.UNBOUNDED);
    }

    static boolean hasAny(JsonNode schema, List<String> names) {
        return names.stream().anyMatch(schema::has);
    }
}
