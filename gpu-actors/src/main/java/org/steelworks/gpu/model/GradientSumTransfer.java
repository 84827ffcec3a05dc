package org.steelworks.gpu.model;

import java.nio.ByteBuffer;
import org.steelworks.core.model.FlatVector;
import org.steelworks.core.model.ParameterTable;
import org.steelworks.core.tensor.BufferSource;
import org.steelworks.core.tensor.DType;
import org.steelworks.gpu.kernel.KernelLibrary;
import org.steelworks.gpu.tensor.DeviceTensor;
import org.steelworks.gpu.tensor.FlatVectors;
import org.steelworks.gpu.tensor.TensorScope;

/**
 * Accumulates a leaf's fp32 gradient into a partial gradient sum that is stored in bf16, in host memory, or both. The
 * gradient is cast to the sum's dtype before it is added. Device thread only.
 */
public final class GradientSumTransfer {
    private final KernelLibrary library;
    private final DType dtype;
    private final BufferSource hostAllocator;
    private final long stagingBytes;
    /** A host buffer for one gradient vector while it is added on the host. Allocated on first use. */
    private ByteBuffer staging;

    /**
     * @param dtype the element type of the sums
     * @param hostAllocator allocates the host memory that the device copies to
     */
    public GradientSumTransfer(KernelLibrary library, ParameterTable table, DType dtype, BufferSource hostAllocator) {
        this.library = library;
        this.dtype = dtype;
        this.hostAllocator = hostAllocator;
        this.stagingBytes = table.maxVectorLength() * dtype.bytes();
    }

    /** Creates a sum in the given host memory, using no device memory. The caller closes it. */
    public DeviceVectors sumOnHost(FlatVectors memory) {
        return DeviceVectors.of(library, memory, true);
    }

    /** Creates a bf16 gradient sum on the same device as {@code leafGradient}. The caller closes it. */
    public DeviceVectors bf16SumLike(DeviceVectors leafGradient) {
        return leafGradient.toBf16();
    }

    /**
     * Copies or adds one section of a leaf's gradient to the sum.
     *
     * @param accumulate true to add to the sum, false to overwrite it
     */
    public void transfer(DeviceVectors leafGradient, DeviceVectors sum, int section, boolean accumulate) {
        for (FlatVector vector : leafGradient.vectors(section)) {
            try (TensorScope scope = new TensorScope()) {
                DeviceTensor values = leafGradient.tensor(vector);
                // A copy within one memory does the cast itself. Casting first halves the PCIe traffic.
                boolean copyCasts =
                        library.memory().placement().sharesHostMemory() || (!accumulate && sum.host() == null);
                if (dtype == DType.BF16 && !copyCasts) {
                    values = scope.own(library.kernel("narrow").call(values));
                }
                if (accumulate && sum.host() != null) {
                    DeviceTensor staged = scope.own(staging(vector));
                    library.kernel("copy_into").run(staged, values);
                    values = staged;
                }
                library.kernel(accumulate ? "add_into" : "copy_into").run(sum.tensor(vector), values);
            }
        }
    }

    private DeviceTensor staging(FlatVector vector) {
        if (staging == null) {
            staging = hostAllocator.allocate(stagingBytes);
        }
        int bytes = Math.toIntExact(vector.length() * dtype.bytes());
        return library.view(staging.slice(0, bytes).order(staging.order()), dtype, vector.length());
    }
}
