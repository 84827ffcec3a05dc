package org.steelworks.gpu.plan;

import org.steelworks.core.spec.ModelSpec;
import org.steelworks.core.spec.TrainSpec;

/** How libtorch keeps the KV caches of a model, and how much memory generation needs besides the weights. Pure. */
public record DecodingPlan(ModelSpec model, TrainSpec.Device device, TrainSpec.Precision precision) {
    /** The number of prompt tokens that a GPU prefills in one pass. */
    public static final int GPU_CHUNK = 1024;

    /** Rows of logits that exist at a time while a GPU scores a prompt; see {@code head_alternatives}. */
    private static final int SCORED_ROWS = 256;

    private static final int MAX_FLASH_HEAD_SIZE = 256;
    private static final long MAX_SPARE_BYTES = 256L << 20;

    /** Whether all sequences share one bf16 pool and one attention call. Otherwise each has its own, in fp32. */
    public boolean pooled() {
        return device == TrainSpec.Device.CUDA && mixed() && model.attention().headSize() <= MAX_FLASH_HEAD_SIZE;
    }

    /** The size of the keys and values for the given number of positions, over all layers. */
    public long cacheBytes(long positions) {
        return 2 * positions * model.layers() * model.attention().kvWidth() * (pooled() ? Short.BYTES : Float.BYTES);
    }

    /** Positions that a pool adds when it has to grow to {@code needed}, so that it rarely grows. */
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
            // separate caches of many sizes leave gaps in libtorch's allocator
            return pass + caches / 4;
        }
        long spare = Math.min(caches, MAX_SPARE_BYTES);
        // a pool moves one layer at a time
        return pass + spare + (caches + spare) / model.layers();
    }

    /** The temporary tensors of one layer and of the head, and the bf16 copy of a tied head. */
    long passBytes(long tokens, long logitRows, int context) {
        long queries = model.attention().queryWidth();
        long heads = queries + 2L * model.attention().kvWidth();
        long inner = (long) model.feedForward().experts() * model.feedForward().innerSize();
        long layer = tokens * (6L * model.hiddenSize() + 3 * heads + 4 * inner) * Float.BYTES;
        // without the pool: keys and values for each query head, and the copies of a mask
        long attention = pooled() ? 0 : context * (2 * queries + 3 * tokens) * Float.BYTES;
        long logits = 2 * logitRows * model.vocabSize() * Float.BYTES;
        long head = mixed() && model.tied() ? (long) model.vocabSize() * model.hiddenSize() * Short.BYTES : 0;
        return Math.max(layer + attention, logits + tokens * model.hiddenSize() * 3 * Float.BYTES) + head;
    }

    private boolean mixed() {
        return precision == TrainSpec.Precision.BF16_MIXED;
    }
}
