package org.steelworks.core.recipe;

import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import java.util.List;
import org.steelworks.core.recipe.type.ListTypes;
import org.steelworks.core.recipe.type.ScalarTypes;

/**
 * Generates the JSON Schema (draft 2020-12) of recipes for editors, from the key table that {@link RecipeReader} uses.
 */
public final class RecipeSchema {
    private RecipeSchema() {}

    /** The schema, indented. */
    public static String json() {
        ObjectNode root = JsonNodeFactory.instance.objectNode();
        root.put("$schema", "https://json-schema.org/draft/2020-12/schema");
        root.put("title", "Steelworks recipe");
        initObject(root);
        root.putArray("required").add("kind");
        for (RecipeKey key : RecipeKeys.all()) {
            ObjectNode parent = root;
            String[] parts = key.path().split("\\.");
            for (int i = 0; i < parts.length - 1; i++) {
                parent = section(parent, parts[i]);
            }
            add((ObjectNode) parent.get("properties"), key);
        }
        return root.toPrettyString() + "\n";
    }

    /**
     * Adds a key's schema. If run kinds define the key differently, the definitions are combined with {@code anyOf}.
     */
    private static void add(ObjectNode properties, RecipeKey key) {
        ObjectNode keySchema = property(key);
        if (!(properties.get(key.name()) instanceof ObjectNode existing)) {
            properties.set(key.name(), keySchema);
        } else if (existing.size() == 1 && existing.path("anyOf") instanceof ArrayNode alternatives) {
            alternatives.add(keySchema);
        } else if (!existing.equals(keySchema)) {
            ObjectNode union = JsonNodeFactory.instance.objectNode();
            union.putArray("anyOf").add(existing).add(keySchema);
            properties.set(key.name(), union);
        }
    }

    private static ObjectNode section(ObjectNode parent, String name) {
        ObjectNode properties = (ObjectNode) parent.get("properties");
        return properties.has(name) ? (ObjectNode) properties.get(name) : initObject(properties.putObject(name));
    }

    private static ObjectNode initObject(ObjectNode node) {
        node.put("type", "object").put("additionalProperties", false).putObject("properties");
        return node;
    }

    private static ObjectNode property(RecipeKey key) {
        ObjectNode schema = key.type().schema().put("description", key.description());
        Object defaultValue = key.defaultValue().value();
        if (defaultValue instanceof Long number) {
            if (key.type() instanceof ScalarTypes.Replicas) {
                schema.put("default", key.type().write(defaultValue));
            } else {
                schema.put("default", number);
            }
        } else if (defaultValue instanceof Double number) {
            schema.put("default", number);
        } else if (defaultValue instanceof Boolean value) {
            schema.put("default", value);
        } else if (key.type() instanceof ListTypes.Weights) {
            schema.putObject("default");
        } else if (defaultValue instanceof List<?> list) {
            list.forEach(schema.putArray("default")::addPOJO);
        } else if (defaultValue instanceof String text && !key.defaultValue().derived()) {
            schema.put("default", text);
        }
        return schema;
    }
}
