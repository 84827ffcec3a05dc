package org.steelworks.gpu.tensor;

import java.util.List;
import java.util.Optional;
import java.util.stream.IntStream;
import org.steelworks.gpu.plan.GpuBudget;

/** Measures the budgets of the GPUs that this process sees. libtorch uses the first. */
public final class GpuProbe {
    private GpuProbe() {}

    /** Asks only the driver, so libtorch is not loaded. Empty without a GPU. Any thread. */
    public static Optional<GpuBudget> find() {
        return CudaDriver.unavailable().isPresent() ? Optional.empty() : Optional.of(measure(0));
    }

    /**
     * The budget for work that libtorch is about to load. Device thread only.
     *
     * @throws DeviceMissingException when libtorch cannot use a GPU, with the cause
     */
    public static GpuBudget require() {
        // closing returns the allocator's unused blocks, which would count as taken
        DeviceMemory.of(Placement.CUDA).close();
        return measure(0);
    }

    /** All GPUs, in order. Asks only the driver. Any thread. */
    public static List<GpuBudget> all() {
        return IntStream.range(0, CudaDriver.deviceCount())
                .mapToObj(GpuProbe::measure)
                .toList();
    }

    private static GpuBudget measure(int ordinal) {
        int device = CudaDriver.device(ordinal);
        return new GpuBudget(
                CudaDriver.capability(device), CudaDriver.memoryBytes(device), CudaDriver.freeBytes(device));
    }
}
