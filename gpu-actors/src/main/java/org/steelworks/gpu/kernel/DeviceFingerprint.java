package org.steelworks.gpu.kernel;

import ai.djl.pytorch.jni.JniUtils;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeSet;
import org.steelworks.core.generation.Arithmetic;
import org.steelworks.gpu.tensor.CudaDriver;
import org.steelworks.gpu.tensor.DeviceTensor;
import org.steelworks.gpu.tensor.Libtorch;
import org.steelworks.gpu.tensor.Placement;

/**
 * Collects the fingerprint items that kernel results depend on besides their arguments: the libtorch build, the device,
 * the CPU and their settings.
 */
public final class DeviceFingerprint {
    /** The key of the item that holds the number of intra-op threads. */
    public static final String THREADS = "threads";

    private static final String TF32_VARIABLE = "TORCH_ALLOW_TF32_CUBLAS_OVERRIDE";

    /** Environment variables that change kernel dispatch in libtorch or its libraries. */
    private static final List<String> KERNEL_VARIABLES = List.of(
            "ATEN_CPU_CAPABILITY",
            "MKL_CBWR",
            "MKL_ENABLE_INSTRUCTIONS",
            "MKL_DEBUG_CPU_TYPE",
            "ONEDNN_MAX_CPU_ISA",
            "DNNL_MAX_CPU_ISA",
            "ONEDNN_DEFAULT_FPMATH_MODE",
            TF32_VARIABLE);

    /** Further variables on ARM, where libtorch uses OpenBLAS and the Arm Compute Library instead of MKL. */
    private static final List<String> ARM_VARIABLES = List.of(
            "OPENBLAS_CORETYPE",
            "DNNL_DEFAULT_FPMATH_MODE",
            "TORCH_MKLDNN_MATMUL_MIN_DIM",
            "TORCH_MKLDNN_MATMUL_MIN_SIZE");

    private DeviceFingerprint() {}

    /** Returns this machine's items in a fixed order. Device thread only. */
    public static Map<String, String> items(KernelLibrary library) {
        return items(library, true);
    }

    /** Returns the items that a run with this arithmetic depends on. Device thread only. */
    public static Map<String, String> items(KernelLibrary library, Arithmetic arithmetic) {
        return items(library, library.memory().placement() != Placement.CUDA || !arithmetic.updatesExactly());
    }

    private static Map<String, String> items(KernelLibrary library, boolean withHost) {
        Map<String, String> items = new LinkedHashMap<>();
        items.put("libtorch", Libtorch.version());
        Libtorch.installed()
                .ifPresent(torch -> items.put("libtorch.commit", torch.build().commit()));
        items.put("libtorch.features", String.join("+", new TreeSet<>(JniUtils.getFeatures())));
        items.put("device", library.memory().placement().device());
        if (library.memory().placement() == Placement.CUDA) {
            items.put("cuda", Libtorch.installed().orElseThrow().build().cuda());
            items.put("cuda.capability", Integer.toString(CudaDriver.capability()));
            // cuBLAS guarantees bitwise reproducibility only for the same version, GPU architecture and SM count.
            items.put("cuda.device", CudaDriver.deviceName());
            items.put("cuda.multiprocessors", Integer.toString(CudaDriver.multiprocessors()));
            items.put("cuda.cublas", CudaDriver.cublasVersion());
            putVariables(items, List.of("NVIDIA_TF32_OVERRIDE"));
        }
        if (withHost) {
            putHost(items, library);
        } else {
            putVariables(items, List.of(TF32_VARIABLE));
        }
        items.put("kernels", library.source().digest());
        return items;
    }

    private static void putHost(Map<String, String> items, KernelLibrary library) {
        items.put("cpu.capability", cpuCapability(library));
        CpuInfo cpu = CpuInfo.read();
        items.putAll(cpu.fingerprintItems());
        putVariables(items, KERNEL_VARIABLES);
        if (cpu.isArm()) {
            putVariables(items, ARM_VARIABLES);
        }
        items.put(THREADS, Integer.toString(library.threads()));
    }

    private static void putVariables(Map<String, String> items, List<String> variables) {
        for (String variable : variables) {
            items.put("env." + variable, System.getenv().getOrDefault(variable, ""));
        }
    }

    /** Whether the device has native bf16 multiplication. */
    public static boolean hasNativeBf16(Placement placement) {
        return placement == Placement.CUDA || CpuInfo.read().hasBf16();
    }

    private static String cpuCapability(KernelLibrary library) {
        try (DeviceTensor codes = library.kernel("cpu_capability").call()) {
            ByteBuffer bytes = codes.array().toByteBuffer(true).order(ByteOrder.LITTLE_ENDIAN);
            StringBuilder name = new StringBuilder();
            while (bytes.hasRemaining()) {
                name.append((char) bytes.getLong());
            }
            return name.toString();
        }
    }
}
