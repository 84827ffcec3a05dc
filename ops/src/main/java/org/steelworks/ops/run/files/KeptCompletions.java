package org.steelworks.ops.run.files;

import java.util.Collection;
import java.util.HashSet;
import java.util.NavigableMap;
import java.util.Set;
import java.util.TreeMap;

/**
 * Which steps' answers a run lets go of, so that all of them together stay below a limit: it keeps the newest and, of the others, the
 * first and every n-th after it, with the smallest n of 2, 4, 8, … that suffices.
 */
final class KeptCompletions {
    /** Newest steps that are kept in any case. */
    static final int NEWEST = 10;

    private KeptCompletions() {}

    /** @param bytes of each step's answers */
    static Set<Long> dropped(NavigableMap<Long, Long> bytes, long limit) {
        NavigableMap<Long, Long> kept = new TreeMap<>(bytes);
        Set<Long> newest =
                new HashSet<>(bytes.descendingKeySet().stream().limit(NEWEST).toList());
        long last = bytes.isEmpty() ? 0 : bytes.lastKey();
        for (long every = 2; sum(kept.values()) > limit && every <= 2 * last; every *= 2) {
            long n = every;
            kept.keySet().removeIf(step -> !newest.contains(step) && (step - 1) % n != 0);
        }
        Set<Long> dropped = new HashSet<>(bytes.keySet());
        dropped.removeAll(kept.keySet());
        return dropped;
    }

    private static long sum(Collection<Long> bytes) {
        return bytes.stream().mapToLong(Long::longValue).sum();
    }
}
