package org.steelworks.gpu.plan;

import org.steelworks.core.spec.ModelSpec;
import org.steelworks.core.spec.TrainSpec;

/**
 * Describes the libtorch backend's KV cache layout, and estimates the memory that generation needs besides the weights.
 */
public record DecodingPlan(ModelSpec model, TrainSpec.Device device, TrainSpec.Precision precision) {
    /** The number of prompt tokens that a GPU prefills in one pass. */
    public static final int GPU_CHUNK = 1024;

    /** The number of logit rows materialized at a time when a GPU scores a prompt. See {@code head_alternatives}. */
    private static final int SCORED_ROWS = 256;

    private static final int MAX_FLASH_HEAD_SIZE = 256;
    private static final long MAX_SPARE_BYTES = 256L << 20;

    /**
     * Whether all sequences share one bf16 KV cache pool and one attention call. Otherwise each has its own fp32 cache.
     */
    public boolean pooled() {
        return device == TrainSpec.Device.CUDA && mixed() && model.attention().headSize() <= MAX_FLASH_HEAD_SIZE;
    }

    /** The size of the keys and values for the given number of positions, over all layers. */
    public long cacheBytes(long positions) {
        return 2 * positions * model.layers() * model.attention().kvWidth() * (pooled() ? Short.BYTES : Float.BYTES);
    }

    /** Returns the extra positions to allocate when the pool grows to {@code needed}, which makes reallocation rare. */
    public long sparePositions(long needed) {
        return Math.min(needed, MAX_SPARE_BYTES / cacheBytes(1));
    }

    /**
     * An upper estimate of the GPU memory that inference needs besides weights and caches.
     *
     * @param rows the batch size of a decoding step
     * @param context the maximum sequence length
     * @param caches the maximum total size of the KV caches in bytes, including the prefix cache
     */
    public long workingBytes(int rows, int context, long caches) {
        int chunk = model.feedForward().mixesPositions() ? context : Math.min(GPU_CHUNK, context);
        long pass = passBytes(Math.max(rows, chunk), Math.max(rows, Math.min(SCORED_ROWS, context)), context);
        if (!pooled()) {
            // Per-sequence caches of different sizes fragment libtorch's allocator.
            return pass + caches / 4;
        }
        long spare = Math.min(caches, MAX_SPARE_BYTES);
        // The pool is reallocated one layer at a time, so one layer's cache briefly exists twice.
        return pass + spare + (caches + spare) / model.layers();
    }

    /**
     * Returns the peak temporary bytes of a forward pass (one layer or the LM head), plus the bf16 copy of a tied LM
     * head.
     */
    long passBytes(long tokens, long logitRows, int context) {
        long queries = model.attention().queryWidth();
        long heads = queries + 2L * model.attention().kvWidth();
        long inner = (long) model.feedForward().experts() * model.feedForward().innerSize();
        long layer = tokens * (6L * model.hiddenSize() + 3 * heads + 4 * inner) * Float.BYTES;
        // Without the pool, attention repeats keys and values for each query head and copies the mask.
        long attention = pooled() ? 0 : context * (2 * queries + 3 * tokens) * Float.BYTES;
        long logits = 2 * logitRows * model.vocabSize() * Float.BYTES;
        long head = mixed() && model.tied() ? (long) model.vocabSize() * model.hiddenSize() * Short.BYTES : 0;
        return Math.max(layer + attention, logits + tokens * model.hiddenSize() * 3 * Float.BYTES) + head;
    }

    private boolean mixed() {
        return precision == TrainSpec.Precision.BF16_MIXED;
    }
}
