package org.steelworks.gpu.tensor;

import java.util.Optional;
import org.steelworks.gpu.bridge.CudaInstallation;
import org.steelworks.gpu.bridge.TorchBuild;

/**
 * Whether this machine has NVIDIA GPUs, and whether they are ready to use. Detection neither loads libtorch nor
 * allocates GPU memory.
 *
 * @param count the number of GPUs visible to this process
 * @param name the first GPU's name, or empty if none is visible
 * @param problem the cause and remedy in one sentence, or empty if the GPUs are ready
 */
public record GpuSetup(State state, int count, String name, String problem) {
    private static final String NOT_INSTALLED = "Steelworks is not set up for GPUs; run steel gpu install";

    public enum State {
        /** There is no GPU, or the user has hidden all. */
        NO_GPU,
        /** The driver, the GPU or the installation does not work. */
        UNUSABLE,
        NOT_INSTALLED,
        READY
    }

    /** Queries the driver for this machine's state. */
    public static GpuSetup detect() {
        GpuSetup hardware = detectHardware();
        if (!hardware.ready()) {
            return hardware;
        }
        Optional<CudaInstallation> installation = CudaInstallation.find();
        return installationProblem(installation)
                .map(problem ->
                        hardware.with(problem.equals(NOT_INSTALLED) ? State.NOT_INSTALLED : State.UNUSABLE, problem))
                .orElseGet(() -> detectFor(installation.orElseThrow().torch().build()));
    }

    /** The state that this machine would have with that build. */
    public static GpuSetup detectFor(TorchBuild build) {
        GpuSetup hardware = detectHardware();
        return hardware.ready()
                ? build.whyNotOn(hardware.name, CudaDriver.capability(), CudaDriver.driverVersion())
                        .map(problem -> hardware.with(State.UNUSABLE, problem))
                        .orElse(hardware)
                : hardware;
    }

    /** Why no process can load an installation, and what to do. */
    static Optional<String> installationProblem(Optional<CudaInstallation> installation) {
        if (System.getenv(Libtorch.PATH_VARIABLE) != null) {
            return Optional.of(Libtorch.PATH_VARIABLE + " selects a libtorch that serves only the CPU;"
                    + " unset it and PYTORCH_FLAVOR, and run steel gpu install");
        }
        return installation.isEmpty()
                ? Optional.of(NOT_INSTALLED)
                : installation.get().problem();
    }

    /** Ready means that the driver has a GPU. */
    private static GpuSetup detectHardware() {
        String visible = System.getenv().getOrDefault("CUDA_VISIBLE_DEVICES", "all");
        if (visible.isBlank() || visible.startsWith("-")) {
            return new GpuSetup(State.NO_GPU, 0, "", "CUDA_VISIBLE_DEVICES hides all GPUs; unset it");
        }
        try {
            Optional<String> unavailable = CudaDriver.unavailableReason();
            if (System.getProperty("os.arch").equals("aarch64")) {
                State state = unavailable.isPresent() ? State.NO_GPU : State.UNUSABLE;
                return new GpuSetup(state, 0, "", "GPUs are supported only on x86-64; use the CPU on this machine");
            }
            if (unavailable.isPresent()) {
                return withoutDriver(unavailable.get(), PciDevices.LOCAL.hasNvidiaGpu());
            }
            return new GpuSetup(State.READY, CudaDriver.deviceCount(), CudaDriver.deviceName(), "");
        } catch (DeviceMissingException e) {
            return withoutDriver(e.getMessage(), true);
        }
    }

    static GpuSetup withoutDriver(String cause, boolean hasCard) {
        return new GpuSetup(
                hasCard ? State.UNUSABLE : State.NO_GPU,
                0,
                "",
                cause
                        + "; install NVIDIA's driver and check that nvidia-smi lists a GPU (a container needs --gpus all)");
    }

    private GpuSetup with(State otherState, String otherProblem) {
        return new GpuSetup(otherState, count, name, otherProblem);
    }

    public boolean ready() {
        return state == State.READY;
    }

    /**
     * Returns the notice for a command that is about to use the CPU. Empty on a machine without a GPU.
     *
     * @param howToUse how to select the GPU, such as {@code add --device cuda}, or empty if the command selects it
     *     automatically
     */
    public Optional<String> cpuNotice(String howToUse) {
        String prefix = "Using the CPU, not this machine's " + (name.isEmpty() ? "NVIDIA GPU" : name) + ": ";
        return switch (state) {
            case NO_GPU -> Optional.empty();
            case UNUSABLE -> Optional.of(prefix + problem);
            case NOT_INSTALLED ->
                Optional.of(prefix + "to use the GPU, run steel gpu install"
                        + (howToUse.isEmpty() ? "" : ", then " + howToUse));
            case READY -> howToUse.isEmpty() ? Optional.empty() : Optional.of(prefix + "to use the GPU, " + howToUse);
        };
    }
}
