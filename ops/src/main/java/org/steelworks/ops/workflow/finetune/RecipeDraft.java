package org.steelworks.ops.workflow.finetune;

import com.fasterxml.jackson.databind.node.TextNode;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;

/** An immutable builder for a recipe, which maps dotted keys to YAML values. */
final class RecipeDraft {
    private final Map<String, String> values;

    RecipeDraft() {
        this(Map.of());
    }

    private RecipeDraft(Map<String, String> values) {
        this.values = values;
    }

    /** @param value YAML, or a number */
    RecipeDraft with(String key, Object value) {
        Map<String, String> updated = new LinkedHashMap<>(values);
        updated.keySet().removeIf(other -> other.startsWith(key + "."));
        updated.put(key, value.toString());
        return new RecipeDraft(updated);
    }

    RecipeDraft withDefault(String key, Object value) {
        return values.containsKey(key) ? this : with(key, value);
    }

    RecipeDraft withText(String key, String text) {
        return with(key, TextNode.valueOf(text));
    }

    RecipeDraft withPath(String key, String path) {
        return with(key, "[{path: " + TextNode.valueOf(path) + "}]");
    }

    /** @param settings each {@code key=value} */
    RecipeDraft withAll(List<String> settings) {
        RecipeDraft draft = this;
        for (String setting : settings) {
            String[] parts = setting.split("=", 2);
            if (parts.length < 2 || !parts[0].matches("\\w+(\\.\\w+)*")) {
                throw new IllegalArgumentException(
                        "--set " + setting + " is not of the form key=value: write for example train.seed=1");
            }
            draft = draft.with(parts[0], parts[1]);
        }
        return draft;
    }

    /** Returns a key as {@code key=value}, or empty if it is absent or given only by a map for its section. */
    Optional<String> setting(String key) {
        return Optional.ofNullable(values.get(key)).map(value -> key + "=" + value);
    }

    /** Returns a key's value if it is a whole number from 1 to 9,999,999, and otherwise empty. */
    OptionalLong count(String key) {
        String value = values.getOrDefault(key, "").strip();
        return value.matches("[1-9]\\d{0,6}") ? OptionalLong.of(Long.parseLong(value)) : OptionalLong.empty();
    }

    String yaml() {
        StringBuilder text = new StringBuilder();
        append(text, values, "");
        return text.toString();
    }

    private static void append(StringBuilder text, Map<String, String> values, String indent) {
        Map<String, Map<String, String>> sections = new LinkedHashMap<>();
        values.forEach((key, value) -> {
            String[] parts = key.split("\\.", 2);
            sections.computeIfAbsent(parts[0], name -> new LinkedHashMap<>())
                    .put(parts.length == 1 ? "" : parts[1], value);
        });
        sections.forEach((name, inner) -> {
            String value = inner.remove("");
            if (inner.isEmpty()) {
                text.append(indent + name + ": " + value + "\n");
            } else {
                text.append(indent + name + ":\n");
                append(text, inner, indent + "  ");
            }
        });
    }
}
