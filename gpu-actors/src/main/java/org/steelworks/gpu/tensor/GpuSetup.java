package org.steelworks.gpu.tensor;

import java.io.File;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * Whether this machine has NVIDIA GPUs, and whether they are ready to use. Detection neither loads libtorch nor
 * allocates GPU memory.
 *
 * @param count the number of GPUs visible to this process
 * @param name the first GPU's name, or empty if none is visible
 * @param problem the cause and remedy in one sentence, or empty if the GPUs are ready
 */
public record GpuSetup(State state, int count, String name, String problem) {
    private static final String DRIVER_ADVICE = "install NVIDIA's driver 525 or newer";
    /** Both builds run on every driver for CUDA 12 that knows the card. */
    private static final int MIN_DRIVER_CUDA_MAJOR = 12;

    public enum State {
        /** There is no GPU, or the user has hidden all. */
        NO_GPU,
        /** The driver or GPU is incompatible with the build that {@code steel gpu install} installs. */
        UNUSABLE,
        NOT_INSTALLED,
        READY
    }

    /** Where the CUDA build of libtorch comes from. */
    public enum Build {
        NONE,
        /** {@code steel gpu install} has installed a build for the first GPU. */
        INSTALLED,
        /** {@code PYTORCH_LIBRARY_PATH} names a CUDA build. */
        MANUAL,
        /** {@code PYTORCH_LIBRARY_PATH} names something else. */
        MANUAL_WITHOUT_CUDA;

        public boolean isManual() {
            return this == MANUAL || this == MANUAL_WITHOUT_CUDA;
        }

        public static Build detect() {
            String manual = System.getenv(Libtorch.PATH_VARIABLE);
            if (manual != null) {
                boolean cuda = Stream.of(manual.split(File.pathSeparator))
                        .map(Path::of)
                        .map(path -> Files.isRegularFile(path)
                                ? path.toAbsolutePath().getParent()
                                : path)
                        .anyMatch(folder -> Files.exists(folder.resolve("libtorch_cuda.so")));
                return cuda ? MANUAL : MANUAL_WITHOUT_CUDA;
            }
            return CudaInstallation.forFirstGpu().isPresent() ? INSTALLED : NONE;
        }
    }

    /** Queries the driver for this machine's state. */
    public static GpuSetup detect() {
        return detectForBuild(Build.detect());
    }

    /** The state that this machine would have with that build. */
    public static GpuSetup detectForBuild(Build build) {
        String visible = System.getenv().getOrDefault("CUDA_VISIBLE_DEVICES", "all");
        if (visible.isBlank() || visible.startsWith("-")) {
            return new GpuSetup(State.NO_GPU, 0, "", "CUDA_VISIBLE_DEVICES hides all GPUs; unset it");
        }
        try {
            Optional<String> unavailable = CudaDriver.unavailableReason();
            if (System.getProperty("os.arch").equals("aarch64")) {
                // DJL has no JNI library for CUDA on ARM.
                State state = unavailable.isPresent() ? State.NO_GPU : State.UNUSABLE;
                return new GpuSetup(state, 0, "", "GPUs are supported only on x86-64; use the CPU on this machine");
            }
            if (unavailable.isPresent()) {
                return withoutDriver(unavailable.get(), PciDevices.LOCAL.hasNvidiaGpu());
            }
            return of(
                    CudaDriver.deviceCount(),
                    CudaDriver.deviceName(),
                    CudaDriver.capability(),
                    CudaDriver.driverVersion(),
                    build);
        } catch (DeviceMissingException e) {
            return withoutDriver(e.getMessage(), true);
        }
    }

    static GpuSetup withoutDriver(String cause, boolean hasCard) {
        return new GpuSetup(
                hasCard ? State.UNUSABLE : State.NO_GPU,
                0,
                "",
                cause + "; " + DRIVER_ADVICE + " and check that nvidia-smi lists a GPU (a container needs --gpus all)");
    }

    /**
     * @param capability 80 for 8.0
     * @param driverCudaVersion the newest CUDA version that the driver supports, such as {@code 12.8}
     */
    static GpuSetup of(int count, String name, int capability, String driverCudaVersion, Build build) {
        String card = name + " has compute capability " + capability / 10 + "." + capability % 10;
        String problem;
        if (Integer.parseInt(driverCudaVersion.split("\\.", 2)[0]) < MIN_DRIVER_CUDA_MAJOR) {
            problem = "the driver supports only CUDA " + driverCudaVersion + ", but libtorch needs CUDA 12; "
                    + DRIVER_ADVICE;
        } else if (CudaBuild.supporting(capability).isEmpty()) {
            problem = card + ", but libtorch needs at least 5.0; use the CPU or a newer GPU";

        } else if (build == Build.MANUAL_WITHOUT_CUDA) {
            problem = Libtorch.PATH_VARIABLE + " names no CUDA build of libtorch; unset it and run steel gpu install";
        } else if (build == Build.NONE) {
            return new GpuSetup(
                    State.NOT_INSTALLED, count, name, "the CUDA libraries are not installed; run steel gpu install");
        } else {
            return new GpuSetup(State.READY, count, name, "");
        }
        return new GpuSetup(State.UNUSABLE, count, name, problem);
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
