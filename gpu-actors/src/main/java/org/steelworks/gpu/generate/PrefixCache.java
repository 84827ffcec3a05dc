package org.steelworks.gpu.generate;

import java.util.ArrayDeque;
import java.util.Collection;
import java.util.Deque;
import java.util.function.Consumer;
import java.util.function.ToIntFunction;
import java.util.stream.Stream;

/**
 * The sequences that were used last, within a number of bytes. One thread.
 *
 * @param <S> a sequence and its KV cache
 */
final class PrefixCache<S> {
    /** Each prompt is compared with all kept sequences. */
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

    /** Keeps a finished sequence, or frees it. */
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

    /** The open or kept sequence that shares the most positions, if that is more than {@code least}; otherwise null. */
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
