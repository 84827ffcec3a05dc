package org.steelworks.eval.inference;

import org.steelworks.gpu.generate.BatchGenerator;

/**
 * Limits the number of sequences that a {@link GenerationQueue} generates at once. Pure.
 *
 * @param batchSize the batch size of a decoding step
 * @param kvCacheBudgetBytes the bytes available for the KV caches of active sequences. A sequence that needs more runs alone.
 */
record BatchLimits(ModelSize size, int batchSize, long kvCacheBudgetBytes) {
    /** Fixed, because bit-exact results on a GPU depend on the batch size. */
    static final int GPU_BATCH_SIZE = 32;

    private static final int CPU_BATCH_SIZE = 16;

    /** Most answers end within this many tokens. */
    private static final int TYPICAL_TOKENS = 512;

    /** @param torchBatchSize the batch size for the libtorch backend, whose KV caches are off-heap */
    static BatchLimits onCpu(ModelSize size, int torchBatchSize, long heapBytes) {
        return size.usesCpuDecoder()
                ? new BatchLimits(size, CPU_BATCH_SIZE, (heapBytes - size.weightBytes()) / 2)
                : new BatchLimits(size, torchBatchSize, Long.MAX_VALUE);
    }

    long kvCacheBytes(int promptLength, int newTokens) {
        return size.kvCacheBytes(BatchGenerator.capacity(size.spec(), promptLength, newTokens));
    }

    /**
     * Returns the number of new tokens to reserve memory for initially. Reserving for the longest possible answers
     * would leave batch rows empty.
     */
    int initialTokens(int promptLength, int maxNewTokens) {
        int tokens = maxNewTokens;
        while (tokens > TYPICAL_TOKENS && kvCacheBytes(promptLength, tokens) > kvCacheBudgetBytes / batchSize) {
            tokens = Math.max(TYPICAL_TOKENS, tokens / 2);
        }
        return tokens;
    }
}
