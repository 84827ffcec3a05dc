package org.steelworks.ops.serve;

import org.steelworks.eval.inference.ModelSize;

/** How much memory the KV caches of a served model get, and the context length that follows. Pure. */
final class CacheRule {
    /** A model that has no room for this many positions is not served. */
    static final int MIN_CONTEXT = 1024;

    /** A shortened context is a multiple of this. */
    private static final int PAGE = 64;

    private CacheRule() {}

    /**
     * Bytes for the sequences in work; the prefix cache gets half as much again. That is twice as many full sequences as there
     * are slots, up to a quarter of the memory, and at least one. Where not even one fits beside the weights, it is what is left.
     *
     * @param memory bytes of the whole server
     */
    static long bytes(ModelSize size, int slots, long memory) {
        int longest = size.spec().maxPositions();
        long full = size.cacheBytes(longest);
        long wanted = Math.max(full, Math.min(2L * slots * full, memory / 4));
        long left = size.cacheRoom(slots, memory) / 3 * 2;
        return Math.max(Math.min(wanted, left), size.cacheBytes(Math.min(longest, MIN_CONTEXT)));
    }

    /** The longest sequence for which {@code bytes} have room. */
    static int context(ModelSize size, long bytes) {
        int longest = size.spec().maxPositions();
        return bytes >= size.cacheBytes(longest) ? longest : (int) (bytes / size.cacheBytes(PAGE) * PAGE);
    }
}
