package org.steelworks.gpu.tensor;

import com.sun.jna.Pointer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.concurrent.locks.LockSupport;

/**
 * The first visible GPU in exclusive-process mode, where only one process can have a CUDA context. libtorch cannot
 * give its context up, so a process that has computed on such a GPU holds it until the process exits. Thread-safe.
 */
public final class ExclusiveGpu {
    /** Ends the messages that report a conflict. */
    public static final String SHARING_ADVICE = "let processes share the GPU with nvidia-smi -c DEFAULT (as root)";

    /** How long the previous holder may take to exit. A worker first unpins its run's memory. */
    private static final Duration HANDOVER = Duration.ofSeconds(30);

    private static final Duration RETRY_INTERVAL = Duration.ofMillis(100);

    private static volatile boolean held;

    private ExclusiveGpu() {}

    /** Whether the GPU admits only one process. False without a GPU. Creates no context. */
    public static boolean isPresent() {
        // The clients of NVIDIA's Multi-Process Service share its context, and find the service through this file.
        Path service = Path.of(System.getenv().getOrDefault("CUDA_MPS_PIPE_DIRECTORY", "/tmp/nvidia-mps"), "control");
        try {
            return CudaDriver.unavailableReason().isEmpty() && CudaDriver.isExclusive() && !Files.exists(service);
        } catch (DeviceMissingException e) {
            // GpuSetup reports the driver's error.
            return false;
        }
    }

    /** Whether this process keeps all others off the GPU. */
    public static boolean isHeld() {
        return held;
    }

    /**
     * Creates this process's context if the GPU is exclusive, and waits for a holder that is about to exit.
     *
     * @throws DeviceMissingException if another process keeps the GPU
     */
    static synchronized void acquire() {
        if (held || !isPresent()) {
            return;
        }
        long startNs = System.nanoTime();
        int result;
        while ((result = CudaDriver.call("cuDevicePrimaryCtxRetain", new Pointer[1], CudaDriver.device(0)))
                == CudaDriver.DEVICE_UNAVAILABLE) {
            if (System.nanoTime() - startNs > HANDOVER.toNanos()) {
                throw new DeviceMissingException("device cuda: the GPU is in exclusive-process mode, and another"
                        + " process is using it (CUDA error 46). Stop that process (nvidia-smi lists it), start only"
                        + " one worker per GPU, or " + SHARING_ADVICE);
            }
            LockSupport.parkNanos(RETRY_INTERVAL.toNanos());
        }
        // libtorch reports any other error with its first call.
        held = result == CudaDriver.SUCCESS;
    }
}
