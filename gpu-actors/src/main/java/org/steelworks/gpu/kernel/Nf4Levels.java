package org.steelworks.gpu.kernel;

import java.nio.ByteBuffer;
import org.steelworks.core.tensor.AlignedBuffers;
import org.steelworks.core.tensor.DType;
import org.steelworks.core.tensor.Nf4;
import org.steelworks.gpu.tensor.DeviceTensor;

/** The table in which the kernels that expand NF4 look up a 16-bit word of codes. Device thread only. */
public final class Nf4Levels {
    public static final int CODES_PER_WORD = 4;

    private static final int WORDS = 1 << Short.SIZE;

    private Nf4Levels() {}

    /** Returns the four levels of each word, from the most negative word. The caller owns the tensor. */
    public static DeviceTensor table(KernelLibrary library, ByteBuffer memory) {
        for (int word = Short.MIN_VALUE; word <= Short.MAX_VALUE; word++) {
            for (int code = 0; code < CODES_PER_WORD; code++) {
                memory.putFloat(Nf4.level((word >> (4 * code)) & 0xF));
            }
        }
        return library.toDevice(memory.flip(), DType.F32, WORDS, CODES_PER_WORD);
    }

    /** Allocates the host memory of {@link #table}. */
    public static ByteBuffer memory() {
        return AlignedBuffers.allocate(DType.F32, WORDS * CODES_PER_WORD);
    }
}
