package org.steelworks.gpu.tensor;

import java.util.List;
import java.util.Optional;
import java.util.stream.IntStream;
import org.steelworks.gpu.plan.GpuBudget;

/** Queries the compute capability and the total and free memory of the visible GPUs. libtorch uses the first GPU. */
public final class GpuProbe {
    private GpuProbe() {}

    /** Returns the first GPU's memory budget, or empty if there is no GPU. Does not load libtorch. Thread-safe. */
    public static Optional<GpuBudget> find() {
        return CudaDriver.unavailableReason().isPresent() ? Optional.empty() : Optional.of(measure(0));
    }

    /**
     * Initializes libtorch on the first GPU and returns that GPU's memory budget. Device thread only.
     *
     * @throws DeviceMissingException if libtorch cannot use a GPU
     */
    public static GpuBudget require() {
        // Closing empties the caching allocator, whose blocks would otherwise count as used.
        DeviceMemory.of(Placement.CUDA).close();
        return measure(0);
    }

    /** Returns the memory budgets of all GPUs in device order. Does not load libtorch. Thread-safe. */
    public static List<GpuBudget> all() {
        return IntStream.range(0, CudaDriver.deviceCount())
                .mapToObj(GpuProbe::measure)
                .toList();
    }

    /**
     * Like {@link #require}, for a process that leaves the GPU to its workers: it keeps no CUDA context.
     *
     * @throws DeviceMissingException if libtorch cannot use a GPU
     */
    public static GpuBudget requireForWorkers() {
        Libtorch.choose(Placement.CUDA);
        CudaLibtorch.prepare(Libtorch.load());
        return measure(0);
    }

    private static GpuBudget measure(int ordinal) {
        int device = CudaDriver.device(ordinal);
        return new GpuBudget(
                CudaDriver.capability(device), CudaDriver.memoryBytes(device), CudaDriver.freeBytes(device));
    }
}
