package org.steelworks.gpu.plan;

import java.util.Optional;
import org.steelworks.core.model.ParameterTable;
import org.steelworks.core.spec.ModelSpec;
import org.steelworks.core.spec.TrainSpec;

/** Whether a model fits a GPU for inference, and how much memory remains for its KV caches. Pure. */
public final class InferenceFit {
    private final DecodingPlan decoding;
    private final long weights;
    private final int batchSize;

    /**
     * @param model the model. An adapter takes no memory, because it is merged into its base.
     * @param batchSize the batch size of a decoding step
     */
    public InferenceFit(ModelSpec model, TrainSpec.Precision precision, int batchSize) {
        this(model, precision, batchSize, weightBytes(model, precision));
    }

    /** @param weights the size of the weights, which may be quantized */
    public InferenceFit(ModelSpec model, TrainSpec.Precision precision, int batchSize, long weights) {
        this.decoding = new DecodingPlan(model.base(), TrainSpec.Device.CUDA, precision);
        this.weights = weights;
        this.batchSize = batchSize;
    }

    /** Returns the size of the weights in libtorch, on any device. */
    public static long weightBytes(ModelSpec model, TrainSpec.Precision precision) {
        return PassShape.computeWeightBytes(ParameterTable.of(model.base()), precision);
    }

    /** The estimated peak memory with {@code cacheBytes} bytes of KV caches. */
    public long peakBytes(long cacheBytes) {
        int context = decoding.longestSequence(cacheBytes);
        // A pool keeps its size when its sequences leave the window for the general block.
        long pool = decoding.withinWindow().filter(DecodingPlan::usesKvPool).isPresent() ? cacheBytes : 0;
        return weights + cacheBytes + pool + decoding.workingBytes(batchSize, context, cacheBytes);
    }

    /** The maximum total KV cache size, including the prefix cache, with which the model fits {@code memory}. */
    public long cacheBudget(long memory) {
        long low = 0;
        // the cap prevents overflow if the memory is unlimited
        long high = Math.min(memory, Long.MAX_VALUE / 4) - weights;
        while (low < high) {
            long middle = high - (high - low) / 2;
            if (peakBytes(middle) <= memory) {
                low = middle;
            } else {
                high = middle - 1;
            }
        }
        return low;
    }

    /**
     * Returns a message with the sizes and a remedy if the model and one sequence of this length do not fit. It starts
     * with "needs".
     */
    public Optional<String> rejectionReason(GpuBudget gpu, int positions) {
        long needed = bytesWithSequence(positions);
        return needed <= gpu.freeBytes()
                ? Optional.empty()
                : Optional.of("needs " + gpu.shortageMessage(needed, remedy(gpu, positions)));
    }

    /**
     * Like {@link #rejectionReason}, for a loaded model. It uses only exact sizes, so it never rejects a sequence that could
     * fit.
     */
    public Optional<String> sequenceRejectionReason(GpuBudget gpu, int positions) {
        if (weights + decoding.cacheBytes(positions) <= gpu.freeBytes()) {
            return Optional.empty();
        }
        long maxTokens = decoding.longestSequence(cacheBudget(gpu.usableBytes()));
        String suggestion = remedy(gpu, positions);
        if (suggestion == null && maxTokens > 0) {
            suggestion = "limit the prompt and the new tokens to " + maxTokens + " tokens together";
        }
        return Optional.of("needs " + gpu.shortageMessage(bytesWithSequence(positions), suggestion));
    }

    private long bytesWithSequence(int positions) {
        return peakBytes(
                decoding.cacheBytes(Math.min(positions, decoding.model().maxPositions())));
    }

    /** Suggests an option that makes the model fit, or returns null if there is none. */
    private String remedy(GpuBudget gpu, int positions) {
        if (gpu.canSwitchToBf16(decoding.precision())
                && new InferenceFit(decoding.model(), TrainSpec.Precision.BF16_MIXED, batchSize)
                                .bytesWithSequence(positions)
                        <= gpu.freeBytes()) {
            return "use --precision bf16-mixed";
        }
        long singleRowBytes =
                new InferenceFit(decoding.model(), decoding.precision(), 1, weights).bytesWithSequence(positions);
        return singleRowBytes <= gpu.freeBytes() ? "use fewer --slots" : null;
    }
}
