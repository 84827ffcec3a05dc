package org.steelworks.gpu.tensor;

import com.sun.jna.Pointer;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/** Compiled kernels on the first visible GPU, in the context that libtorch uses. Device thread only. */
public final class CudaModule implements AutoCloseable {
    private static final int BLOCK_THREADS = 128;

    private final Pointer module;
    private final Map<String, Pointer> functions = new HashMap<>();

    /**
     * libtorch must have allocated GPU memory on this thread, which gives the thread its context.
     *
     * @throws DeviceMissingException if the driver refuses the code
     */
    public CudaModule(Nvrtc.Program program, List<String> kernels) {
        Pointer[] handle = new Pointer[1];
        requireLoaded(CudaDriver.call("cuModuleLoadData", handle, program.cubin()));
        this.module = handle[0];
        for (String kernel : kernels) {
            requireLoaded(CudaDriver.call("cuModuleGetFunction", handle, module, kernel));
            functions.put(kernel, handle[0]);
        }
    }

    private static void requireLoaded(int result) {
        if (result != CudaDriver.SUCCESS) {
            // The first text marks a DeviceFault, which is not the code's fault.
            throw new DeviceMissingException(
                    (result == CudaDriver.OUT_OF_MEMORY ? "CUDA driver error: " : "the driver does not load them: ")
                            + CudaDriver.error(result));
        }
    }

    /**
     * Queues a kernel, in blocks of whole warps.
     *
     * @param parameters an array with the address of each parameter, which the driver reads during the call
     */
    public void launch(String kernel, long threads, Pointer stream, Pointer parameters) {
        int blocks = Math.toIntExact((threads + BLOCK_THREADS - 1) / BLOCK_THREADS);
        int result = CudaDriver.call(
                "cuLaunchKernel",
                functions.get(kernel),
                blocks,
                1,
                1,
                BLOCK_THREADS,
                1,
                1,
                0,
                stream,
                parameters,
                null);
        if (result != CudaDriver.SUCCESS) {
            throw new IllegalStateException(
                    "CUDA driver error: " + CudaDriver.error(result) + " in the kernel " + kernel);
        }
    }

    @Override
    public void close() {
        // Queued launches still need the code. Both calls fail after a fault of the GPU, which is reported elsewhere.
        CudaDriver.call("cuCtxSynchronize");
        CudaDriver.call("cuModuleUnload", module);
    }
}
