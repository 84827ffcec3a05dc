package org.steelworks.gpu.tensor;

import ai.djl.engine.Engine;
import java.util.concurrent.atomic.AtomicBoolean;

/**
 * Selects and loads a libtorch build. A process can load only one. GPU work uses the CUDA build from {@code steel gpu
 * install}. CPU work uses the bundled build, because the build is part of a run's fingerprint.
 * {@code PYTORCH_LIBRARY_PATH} overrides both.
 */
public final class Libtorch {
    static final String PATH_VARIABLE = "PYTORCH_LIBRARY_PATH";

    private static final AtomicBoolean LOADED = new AtomicBoolean();
    private static final AtomicBoolean CUDA_BUILD_SELECTED = new AtomicBoolean();

    private Libtorch() {}

    /** Whether CPU and GPU work use different libtorch builds on this machine. */
    public static boolean dependsOnDevice() {
        return GpuSetup.Build.detect() == GpuSetup.Build.INSTALLED
                && GpuSetup.detect().ready();
    }

    /** Selects the build for a placement. It has no effect once libtorch is loaded or the GPU build was selected. */
    public static synchronized void choose(Placement placement) {
        if (!LOADED.get() && !CUDA_BUILD_SELECTED.get()) {
            CUDA_BUILD_SELECTED.set(needsInstalledBuild(placement));
        }
    }

    /** Whether this process is already bound to a different build than the placement needs. */
    public static synchronized boolean needsNewProcess(Placement placement) {
        return (LOADED.get() || CUDA_BUILD_SELECTED.get())
                && CUDA_BUILD_SELECTED.get() != needsInstalledBuild(placement);
    }

    private static boolean needsInstalledBuild(Placement placement) {
        return placement == Placement.CUDA && dependsOnDevice();
    }

    /** Loads the chosen build, unless it is loaded. */
    public static synchronized Engine load() {
        System.setProperty("ai.djl.pytorch.native_helper", NativeLoader.class.getName());
        Engine engine = CUDA_BUILD_SELECTED.get() && !LOADED.get()
                ? loadInstalled(CudaInstallation.forFirstGpu().orElseThrow())
                : Engine.getEngine("PyTorch");
        LOADED.set(true);
        return engine;
    }

    /** Loads libtorch's files for DJL, which finds this class through a system property. */
    public static final class NativeLoader {
        private NativeLoader() {}

        /** Skips the one file that needs NVRTC. Nothing here uses that file, so the stock kernels work without NVRTC. */
        public static void load(String file) {
            if (!file.endsWith("libcaffe2_nvrtc.so")) {
                System.load(file);
            }
        }
    }

    private static Engine loadInstalled(CudaInstallation installation) {
        System.setProperty(PATH_VARIABLE, installation.libtorch().toString());
        // DJL's only JNI library for CUDA has this name. It also fits the build for CUDA 12.6.
        System.setProperty("PYTORCH_FLAVOR", "cu128");
        try {
            // Preload nvJitLink. Otherwise cuSPARSE could load an older version from a CUDA toolkit in LD_LIBRARY_PATH.
            System.load(installation
                    .libraries()
                    .resolve("nvidia/nvjitlink/lib/libnvJitLink.so.12")
                    .toString());
            return Engine.getEngine("PyTorch");
        } catch (RuntimeException | LinkageError e) {
            Throwable cause = e;
            while (cause.getCause() != null) {
                cause = cause.getCause();
            }
            DeviceMissingException failure =
                    new DeviceMissingException("device cuda: the CUDA libraries cannot be loaded (" + cause.getMessage()
                            + "); run steel gpu install to repair them");
            failure.initCause(e);
            throw failure;
        }
    }
}
