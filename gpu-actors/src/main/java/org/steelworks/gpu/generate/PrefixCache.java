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

    private record Kept<S>(S sequence, long bytes) {}

    private final long room;
    private final Consumer<S> free;
    private final Deque<Kept<S>> kept = new ArrayDeque<>();
    private long used;

    PrefixCache(long room, Consumer<S> free) {
        this.room = room;
        this.free = free;
    }

    /** Caches a finished sequence, evicting the oldest as needed. Frees the sequence if it exceeds the whole budget. */
    void keep(S sequence, long bytes) {
        if (bytes > room) {
            free.accept(sequence);
            return;
        }
        kept.addFirst(new Kept<>(sequence, bytes));
        used += bytes;
        while (used > room || kept.size() > MAX_SEQUENCES) {
            Kept<S> oldest = kept.removeLast();
            used -= oldest.bytes;
            free.accept(oldest.sequence);
        }
    }

    /**
     * Returns the active or cached sequence with the longest shared prefix, or null if none shares more than
     * {@code least} positions.
     */
    S longest(Collection<S> open, ToIntFunction<S> shared, int least) {
        S best = null;
        int most = least;
        for (S other :
                Stream.concat(open.stream(), kept.stream().map(Kept::sequence)).toList()) {
            int positions = shared.applyAsInt(other);
            if (positions > most) {
                best = other;
                most = positions;
            }
        }
        return best;
    }

    void clear() {
        kept.forEach(one -> free.accept(one.sequence));
        kept.clear();
        used = 0;
    }
}
