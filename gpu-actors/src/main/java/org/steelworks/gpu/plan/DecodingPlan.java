package org.steelworks.gpu.plan;

import java.util.Collections;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.steelworks.core.spec.Block;
import org.steelworks.core.spec.BlockSpec;
import org.steelworks.core.spec.LayerType;
import org.steelworks.core.spec.ModelSpec;
import org.steelworks.core.spec.TrainSpec;

/**
 * Describes the libtorch backend's KV cache layout, and estimates the memory that generation needs besides the weights.
 *
 * @param positions the length of the longest sequence
 */
public record DecodingPlan(ModelSpec model, TrainSpec.Device device, TrainSpec.Precision precision, int positions) {
    /** The number of prompt tokens that a GPU prefills in one pass. */
    public static final int GPU_PREFILL_CHUNK = 1024;

    private static final int CPU_PREFILL_CHUNK = 128;

    /** The number of logit rows materialized at a time when a GPU scores a prompt. See {@code head_alternatives}. */
    private static final int SCORED_ROWS = 256;

    private static final int MAX_FLASH_HEAD_SIZE = 256;
    private static final long MAX_SPARE_BYTES = 256L << 20;

    /** A plan for sequences of any length that the model supports. */
    public DecodingPlan(ModelSpec model, TrainSpec.Device device, TrainSpec.Precision precision) {
        this(model, device, precision, model.maxPositions());
    }

    /** Whether the general block generates. */
    public boolean usesGeneralBlock() {
        return model.needsGeneralBlock(positions);
    }

    /**
     * Whether the general block decodes all rows together, from pools and stacked states. On a CPU, a row's bits would
     * then depend on its position in the batch. The sizes of this plan also suffice for the separate states of a run
     * that an earlier release began.
     */
    public boolean stacksStates() {
        return device == TrainSpec.Device.CUDA && usesGeneralBlock();
    }

    /** The plan for the sequences within the window, if only longer ones need the general block. */
    public Optional<DecodingPlan> withinWindow() {
        return usesGeneralBlock() && !model.needsGeneralBlock(1)
                ? Optional.of(new DecodingPlan(
                        model, device, precision, model.attention().window()))
                : Optional.empty();
    }

    /**
     * Whether all sequences share one bf16 KV cache pool and one attention call. Otherwise each has its own fp32 cache.
     */
    public boolean usesKvPool() {
        return device == TrainSpec.Device.CUDA
                && !usesGeneralBlock()
                && isMixedPrecision()
                && model.attention().headSize() <= MAX_FLASH_HEAD_SIZE;
    }

    /**
     * The size of what all layers remember of a sequence of this length. Without the general block, that is also the
     * size for several sequences with this total length.
     */
    public long cacheBytes(long length) {
        long positionBytes = layersWithState()
                .filter(layer -> !usesGeneralBlock() || model.layerType(layer) == LayerType.FULL_ATTENTION)
                .mapToLong(this::keyValueBytes)
                .sum();
        return length * positionBytes + snapshotBytes(length);
    }

    private IntStream layersWithState() {
        return IntStream.range(0, model.layers()).filter(layer -> !model.readsKeys(layer));
    }

    /** The length of the longest sequence whose cache has at most this size. It is at most {@link #positions}. */
    public int longestSequence(long bytes) {
        int low = 0;
        int high = positions;
        while (low < high) {
            int middle = high - (high - low) / 2;
            if (cacheBytes(middle) <= bytes) {
                low = middle;
            } else {
                high = middle - 1;
            }
        }
        return low;
    }

    /** The size of the states of the layers that forget, after a sequence of this length. */
    public long snapshotBytes(long length) {
        return usesGeneralBlock()
                ? layersWithState()
                        .mapToLong(layer -> stateBytes(layer, length))
                        .sum()
                : 0;
    }

    private long stateBytes(int layer, long length) {
        long tail = model.blocks().convTaps() - 1L;
        return switch (model.layerType(layer)) {
            case FULL_ATTENTION -> 0;
            // The kept keys are a view that also holds the other keys of the last chunk.
            case SLIDING_ATTENTION ->
                Math.min(length, (long) model.windowOf(layer) + prefillChunk()) * keyValueBytes(layer);
            case CONV -> tail * model.hiddenSize() * Float.BYTES;
            case LINEAR_ATTENTION -> {
                BlockSpec.DeltaRule rule = model.blocks().deltaRule();
                yield (tail * rule.channels() + rule.valueWidth() * rule.keySize()) * Float.BYTES;
            }
        };
    }

    /** The largest number of prompt tokens in one pass. */
    public int prefillChunk() {
        return device == TrainSpec.Device.CUDA ? GPU_PREFILL_CHUNK : CPU_PREFILL_CHUNK;
    }

    /** The size of one position's keys and values in one layer. */
    private long keyValueBytes(int layer) {
        boolean narrow = usesKvPool() || (usesGeneralBlock() && device == TrainSpec.Device.CUDA && isMixedPrecision());
        return 2 * model.attentionOf(layer).kvWidth() * (narrow ? Short.BYTES : Float.BYTES);
    }

    /** Returns the extra positions to allocate when the pool grows to {@code needed}, which makes reallocation rare. */
    public long sparePositions(long needed) {
        return Math.min(needed, maxSparePositions());
    }

    /** The number of free positions above which a pool shrinks, if the model has other states beside it. */
    public long unusedPositions() {
        return 2 * maxSparePositions();
    }

    private long maxSparePositions() {
        long positionBytes = layersWithState()
                .filter(layer -> model.layerType(layer).isAttention())
                .mapToLong(this::keyValueBytes)
                .sum();
        return MAX_SPARE_BYTES / Math.max(keyValueBytes(0), positionBytes);
    }

    /** The layers whose states have a fixed size. */
    private IntStream stackedLayers() {
        return IntStream.range(0, model.layers())
                .filter(layer -> model.layerType(layer) == LayerType.CONV
                        || model.layerType(layer) == LayerType.LINEAR_ATTENTION);
    }

    /**
     * An upper estimate of the GPU memory that inference needs besides weights and caches.
     *
     * @param batchSize the batch size of a decoding step
     * @param contextLength the maximum sequence length
     * @param kvCacheBytes the maximum total size of the KV caches in bytes, including the prefix cache
     */
    public long workingBytes(int batchSize, int contextLength, long kvCacheBytes) {
        int chunk = model.feedForward().mixesPositions() ? contextLength : Math.min(GPU_PREFILL_CHUNK, contextLength);
        long pass = passBytes(
                Math.max(batchSize, chunk), Math.max(batchSize, Math.min(SCORED_ROWS, contextLength)), contextLength);
        long spare = Math.min(kvCacheBytes, MAX_SPARE_BYTES);
        if (!usesKvPool()) {
            // A stack also has the states of its idle rows.
            long idleRows = (batchSize - 1L)
                    * stackedLayers().mapToLong(layer -> stateBytes(layer, 0)).sum();
            long unused = stacksStates() ? 2 * spare + idleRows : 0;
            // Per-sequence tensors of different sizes fragment libtorch's allocator.
            return pass + kvCacheBytes / 4 + replacedStateBytes(kvCacheBytes, batchSize) + unused;
        }
        // The pool is reallocated one layer at a time, so one layer's cache briefly exists twice.
        return pass + spare + (kvCacheBytes + spare) / model.layers();
    }

    /**
     * An upper estimate of the states that exist twice. The general block builds a layer's new states for all sequences
     * before it frees the old ones, and the layers of one type may have nearly all of the caches. A step of the delta
     * rule builds two copies of its stack.
     */
    long replacedStateBytes(long kvCacheBytes, long rows) {
        if (!usesGeneralBlock()) {
            return 0;
        }
        long largestState =
                stackedLayers().mapToLong(layer -> stateBytes(layer, 0)).max().orElse(0);
        Map<LayerType, Long> counts =
                layersWithState().boxed().collect(Collectors.groupingBy(model::layerType, Collectors.counting()));
        return Math.max(kvCacheBytes / Collections.min(counts.values()), stacksStates() ? 2 * rows * largestState : 0);
    }

    /** The size of the copy of an adapter with which stacked rows are decoded. It has one B for all input modules. */
    public long joinedAdapterBytes() {
        if (!stacksStates() || !model.hasLora()) {
            return 0;
        }
        long elements = 0;
        for (int layer = 0; layer < model.layers(); layer++) {
            for (Block block : Block.of(model, layer)) {
                elements += (block.inputs().size() * (model.hiddenSize() + block.inputWidth() - block.carriedWidth()))
                        + block.output().inFeatures()
                        + block.output().outFeatures();
            }
        }
        return elements * model.lora().rank() * (isMixedPrecision() ? Short.BYTES : Float.BYTES);
    }

    /**
     * Returns the peak temporary bytes of a forward pass (one layer or the LM head), plus the bf16 copy of a tied LM
     * head.
     */
    long passBytes(long tokens, long logitRows, int contextLength) {
        long queryWidth = Math.max(
                model.attention().queryWidth(),
                model.attentionOf(LayerType.FULL_ATTENTION).queryWidth());
        long qkvWidth = queryWidth + 2L * model.attention().kvWidth();
        long mlpWidth =
                (long) model.feedForward().experts() * model.feedForward().innerSize();
        long layer = usesGeneralBlock()
                ? tokens * new BlockActivations(model, Float.BYTES).forwardBytesPerToken()
                : tokens * (6L * model.hiddenSize() + 3 * qkvWidth + 4 * mlpWidth) * Float.BYTES;
        long keys = usesGeneralBlock() && !model.hasLayer(LayerType.FULL_ATTENTION)
                ? Math.min(contextLength, model.attention().window() + tokens)
                : contextLength;
        // Without the pool, attention repeats keys and values for each query head and copies the mask.
        long attention = usesKvPool() ? 0 : keys * (2 * queryWidth + 3 * tokens) * Float.BYTES;
        long logits = 2 * logitRows * model.vocabSize() * Float.BYTES;
        long tiedHeadBytes =
                isMixedPrecision() && model.tied() ? (long) model.vocabSize() * model.hiddenSize() * Short.BYTES : 0;
        return Math.max(layer + attention, logits + tokens * model.hiddenSize() * 3 * Float.BYTES) + tiedHeadBytes;
    }

    private boolean isMixedPrecision() {
        return precision == TrainSpec.Precision.BF16_MIXED;
    }
}
