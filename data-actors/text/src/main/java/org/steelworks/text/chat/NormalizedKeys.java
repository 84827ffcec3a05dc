package org.steelworks.text.chat;

import com.fasterxml.jackson.databind.JsonNode;
import com.ibm.icu.text.Normalizer2;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;

/**
 * Looks up the values of a JSON object by normalized key. Normalization ignores case, character width and surrounding
 * whitespace, and turns spaces and hyphens into underscores. If two keys collide, the first wins.
 */
public final class NormalizedKeys {
    private static final Normalizer2 NFKC = Normalizer2.getNFKCInstance();

    private final Map<String, JsonNode> values = new HashMap<>();

    private NormalizedKeys() {}

    /** Indexes the fields of an object. Any other JSON value has no keys. */
    public static NormalizedKeys of(JsonNode object) {
        NormalizedKeys keys = new NormalizedKeys();
        object.fields().forEachRemaining(field -> keys.values.putIfAbsent(normalize(field.getKey()), field.getValue()));
        return keys;
    }

    /** Normalizes a name: {@code " System Prompt"} becomes {@code system_prompt}. */
    public static String normalize(String name) {
        return NFKC.normalize(name)
                .replace("\uFEFF", "")
                .strip()
                .toLowerCase(Locale.ROOT)
                .replace(' ', '_')
                .replace('-', '_');
    }

    /** The first non-null value among these keys, or null if there is none. */
    public JsonNode first(List<String> names) {
        for (String name : names) {
            JsonNode value = values.get(name);
            if (value != null && !value.isNull()) {
                return value;
            }
        }
        return null;
    }

    /** All normalized keys, sorted. */
    public List<String> names() {
        return values.keySet().stream().sorted().toList();
    }

    /** Whether any of the keys is present, even with a null value. */
    public boolean hasAny(List<String> names) {
        return names.stream().anyMatch(values::containsKey);
    }
}
