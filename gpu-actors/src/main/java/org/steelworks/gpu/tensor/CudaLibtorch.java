package org.steelworks.gpu.tensor;

import ai.djl.engine.Engine;
import ai.djl.engine.StandardCapabilities;

/** Prepares the loaded libtorch for computing on a GPU. */
final class CudaLibtorch {
    private CudaLibtorch() {}

    /** @throws DeviceMissingException if this process has the bundled libtorch, or this machine has no usable GPU */
    static void prepare(Engine engine) {
        if (Libtorch.installed().isEmpty()) {
            GpuSetup setup = GpuSetup.detect();
            String cpuOnly = "libtorch " + engine.getVersion() + " in this process is a CPU-only build";
            throw new DeviceMissingException("device cuda: "
                    + switch (setup.state()) {
                        case NO_GPU ->
                            cpuOnly + ", and " + setup.problem()
                                    + ". Then run steel gpu install and steel doctor, or use device cpu";
                        case UNUSABLE, NOT_INSTALLED -> setup.problem();
                        case READY -> cpuOnly + "; start the command or node again";
                    });
        }
        CudaDriver.unavailableReason().ifPresent(reason -> {
            throw new DeviceMissingException(
                    "device cuda: this process sees no NVIDIA device; " + reason + ". CUDA_VISIBLE_DEVICES is "
                            + System.getenv().getOrDefault("CUDA_VISIBLE_DEVICES", "not set")
                            + ", and nvidia-smi should list that device. Otherwise use device cpu");
        });
        GpuSetup setup = GpuSetup.detect();
        if (!setup.ready()) {
            throw new DeviceMissingException("device cuda: " + setup.problem());
        }
        if (!engine.hasCapability(StandardCapabilities.CUDA)) {
            throw new DeviceMissingException("device cuda: the driver has a GPU, but libtorch cannot use it. Check that"
                    + " nvidia-smi works, and restart the machine if its driver was upgraded");
        }
        useDeterministicAlgorithms();
    }

    /** A function of the bridge. */
    private static native void useDeterministicAlgorithms();
}
