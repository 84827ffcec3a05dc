package org.steelworks.eval.inference;

import org.steelworks.gpu.generate.BatchGenerator;

/**
 * Limits the number of sequences that a {@link GenerationQueue} generates at once. Pure.
 *
 * @param rows the batch size of a decoding step
 * @param memory the bytes available for the KV caches of active sequences. A sequence that needs more runs alone.
 */
record BatchLimits(ModelSize size, int rows, long memory) {
    /** Fixed, because bit-exact results on a GPU depend on the batch size. */
    static final int GPU_ROWS = 32;

    private static final int CPU_ROWS = 16;

    /** Most answers end within this many tokens. */
    private static final int TYPICAL_TOKENS = 512;

    /** @param torchRows the batch size for the libtorch backend, whose KV caches are off-heap */
    static BatchLimits onCpu(ModelSize size, int torchRows, long heap) {
        return size.paged()
                ? new BatchLimits(size, CPU_ROWS, (heap - size.weightBytes()) / 2)
                : new BatchLimits(size, torchRows, Long.MAX_VALUE);
    }

    long bytes(int promptLength, int newTokens) {
        return size.cacheBytes(BatchGenerator.capacity(size.spec(), promptLength, newTokens));
    }

    /**
     * Returns the number of new tokens to reserve memory for initially. Reserving for the longest possible answers
     * would leave batch rows empty.
     */
    int initialTokens(int promptLength, int maxNewTokens) {
        int tokens = maxNewTokens;
        while (tokens > TYPICAL_TOKENS && bytes(promptLength, tokens) > memory / rows) {
            tokens = Math.max(TYPICAL_TOKENS, tokens / 2);
        }
        return tokens;
    }
}
