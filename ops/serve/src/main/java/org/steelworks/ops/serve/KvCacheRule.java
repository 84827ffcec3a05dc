package org.steelworks.ops.serve;

import org.steelworks.eval.inference.ModelSize;

/** Computes a served model's KV cache budget and the resulting context length. */
final class KvCacheRule {
    /** A model is not served if this many positions do not fit in memory. */
    static final int MIN_CONTEXT = 1024;

    /** A shortened context is a multiple of this. */
    private static final int PAGE_TOKENS = 64;

    private KvCacheRule() {}

    /**
     * Returns the KV cache bytes for active sequences. The prefix cache gets an additional 50%. The target is two
     * full-length sequences per slot, capped at a quarter of the memory but at least one sequence. If the weights leave
     * less than that, the remaining memory is used.
     *
     * @param memory the server's total memory in bytes
     */
    static long bytes(ModelSize size, int slots, long memory) {
        int maxPositions = size.spec().maxPositions();
        long fullContextBytes = size.kvCacheBytes(maxPositions);
        long targetBytes = Math.max(fullContextBytes, Math.min(2L * slots * fullContextBytes, memory / 4));
        long availableBytes = size.cacheBudget(slots, memory) / 3 * 2;
        return Math.max(Math.min(targetBytes, availableBytes), size.kvCacheBytes(Math.min(maxPositions, MIN_CONTEXT)));
    }

    /** Returns the longest context whose KV cache fits in {@code bytes}. */
    static int maxContextLength(ModelSize size, long bytes) {
        int maxPositions = size.spec().maxPositions();
        if (bytes >= size.kvCacheBytes(maxPositions)) {
            return maxPositions;
        }
        // A bisection over pages, because windows and states do not grow with the length.
        int fitting = 0;
        int tooMany = maxPositions / PAGE_TOKENS + 1;
        while (tooMany - fitting > 1) {
            int pages = (fitting + tooMany) >>> 1;
            if (size.kvCacheBytes(pages * PAGE_TOKENS) <= bytes) {
                fitting = pages;
            } else {
                tooMany = pages;
            }
        }
        return fitting * PAGE_TOKENS;
    }
}
