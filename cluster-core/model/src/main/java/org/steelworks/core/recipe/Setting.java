package org.steelworks.core.recipe;

import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.steelworks.core.hub.HubException;
import org.steelworks.core.hub.HubUse;

/**
 * One resolved key of a recipe.
 *
 * @param key dotted key
 * @param text value as YAML, relative paths resolved
 * @param origin where it came from
 * @param hub the pinned model where the value is a hub name, else null
 * @param notOnHub why a value that has the form of a hub name was taken as a path that does not exist, else null
 */
public record Setting(String key, String text, Origin origin, HubUse hub, HubException notOnHub) {
    /** One that has nothing to do with a hub. */
    public Setting(String key, String text, Origin origin) {
        this(key, text, origin, null, null);
    }

    /** The text of each setting by its key, in the same order. */
    public static Map<String, String> texts(List<Setting> settings) {
        Map<String, String> texts = new LinkedHashMap<>();
        settings.forEach(setting -> texts.put(setting.key(), setting.text()));
        return texts;
    }
}
