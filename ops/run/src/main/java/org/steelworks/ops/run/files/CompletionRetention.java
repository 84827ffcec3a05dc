package org.steelworks.ops.run.files;

import java.util.Collection;
import java.util.HashSet;
import java.util.NavigableMap;
import java.util.Set;
import java.util.TreeMap;

/**
 * Chooses which steps' completion files to delete to stay within a size limit. Keeps the newest steps, step 1 and every
 * n-th step after it, for the smallest sufficient n among 2, 4, 8, …
 */
final class CompletionRetention {
    /** The number of newest steps that are always kept. */
    static final int KEEP_NEWEST = 10;

    private CompletionRetention() {}

    /**
     * Returns the steps to delete.
     *
     * @param bytes the file size of each step
     */
    static Set<Long> stepsToDelete(NavigableMap<Long, Long> bytes, long maxBytes) {
        NavigableMap<Long, Long> kept = new TreeMap<>(bytes);
        Set<Long> newest = new HashSet<>(
                bytes.descendingKeySet().stream().limit(KEEP_NEWEST).toList());
        long last = bytes.isEmpty() ? 0 : bytes.lastKey();
        for (long stride = 2; sum(kept.values()) > maxBytes && stride <= 2 * last; stride *= 2) {
            long n = stride;
            kept.keySet().removeIf(step -> !newest.contains(step) && (step - 1) % n != 0);
        }
        Set<Long> stepsToDelete = new HashSet<>(bytes.keySet());
        stepsToDelete.removeAll(kept.keySet());
        return stepsToDelete;
    }

    private static long sum(Collection<Long> bytes) {
        return bytes.stream().mapToLong(Long::longValue).sum();
    }
}
