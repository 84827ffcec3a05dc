package org.steelworks.text.grammar;

import com.fasterxml.jackson.databind.JsonNode;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;

/** Makes sure that no generated value satisfies two schemas of a {@code oneOf}. */
final class OneOf {
    private static final int MAX_CASES = 1024;

    /** A schema within a branch, after nested unions are flattened. Empty sets mean no restriction. */
    private record Case(
            int branch, Set<String> types, Set<Object> values, Map<String, Set<Object>> constantsByProperty) {
        boolean isObject() {
            return types.equals(Set.of("object"));
        }
    }

    private final List<Case> cases = new ArrayList<>();
    private final SchemaRefResolver references;
    private final CompileBudget budget;
    private final String path;
    private int visited;

    private OneOf(SchemaRefResolver references, CompileBudget budget, String path) {
        this.references = references;
        this.budget = budget;
        this.path = path;
    }

    /**
     * Returns the discriminator properties that each branch must emit to exclude the other branches. Pydantic does not
     * list a discriminator as required if it has a default.
     *
     * @throws RefusedSchema if the branches cannot be proved mutually exclusive
     */
    static List<Set<String>> discriminators(
            JsonNode branches, SchemaRefResolver references, CompileBudget budget, String path) {
        OneOf union = new OneOf(references, budget, path);
        List<Set<String>> required = new ArrayList<>();
        for (int i = 0; i < branches.size(); i++) {
            union.add(i, branches.get(i));
            required.add(new LinkedHashSet<>());
        }
        for (Case left : union.cases) {
            for (Case right : union.cases) {
                if (left.branch != right.branch
                        && !areDisjoint(left.types, right.types)
                        && !areDisjoint(left.values, right.values)) {
                    required.get(left.branch).add(union.discriminator(left, right));
                }
            }
        }
        return required;
    }

    private String discriminator(Case left, Case right) {
        return left.constantsByProperty.keySet().stream()
                .filter(name -> left.isObject()
                        && areDisjoint(
                                left.constantsByProperty.get(name),
                                right.constantsByProperty.getOrDefault(name, Set.of())))
                .findFirst()
                .orElseThrow(() -> RefusedSchema.unsupported(
                        path,
                        "oneOf",
                        " unless its schemas differ in type, in const or in a const property: use anyOf"));
    }

    private static boolean areDisjoint(Set<?> left, Set<?> right) {
        return !left.isEmpty() && !right.isEmpty() && Collections.disjoint(left, right);
    }

    private void add(int branch, JsonNode node) {
        if (++visited > MAX_CASES) {
            throw RefusedSchema.tooLarge("oneOf at " + path + " has more than " + MAX_CASES + " nested schemas");
        }
        JsonNode schema = resolved(node);
        JsonNode nested = schema.has("oneOf") ? schema.get("oneOf") : schema.path("anyOf");
        if (!nested.isEmpty() && !Keywords.hasAny(schema, List.of("type", "const", "enum"))) {
            budget.countEntries(nested).forEach(option -> add(branch, option));
            return;
        }
        Set<String> types = new HashSet<>();
        JsonNode type = schema.path("type");
        (type.isTextual() ? List.of(type) : budget.countEntries(type))
                .forEach(name -> types.add(name.asText().replace("integer", "number")));
        Map<String, Set<Object>> constantsByProperty = new LinkedHashMap<>();
        // Prefer discriminators that are already required.
        budget.countEntries(schema.path("required")).forEach(name -> constantsByProperty.put(name.asText(), Set.of()));
        for (Map.Entry<String, JsonNode> property :
                budget.countEntries(schema.path("properties")).properties()) {
            constantsByProperty.put(property.getKey(), values(resolved(property.getValue())));
        }
        constantsByProperty.values().removeIf(Set::isEmpty);
        cases.add(new Case(branch, types, values(schema), constantsByProperty));
    }

    private JsonNode resolved(JsonNode schema) {
        return schema.has("$ref") && !schema.has("const")
                ? references.target(schema.get("$ref").asText(), path)
                : schema;
    }

    /** Returns a schema's {@code const} or {@code enum} values, or an empty set if any is not a scalar. */
    private Set<Object> values(JsonNode schema) {
        Set<Object> values = new HashSet<>();
        for (JsonNode value :
                schema.has("const") ? List.of(schema.get("const")) : budget.countEntries(schema.path("enum"))) {
            if (value.isContainerNode()) {
                return Set.of();
            }
            values.add(value.isNumber() ? Double.valueOf(value.doubleValue() + 0.0) : value);
        }
        return values;
    }
}
