package org.steelworks.gpu.kernel;

import java.nio.ByteBuffer;
import java.util.Arrays;
import org.steelworks.core.tensor.AlignedBuffers;
import org.steelworks.core.tensor.DType;
import org.steelworks.gpu.tensor.DeviceTensor;

/**
 * Copies device tensors to Java arrays. DJL's own device-to-host copy is not used, because it leaks heap memory. Device
 * thread only.
 */
public final class HostCopy {
    private HostCopy() {}

    /** All elements of an fp32 tensor, row-major. */
    public static float[] floats(KernelLibrary library, DeviceTensor tensor) {
        ByteBuffer bytes = bytes(library, tensor, DType.F32);
        float[] values = new float[bytes.remaining() / Float.BYTES];
        bytes.asFloatBuffer().get(values);
        return values;
    }

    /** All elements of an int64 tensor, row-major. */
    public static long[] longs(KernelLibrary library, DeviceTensor tensor) {
        ByteBuffer bytes = bytes(library, tensor, DType.I64);
        long[] values = new long[bytes.remaining() / Long.BYTES];
        bytes.asLongBuffer().get(values);
        return values;
    }

    /** The one element of an fp64 tensor. */
    public static double scalar(KernelLibrary library, DeviceTensor tensor) {
        return bytes(library, tensor, DType.F64).getDouble(0);
    }

    private static ByteBuffer bytes(KernelLibrary library, DeviceTensor tensor, DType dtype) {
        long[] shape = tensor.shape();
        ByteBuffer bytes = AlignedBuffers.allocate(dtype, Arrays.stream(shape).reduce(1, Math::multiplyExact));
        try (DeviceTensor view = library.view(bytes, dtype, shape)) {
            library.kernel("copy_into").run(view, tensor);
        }
        return bytes;
    }
}
