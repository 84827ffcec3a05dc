package org.steelworks.gpu.tensor;

import java.util.Optional;
import org.steelworks.gpu.plan.GpuBudget;

/** Measures the budget of the first GPU that this process sees. */
public final class GpuProbe {
    private GpuProbe() {}

    /** Asks only the driver, so libtorch is not loaded. Empty without a GPU. Any thread. */
    public static Optional<GpuBudget> find() {
        return CudaDriver.unavailable().isPresent() ? Optional.empty() : Optional.of(measure());
    }

    /**
     * The budget for work that libtorch is about to load. Device thread only.
     *
     * @throws DeviceMissingException when libtorch cannot use a GPU, with the cause
     */
    public static GpuBudget require() {
        // closing returns the allocator's unused blocks, which would count as taken
        DeviceMemory.of(Placement.CUDA).close();
        return measure();
    }

    private static GpuBudget measure() {
        return new GpuBudget(CudaDriver.capability(), CudaDriver.memoryBytes(), CudaDriver.freeBytes());
    }
}
