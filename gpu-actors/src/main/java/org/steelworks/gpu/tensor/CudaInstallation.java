package org.steelworks.gpu.tensor;

import com.sun.jna.NativeLibrary;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * One CUDA build of libtorch in the folder of {@code steel gpu install}. It may not exist. The folder can hold several
 * builds, because machines with different cards may share it.
 */
public record CudaInstallation(Path root, CudaBuild build) {
    /** The environment variable that sets the folder. The launcher provides a default. */
    public static final String VARIABLE = "STEEL_CUDA_DIR";

    /**
     * Returns the folder that {@link #VARIABLE} names, or empty if it is unset, as in a process not started through the
     * launcher.
     */
    public static Optional<Path> rootFromEnvironment() {
        return Optional.ofNullable(System.getenv(VARIABLE))
                .filter(folder -> !folder.isBlank())
                .map(folder -> Path.of(folder).toAbsolutePath());
    }

    /** Returns the installed build that a card with this compute capability uses. */
    static Optional<CudaInstallation> forCard(Path root, int capability) {
        return CudaBuild.supporting(capability).stream()
                .map(build -> new CudaInstallation(root, build))
                .filter(CudaInstallation::isInstalled)
                .findFirst();
    }

    /** Returns the installed build that the first visible GPU uses. Asks the driver only if a build is installed. */
    static Optional<CudaInstallation> forFirstGpu() {
        try {
            return rootFromEnvironment()
                    .filter(root -> countInstalled(root) > 0
                            && CudaDriver.unavailableReason().isEmpty())
                    .flatMap(root -> forCard(root, CudaDriver.capability()));
        } catch (DeviceMissingException e) {
            // GpuSetup reports the driver's error.
            return Optional.empty();
        }
    }

    private static long countInstalled(Path root) {
        return Stream.of(CudaBuild.values())
                .filter(build -> new CudaInstallation(root, build).isInstalled())
                .count();
    }

    /**
     * Makes DJL load the CUDA runtime of this card's build, if several builds are installed. DJL loads a runtime once,
     * even for a tokenizer, so a process calls this when it starts.
     */
    public static void selectRuntime() {
        if (System.getenv(Libtorch.PATH_VARIABLE) == null
                && rootFromEnvironment()
                        .filter(root -> countInstalled(root) > 1)
                        .isPresent()) {
            forFirstGpu()
                    .ifPresent(installation -> NativeLibrary.addSearchPath(
                            "cudart", installation.runtime().toString()));
        }
    }

    /**
     * The folder of the unpacked libraries. It gets this name only when complete. The launcher hard-codes the same
     * name.
     */
    public Path libraries() {
        return root.resolve("torch-2.7.1-" + build.tag());
    }

    public boolean isInstalled() {
        return Files.isRegularFile(libtorch().resolve("libtorch_cuda.so"));
    }

    private Path runtime() {
        return libraries().resolve("runtime");
    }

    Path libtorch() {
        return libraries().resolve("torch/lib");
    }
}
