package org.steelworks.eval.inference;

import java.util.Optional;
import org.steelworks.gpu.model.CudaSupportRule;
import org.steelworks.gpu.plan.GpuBudget;
import org.steelworks.gpu.plan.InferenceFit;
import org.steelworks.gpu.tensor.DeviceMissingException;

/**
 * Splits the GPU memory that was free at load time between the model, the active KV caches and the prefix cache. Has no
 * side effects.
 */
public final class GpuMemoryPlan {
    /** A model is loaded only if a sequence of this length also fits. */
    private static final int MIN_POSITIONS = 64;

    /** The prefix cache gets the KV cache memory divided by this number. */
    private static final int PREFIX_DIVISOR = 3;

    private final String name;
    private final ModelSize size;
    private final GpuBudget gpu;
    private final InferenceFit singleSequenceFit;

    private GpuMemoryPlan(String name, ModelSize size, GpuBudget gpu) {
        this.name = name;
        this.size = size;
        this.gpu = gpu;
        this.singleSequenceFit = size.onGpu(1);
    }

    /**
     * Creates a plan.
     *
     * @throws DeviceMissingException if the GPU does not support the model or has too little memory
     */
    static GpuMemoryPlan require(String name, ModelSize size, GpuBudget gpu) {
        rejectionReason(name, size, gpu, 1, MIN_POSITIONS).ifPresent(reason -> {
            throw new DeviceMissingException(reason);
        });
        return new GpuMemoryPlan(name, size, gpu);
    }

    /**
     * Returns the reason and remedy if the GPU cannot run the model with a sequence of the given length, or empty if it
     * can.
     */
    public static Optional<String> rejectionReason(
            String name, ModelSize size, GpuBudget gpu, int batchSize, int positions) {
        return CudaSupportRule.unsupportedReason(
                        CudaSupportRule.leastAlignedHeadSize(size.spec()),
                        size.device().precision(),
                        gpu.capability())
                .or(() -> size.onGpu(batchSize)
                        .rejectionReason(gpu, positions)
                        .map(requirement -> "the model " + name + " " + requirement));
    }

    long prefixCacheBytes() {
        return singleSequenceFit.cacheBudget(gpu.usableBytes()) / PREFIX_DIVISOR;
    }

    /** The bytes left for the KV caches of active sequences when the prefix cache is full. */
    long activeCacheBytes(int batchSize) {
        InferenceFit fit = batchSize == 1 ? singleSequenceFit : size.onGpu(batchSize);
        return Math.max(0, fit.cacheBudget(gpu.usableBytes()) - prefixCacheBytes());
    }

    /**
     * Checks that a sequence of this length fits.
     *
     * @throws DeviceMissingException if it does not fit even at batch size 1
     */
    void requireSequenceFits(int positions) {
        singleSequenceFit.sequenceRejectionReason(gpu, positions).ifPresent(requirement -> {
            throw new DeviceMissingException(
                    "with a sequence of " + positions + " tokens, the model " + name + " " + requirement);
        });
    }
}
