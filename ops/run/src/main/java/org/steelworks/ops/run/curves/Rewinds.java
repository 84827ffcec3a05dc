package org.steelworks.ops.run.curves;

import java.util.Map;
import java.util.NavigableMap;
import java.util.TreeMap;

/** The offsets of {@code metrics.jsonl} at which its steps go back. Not thread-safe. */
final class Rewinds {
    /** For each such offset, the lowest step from there on. */
    private final NavigableMap<Long, Long> steps = new TreeMap<>();

    void add(long offset, long step) {
        steps.values().removeIf(earlier -> earlier >= step);
        steps.put(offset, step);
    }

    /** Whether no later line supersedes the line at an offset. */
    boolean isInForce(long offset, long step) {
        Map.Entry<Long, Long> rewind = steps.higherEntry(offset);
        return rewind == null || step < rewind.getValue();
    }

    boolean hasAnyBetween(long start, long end) {
        return !steps.subMap(start, false, end, false).isEmpty();
    }

    Map<Long, Long> all() {
        return Map.copyOf(steps);
    }

    void restore(Map<Long, Long> all) {
        steps.clear();
        steps.putAll(all);
    }
}
