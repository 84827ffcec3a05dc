package org.steelworks.gpu.optim;

import java.nio.ByteBuffer;
import org.steelworks.core.tensor.DType;
import org.steelworks.gpu.kernel.Kernel;
import org.steelworks.gpu.kernel.KernelLibrary;
import org.steelworks.gpu.tensor.DeviceTensor;

/** Converts fp32 master weights to bf16 compute weights in host memory. Device thread only. */
public final class WeightDowncast {
    private final KernelLibrary library;
    private final Kernel copyKernel;

    public WeightDowncast(KernelLibrary library) {
        this.library = library;
        this.copyKernel = library.kernel("copy_into");
    }

    /**
     * Converts with round-to-nearest-even. Both buffers must be direct and little-endian, and are used from position to
     * limit.
     *
     * @param destination the bf16 output
     * @param source the fp32 input
     */
    public void toBf16(ByteBuffer destination, ByteBuffer source) {
        int elements = source.remaining() / Float.BYTES;
        try (DeviceTensor to = library.view(destination, DType.BF16, elements);
                DeviceTensor from = library.memory().view(source, elements)) {
            copyKernel.run(to, from);
        }
    }
}
