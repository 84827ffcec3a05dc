package org.steelworks.ops.node.status;

import java.util.Collection;
import java.util.Comparator;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Predicate;

/**
 * A map with at most {@code capacity} entries. It evicts the oldest finished value, or the oldest value if none is
 * finished.
 */
final class BoundedTable<V> {
    private final int capacity;
    private final Predicate<V> finished;
    private final Map<String, V> values = new LinkedHashMap<>();
    private long evictionCount;

    BoundedTable(int capacity, Predicate<V> finished) {
        this.capacity = capacity;
        this.finished = finished;
    }

    /** Stores a value, and returns whether it differs from the previous one. */
    boolean put(String key, V value) {
        V before = values.put(key, value);
        if (values.size() > capacity) {
            evictOne(key);
        }
        return !value.equals(before);
    }

    private void evictOne(String newKey) {
        evictionCount++;
        Iterator<Map.Entry<String, V>> entries = values.entrySet().iterator();
        String oldest = null;
        while (entries.hasNext()) {
            Map.Entry<String, V> entry = entries.next();
            if (entry.getKey().equals(newKey)) {
                continue;
            }
            if (finished.test(entry.getValue())) {
                entries.remove();
                return;
            }
            oldest = oldest == null ? entry.getKey() : oldest;
        }
        values.remove(oldest);
    }

    boolean remove(String key) {
        return values.remove(key) != null;
    }

    /** The value of a key, or null. */
    V get(String key) {
        return values.get(key);
    }

    Collection<V> inOrder() {
        return values.values();
    }

    List<V> sorted(Comparator<V> order) {
        return values.values().stream().sorted(order).toList();
    }

    long evictionCount() {
        return evictionCount;
    }
}
