package org.steelworks.gpu.tensor;

import ai.djl.engine.Engine;
import ai.djl.pytorch.jni.LibUtils;
import java.io.File;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicReference;
import org.steelworks.gpu.bridge.CudaInstallation;
import org.steelworks.gpu.bridge.InstalledTorch;

/**
 * Selects and loads a libtorch build. A process can load only one. GPU work uses the PyTorch of {@code steel gpu
 * install}. CPU work uses the bundled build, because the build is part of a run's fingerprint.
 */
public final class Libtorch {
    /** The environment variable that gives CPU work the installed PyTorch too. */
    public static final String VARIABLE = "STEEL_CPU_LIBTORCH";

    /** DJL's setting for the folder of libtorch. As an environment variable, it replaces the bundled build. */
    public static final String PATH_VARIABLE = "PYTORCH_LIBRARY_PATH";

    private static final AtomicBoolean LOADED = new AtomicBoolean();

    /** Null for the bundled build. */
    private static final AtomicReference<CudaInstallation> CHOSEN = new AtomicReference<>();

    private Libtorch() {}

    /** Whether CPU and GPU work use different libtorch builds on this machine. */
    public static boolean dependsOnDevice() {
        return !cpuUsesInstalledBuild()
                && CudaInstallation.find().isPresent()
                && GpuSetup.detect().ready();
    }

    private static boolean cpuUsesInstalledBuild() {
        return switch (System.getenv().getOrDefault(VARIABLE, "")) {
            case "bundled", "" -> false;
            case "installed" -> true;
            default ->
                throw new DeviceMissingException(VARIABLE + " must be bundled or installed: correct it, or unset it");
        };
    }

    /** Selects the build for a placement. It has no effect once libtorch is loaded or the installed build was selected. */
    public static synchronized void choose(Placement placement) {
        if (!isBound() && needsInstalledBuild(placement)) {
            Optional<CudaInstallation> installation = CudaInstallation.find();
            GpuSetup.installationProblem(installation).ifPresent(problem -> {
                throw new DeviceMissingException(problem);
            });
            CHOSEN.set(installation.orElseThrow());
        }
    }

    /** Whether this process is already bound to a different build than the placement needs. */
    public static synchronized boolean needsNewProcess(Placement placement) {
        Optional<CudaInstallation> needed = needsInstalledBuild(placement) ? CudaInstallation.find() : Optional.empty();
        return isBound() && !needed.equals(Optional.ofNullable(CHOSEN.get()));
    }

    private static boolean isBound() {
        return LOADED.get() || CHOSEN.get() != null;
    }

    private static boolean needsInstalledBuild(Placement placement) {
        return cpuUsesInstalledBuild() || (placement == Placement.CUDA && dependsOnDevice());
    }

    /** The PyTorch that this process uses, or empty if it uses the bundled build. */
    public static Optional<InstalledTorch> installed() {
        return Optional.ofNullable(CHOSEN.get()).map(CudaInstallation::torch);
    }

    /** The version of the loaded build. */
    public static String version() {
        return installed().map(torch -> torch.build().version()).orElseGet(LibUtils::getVersion);
    }

    /** The name by which JNA finds a library of the installed PyTorch, or else the system's. */
    public static String library(String file) {
        return installed()
                .flatMap(torch -> torch.library(file))
                .map(Path::toString)
                .orElse(file);
    }

    /** As {@link #library}, for a library that has CUDA's version in its name, such as {@code cublas}. */
    static String cudaLibrary(String name) {
        return library("lib" + name + ".so." + installed().orElseThrow().build().cudaMajor());
    }

    /** Loads the chosen build, unless it is loaded. */
    public static synchronized Engine load() {
        choose(Placement.HOST);
        CudaInstallation chosen = CHOSEN.get();
        if (chosen != null && !LOADED.get()) {
            try {
                loadBridge(chosen.bridge());
            } catch (RuntimeException | LinkageError e) {
                DeviceMissingException failure =
                        new DeviceMissingException(chosen.torch().build().name() + " cannot be loaded (" + describe(e)
                                + "); run " + chosen.torch().installCommand());
                failure.initCause(e);
                throw failure;
            }
        }
        Engine engine = Engine.getEngine("PyTorch");
        LOADED.set(true);
        return engine;
    }

    /** Loads the bridge in a folder, and with it the PyTorch that it was compiled for. No other build may be loaded. */
    public static synchronized void loadBridge(Path folder) {
        // DJL splits the path at colons, and would load the bundled build if it found no libtorch there.
        if (folder.toString().contains(File.pathSeparator) || !Files.exists(folder.resolve("libtorch.so"))) {
            throw new DeviceMissingException(folder + " is incomplete, or has a colon in its path");
        }
        System.setProperty(PATH_VARIABLE, folder.toString());
        // Without a flavor, DJL would ask a CUDA runtime of the system for one.
        System.setProperty("PYTORCH_FLAVOR", "cpu");
        Engine.getEngine("PyTorch");
        LOADED.set(true);
    }

    /** The cause of a failure to load, in one line. The exceptions around it only name a class. */
    public static String describe(Throwable failure) {
        return failure.getCause() != null
                ? describe(failure.getCause())
                : String.valueOf(failure.getMessage())
                        .strip()
                        .lines()
                        .findFirst()
                        .orElse(failure.toString());
    }
}
