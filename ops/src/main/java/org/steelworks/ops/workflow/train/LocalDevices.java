package org.steelworks.ops.workflow.train;

import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;
import org.steelworks.core.spec.TrainSpec;
import org.steelworks.gpu.kernel.DeviceSettings;
import org.steelworks.gpu.kernel.DeviceThread;
import org.steelworks.gpu.plan.GpuBudget;
import org.steelworks.gpu.tensor.DeviceMissingException;
import org.steelworks.gpu.tensor.ExclusiveGpu;
import org.steelworks.gpu.tensor.GpuProbe;
import org.steelworks.gpu.tensor.GpuSetup;
import org.steelworks.gpu.tensor.Placement;

/** Chooses this machine's devices for a command that writes its own recipe. */
public final class LocalDevices {
    private LocalDevices() {}

    /**
     * Returns this machine's first GPU and the identical ones that follow it; empty for a run on the CPU.
     *
     * @param log receives a notice if the CPU will be used on a machine with a GPU
     * @throws DeviceMissingException if a GPU is requested or set up, but cannot be used
     */
    public static List<GpuBudget> gpus(Optional<TrainSpec.Device> requested, Consumer<String> log) {
        GpuSetup setup = GpuSetup.detect();
        if (!requested.map(TrainSpec.Device.CUDA::equals).orElse(setup.ready())) {
            setup.cpuNotice(requested.isEmpty() ? "" : "start a new run with --device cuda")
                    .ifPresent(log);
            return List.of();
        }
        if (!setup.ready()) {
            throw new DeviceMissingException("device cuda: " + setup.problem() + ", or start a run with --device cpu");
        }

        GpuBudget first = firstGpu();
        // different GPU models give different numerical results, so they cannot share a run
        return GpuProbe.all().stream()
                .takeWhile(gpu -> gpu.capability() == first.capability() && gpu.totalBytes() == first.totalBytes())
                .toList();
    }

    /**
     * Measures the first GPU, and keeps no CUDA context.
     *
     * @throws DeviceMissingException if libtorch cannot use a GPU
     */
    public static GpuBudget firstGpu() {
        try (DeviceThread thread = DeviceThread.start(Placement.CUDA, DeviceSettings.DEFAULT)) {
            return thread.call("measure the GPU", GpuProbe::requireForWorkers);
        }
    }

    /** @throws DeviceMissingException if two of so many workers would share a GPU that admits only one process */
    public static void requireRoomFor(int workers) {
        int gpus = GpuSetup.detect().count();
        if (workers > gpus && ExclusiveGpu.isPresent()) {
            throw new DeviceMissingException("device cuda: " + workers + " workers would share " + gpus
                    + (gpus == 1 ? " GPU" : " GPUs") + ", but exclusive-process mode admits only one process per GPU."
                    + " Give --workers " + gpus + ", or " + ExclusiveGpu.SHARING_ADVICE);
        }
    }

    /** Describes the chosen GPUs in one line for the user. */
    public static String describe(int gpus, GpuBudget first, TrainSpec.Precision precision) {
        return "Device: " + gpus + (gpus == 1 ? " GPU" : " GPUs") + " with " + GpuBudget.formatSize(first.freeBytes())
                + " free of " + GpuBudget.formatSize(first.totalBytes()) + ", in " + precision.key()
                + (first.hasBf16() ? "" : " because the card has no bf16");
    }
}
