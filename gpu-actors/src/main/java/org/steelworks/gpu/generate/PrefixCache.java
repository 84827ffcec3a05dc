package org.steelworks.gpu.generate;

import java.util.ArrayDeque;
import java.util.Collection;
import java.util.Deque;
import java.util.function.Consumer;
import java.util.function.ToIntFunction;
import java.util.stream.Stream;

/**
 * Caches the most recently finished sequences within a byte budget, for prefix reuse. Not thread-safe.
 *
 * @param <S> a sequence and its KV cache
 */
final class PrefixCache<S> {
    /** Bounds the lookup cost, since each prompt is compared with every cached sequence. */
    private static final int MAX_SEQUENCES = 256;

    private record Entry<S>(S sequence, long bytes) {}

    private final long maxBytes;
    private final Consumer<S> free;
    private final Deque<Entry<S>> entries = new ArrayDeque<>();
    private long usedBytes;

    PrefixCache(long maxBytes, Consumer<S> free) {
        this.maxBytes = maxBytes;
        this.free = free;
    }

    boolean isEnabled() {
        return maxBytes > 0;
    }

    /** Caches a finished sequence, evicting the oldest as needed. Frees the sequence if it exceeds the whole budget. */
    void put(S sequence, long bytes) {
        if (bytes > maxBytes) {
            free.accept(sequence);
            return;
        }
        entries.addFirst(new Entry<>(sequence, bytes));
        usedBytes += bytes;
        while (usedBytes > maxBytes || entries.size() > MAX_SEQUENCES) {
            Entry<S> oldest = entries.removeLast();
            usedBytes -= oldest.bytes;
            free.accept(oldest.sequence);
        }
    }

    /**
     * Returns the active or cached sequence with the longest shared prefix, or null if none shares more than
     * {@code threshold} positions.
     */
    S longestMatch(Collection<S> active, ToIntFunction<S> sharedLength, int threshold) {
        S best = null;
        int bestLength = threshold;
        for (S other : Stream.concat(active.stream(), entries.stream().map(Entry::sequence))
                .toList()) {
            int positions = sharedLength.applyAsInt(other);
            if (positions > bestLength) {
                best = other;
                bestLength = positions;
            }
        }
        return best;
    }

    void clear() {
        entries.forEach(entry -> free.accept(entry.sequence));
        entries.clear();
        usedBytes = 0;
    }
}
