package org.steelworks.gpu.optim;

import java.nio.ByteBuffer;
import org.steelworks.core.bucket.BucketPlan;
import org.steelworks.core.tensor.AlignedBuffers;
import org.steelworks.core.tensor.DType;
import org.steelworks.gpu.kernel.KernelLibrary;
import org.steelworks.gpu.tensor.DeviceTensor;

/** Upcasts reduced gradient buckets to fp32 in host memory for the optimizer. Device thread only. */
public final class GradientUpcast {
    private final KernelLibrary library;
    private final DType dtype;
    private final ByteBuffer scratch;

    /** @param dtype the element type of reduced buckets */
    public GradientUpcast(KernelLibrary library, DType dtype) {
        this.library = library;
        this.dtype = dtype;
        this.scratch = AlignedBuffers.allocate(DType.F32, dtype == DType.F32 ? 0 : BucketPlan.MAX_ELEMENTS);
    }

    /** Returns the bucket itself if it is fp32, or else an exact copy that is valid until the next call. */
    public ByteBuffer toFp32(ByteBuffer bucket) {
        if (dtype == DType.F32) {
            return bucket;
        }
        int elements = bucket.remaining() / dtype.bytes();
        ByteBuffer fp32 = scratch.slice(0, elements * Float.BYTES).order(scratch.order());
        try (DeviceTensor to = library.view(fp32, DType.F32, elements);
                DeviceTensor from = library.view(bucket, dtype, elements)) {
            library.kernel("copy_into").run(to, from);
        }
        return fp32;
    }
}
