package org.steelworks.ops.serve;

import com.fasterxml.jackson.databind.JsonNode;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Optional;

/**
 * Keeps the newest output items of {@code /v1/responses} in memory, so that a later request can refer to them by id. An
 * item is visible only to the caller that made it. Thread-safe.
 */
final class RecentItems {
    static final long MAX_CHARS = 16 << 20;

    /** What an entry costs beyond its text, so that the limit also bounds the number of entries. */
    private static final int ENTRY_CHARS = 200;

    private record Key(String caller, String id) {}

    private final long maxChars;

    /** The JSON of each item, least recently used first. */
    private final Map<Key, String> items = new LinkedHashMap<>(16, 0.75f, true);

    private long chars;

    RecentItems(long maxChars) {
        this.maxChars = maxChars;
    }

    /** @param caller see {@link RequestAuth#caller} */
    synchronized void add(String caller, JsonNode item) {
        String json = item.toString();
        if (items.putIfAbsent(new Key(caller, item.path("id").asText()), json) == null) {
            chars += json.length() + ENTRY_CHARS;
        }
        for (Iterator<String> oldest = items.values().iterator(); chars > maxChars; oldest.remove()) {
            chars -= oldest.next().length() + ENTRY_CHARS;
        }
    }

    synchronized Optional<String> find(String caller, String id) {
        return Optional.ofNullable(items.get(new Key(caller, id)));
    }
}
