package org.steelworks.gpu.tensor;

import com.sun.jna.NativeLibrary;
import com.sun.jna.Pointer;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.steelworks.core.device.DeviceKind;

/**
 * Queries NVIDIA's driver and cuBLAS for properties that DJL does not expose. Methods without a device argument use the
 * first visible GPU. Thread-safe.
 */
public final class CudaDriver {
    static final int SUCCESS = 0;
    static final int OUT_OF_MEMORY = 2;
    static final int DEVICE_UNAVAILABLE = 46;

    private static final String DRIVER = "libcuda.so.1";

    // Values of CUdevice_attribute.
    private static final int MULTIPROCESSORS = 16;
    private static final int COMPUTE_MODE = 20;
    private static final int CAPABILITY_MAJOR = 75;
    private static final int CAPABILITY_MINOR = 76;

    /** A value of CUcomputemode. */
    private static final int EXCLUSIVE_PROCESS = 3;

    private CudaDriver() {}

    /** Returns the reason why CUDA cannot be initialized, or empty if it can. */
    public static Optional<String> unavailableReason() {
        try {
            int result = call("cuInit", 0);
            return result == SUCCESS ? Optional.empty() : Optional.of("the driver reports: " + error(result));
        } catch (UnsatisfiedLinkError e) {
            return Optional.of("NVIDIA's driver (" + DRIVER + ") cannot be loaded");
        }
    }

    /** The number of GPUs that this process sees. */
    static int deviceCount() {
        int[] count = new int[1];
        callChecked("cuInit", 0);
        callChecked("cuDeviceGetCount", (Object) count);
        return count[0];
    }

    /** The UUIDs of the visible GPUs in CUDA's order, as {@code nvidia-smi} prints them. */
    public static List<String> uuids() {
        return IntStream.range(0, deviceCount()).mapToObj(CudaDriver::uuid).toList();
    }

    private static String uuid(int ordinal) {
        byte[] bytes = new byte[16];
        // Version 2 of this function would name a MIG instance instead of its GPU.
        callChecked("cuDeviceGetUuid", bytes, device(ordinal));
        ByteBuffer halves = ByteBuffer.wrap(bytes);
        return "GPU-" + new UUID(halves.getLong(), halves.getLong());
    }

    /** The device name, such as {@code NVIDIA H800}. */
    public static String deviceName() {
        return deviceName(device());
    }

    /** The kind of a visible GPU. */
    public static DeviceKind kind(int ordinal) {
        return DeviceKind.ofGpu(deviceName(device(ordinal)), attribute(MULTIPROCESSORS, device(ordinal)));
    }

    private static String deviceName(int device) {
        byte[] name = new byte[256];
        callChecked("cuDeviceGetName", name, name.length, device);
        return new String(name, StandardCharsets.UTF_8).split("\0", 2)[0];
    }

    /** The compute capability: 80 for 8.0. */
    public static int capability() {
        return capability(device());
    }

    static int capability(int device) {
        return 10 * attribute(CAPABILITY_MAJOR, device) + attribute(CAPABILITY_MINOR, device);
    }

    public static int multiprocessors() {
        return attribute(MULTIPROCESSORS, device());
    }

    /** Whether the compute mode is exclusive-process. */
    static boolean isExclusive() {
        return attribute(COMPUTE_MODE, device()) == EXCLUSIVE_PROCESS;
    }

    public static long memoryBytes() {
        return memoryBytes(device());
    }

    static long memoryBytes(int device) {
        long[] bytes = new long[1];
        callChecked("cuDeviceTotalMem_v2", bytes, device);
        return bytes[0];
    }

    /**
     * Returns the free GPU memory after creating this process's CUDA context, or 0 if the GPU is too full or busy to
     * create one. A context that did not exist before is destroyed again.
     */
    static long freeBytes() {
        return freeBytes(device());
    }

    static long freeBytes(int device) {
        Pointer[] context = new Pointer[1];
        int result = call("cuDevicePrimaryCtxRetain", context, device);
        if (result == OUT_OF_MEMORY || result == DEVICE_UNAVAILABLE) {
            return 0;
        }
        check(result, "cuDevicePrimaryCtxRetain");
        try {
            callChecked("cuCtxPushCurrent_v2", context[0]);
            long[] free = new long[1];
            result = call("cuMemGetInfo_v2", free, new long[1]);
            callChecked("cuCtxPopCurrent_v2", (Object) context);
            check(result, "cuMemGetInfo_v2");
            return free[0];
        } finally {
            call("cuDevicePrimaryCtxRelease_v2", device);
        }
    }

    /** The newest CUDA version that the driver supports, such as {@code 12.8}. */
    public static String driverVersion() {
        int[] version = new int[1];
        callChecked("cuDriverGetVersion", (Object) version);
        return version[0] / 1000 + "." + version[0] % 1000 / 10;
    }

    /** The version of the loaded PyTorch's cuBLAS, such as {@code 13.1.0}. */
    public static String cublasVersion() {
        return IntStream.range(0, 3)
                .mapToObj(part -> {
                    int[] value = new int[1];
                    NativeLibrary.getInstance(Libtorch.cudaLibrary("cublas"))
                            .getFunction("cublasGetProperty")
                            .invokeInt(new Object[] {part, value});
                    return Integer.toString(value[0]);
                })
                .collect(Collectors.joining("."));
    }

    private static int attribute(int attribute, int device) {
        int[] value = new int[1];
        callChecked("cuDeviceGetAttribute", value, attribute, device);
        return value[0];
    }

    private static int device() {
        return device(0);
    }

    static int device(int ordinal) {
        int[] device = new int[1];
        callChecked("cuInit", 0);
        callChecked("cuDeviceGet", device, ordinal);
        return device[0];
    }

    private static void callChecked(String function, Object... arguments) {
        check(call(function, arguments), function);
    }

    private static void check(int result, String function) {
        if (result != SUCCESS) {
            throw new DeviceMissingException("CUDA driver error: " + error(result) + " in " + function);
        }
    }

    /** Calls a function of the driver, and returns its {@code CUresult}. */
    static int call(String function, Object... arguments) {
        return NativeLibrary.getInstance(DRIVER).getFunction(function).invokeInt(arguments);
    }

    static String error(int result) {
        Pointer[] text = new Pointer[1];
        boolean known = call("cuGetErrorString", result, text) == SUCCESS && text[0] != null;
        return (known ? text[0].getString(0) : "unknown error") + " (error " + result + ")";
    }
}
