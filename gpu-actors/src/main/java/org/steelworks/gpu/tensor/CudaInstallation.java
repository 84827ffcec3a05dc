package org.steelworks.gpu.tensor;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;

/** The folder into which {@code steel gpu install} puts the CUDA build of libtorch. It may not exist. */
public record CudaInstallation(Path root) {
    /** The environment variable that sets the folder. The launcher provides a default. */
    public static final String VARIABLE = "STEEL_CUDA_DIR";

    /**
     * Returns the installation that {@link #VARIABLE} names, or empty if it is unset, as in a process not started
     * through the launcher.
     */
    public static Optional<CudaInstallation> fromEnvironment() {
        return Optional.ofNullable(System.getenv(VARIABLE))
                .filter(folder -> !folder.isBlank())
                .map(folder -> new CudaInstallation(Path.of(folder).toAbsolutePath()));
    }

    /**
     * The folder of the unpacked libraries. It gets this name only when complete. The launcher hard-codes the same
     * name.
     */
    public Path libraries() {
        return root.resolve("torch-2.7.1-cu126");
    }

    public boolean isInstalled() {
        return Files.isRegularFile(libtorch().resolve("libtorch_cuda.so"));
    }

    Path libtorch() {
        return libraries().resolve("torch/lib");
    }
}
