package org.steelworks.core.recipe;

import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.steelworks.core.hub.HubException;
import org.steelworks.core.hub.HubReference;
import org.steelworks.core.recipe.yaml.Origin;

/**
 * One resolved key of a recipe.
 *
 * @param key the dotted key
 * @param text the value as YAML, with relative paths resolved
 * @param origin the source of the value
 * @param hub the pinned model if the value is a hub name, otherwise null
 * @param notOnHub the lookup failure if a value that looks like a hub name was treated as a missing path, otherwise
 *     null
 */
public record Setting(String key, String text, Origin origin, HubReference hub, HubException notOnHub) {
    /** Creates a setting that does not refer to a hub model. */
    public Setting(String key, String text, Origin origin) {
        this(key, text, origin, null, null);
    }

    /** Maps each setting's key to its YAML value, preserving order. */
    public static Map<String, String> yamlValuesByKey(List<Setting> settings) {
        Map<String, String> yamlValuesByKey = new LinkedHashMap<>();
        settings.forEach(setting -> yamlValuesByKey.put(setting.key(), setting.text()));
        return yamlValuesByKey;
    }
}
