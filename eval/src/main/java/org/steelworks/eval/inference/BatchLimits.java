package org.steelworks.eval.inference;

import org.steelworks.gpu.generate.BatchGenerator;

/**
 * How many sequences a {@link GenerationQueue} generates at once. Pure.
 *
 * @param rows of a decoding step
 * @param memory bytes for the KV caches of open sequences; a larger sequence runs alone
 */
record BatchLimits(ModelSize size, int rows, long memory) {
    /** Fixed, because the bits on a GPU depend on it. */
    static final int GPU_ROWS = 32;

    private static final int CPU_ROWS = 16;

    /** Most answers end within this many tokens. */
    private static final int USUAL_TOKENS = 512;

    /** @param torchRows the rows if libtorch computes the model, whose caches are not on the heap */
    static BatchLimits onCpu(ModelSize size, int torchRows, long heap) {
        return size.paged()
                ? new BatchLimits(size, CPU_ROWS, (heap - size.weightBytes()) / 2)
                : new BatchLimits(size, torchRows, Long.MAX_VALUE);
    }

    long bytes(int promptLength, int newTokens) {
        return size.cacheBytes(BatchGenerator.capacity(size.spec(), promptLength, newTokens));
    }

    /** New tokens to reserve memory for at first. Reserving for the longest possible answers would leave rows empty. */
    int firstTokens(int promptLength, int wanted) {
        int tokens = wanted;
        while (tokens > USUAL_TOKENS && bytes(promptLength, tokens) > memory / rows) {
            tokens = Math.max(USUAL_TOKENS, tokens / 2);
        }
        return tokens;
    }
}
