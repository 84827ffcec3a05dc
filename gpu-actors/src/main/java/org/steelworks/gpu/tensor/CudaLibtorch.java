package org.steelworks.gpu.tensor;

import ai.djl.engine.Engine;
import ai.djl.engine.StandardCapabilities;
import ai.djl.pytorch.jni.LibUtils;
import com.sun.jna.NativeLibrary;
import com.sun.jna.Pointer;
import java.nio.file.Files;
import java.nio.file.Path;

/** Prepares the loaded libtorch for computing on a GPU. */
final class CudaLibtorch {
    private CudaLibtorch() {}

    /** @throws DeviceMissingException if this libtorch build lacks CUDA support or this machine has no usable GPU */
    static void prepare(Engine engine) {
        Path folder = Path.of(LibUtils.getLibtorchPath());
        if (!Files.exists(folder.resolve("libtorch_cuda.so"))) {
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
        if (!engine.hasCapability(StandardCapabilities.CUDA) || engine.getGpuCount() == 0) {
            throw new DeviceMissingException(CudaDriver.unavailableReason()
                    .map(reason ->
                            "device cuda: this process sees no NVIDIA device; " + reason + ". CUDA_VISIBLE_DEVICES is "
                                    + System.getenv().getOrDefault("CUDA_VISIBLE_DEVICES", "not set")
                                    + ", and nvidia-smi should list that device. Otherwise use device cpu")
                    .orElse("device cuda: the driver has a GPU, but libtorch cannot use it. Check that the driver"
                            + " supports this CUDA version, and that libcudart.so is in LD_LIBRARY_PATH"
                            + " (docs/guides/gpu.md)"));
        }
        useDeterministicAlgorithms(folder);
    }

    /**
     * The equivalent of {@code torch.use_deterministic_algorithms(True)}, for the whole process. Flash attention's backward
     * pass then adds in a fixed order, and an operator without a deterministic form fails. DJL has no call for this switch.
     */
    private static void useDeterministicAlgorithms(Path folder) {
        NativeLibrary torch =
                NativeLibrary.getInstance(folder.resolve("libtorch_cpu.so").toString());
        byte yes = 1;
        byte no = 0;
        // at::globalContext().setDeterministicAlgorithms(true, /* only warn */ false)
        Pointer context = torch.getFunction("_ZN2at13globalContextEv").invokePointer(new Object[0]);
        torch.getFunction("_ZN2at7Context26setDeterministicAlgorithmsEbb").invokeVoid(new Object[] {context, yes, no});
        // Deterministic mode also fills uninitialized tensors, which doubles memory writes. Disable that, since no
        // kernel reads uninitialized memory.
        torch.getFunction("_ZN2at7Context39setDeterministicFillUninitializedMemoryEb")
                .invokeVoid(new Object[] {context, no});
    }
}
