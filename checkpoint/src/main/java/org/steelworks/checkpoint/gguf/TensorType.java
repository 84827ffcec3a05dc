package org.steelworks.checkpoint.gguf;

import java.nio.ByteBuffer;
import org.steelworks.checkpoint.format.ElementType;
import org.steelworks.checkpoint.format.FloatConversion;

/** The encodings of a tensor in a GGUF file. A quantized one has the bytes that {@code llama-quantize} writes. */
enum TensorType {
    F32(0, 1, 4),
    F16(1, 1, 2),
    BF16(30, 1, 2),
    Q8_0(8, 32, 34),
    Q5_0(6, 32, 22),
    Q5_1(7, 32, 24),
    Q4_K(12, 256, 144),
    Q5_K(13, 256, 176),
    Q6_K(14, 256, 210);

    private final int code;
    private final int blockElements;
    private final int blockBytes;

    TensorType(int code, int blockElements, int blockBytes) {
        this.code = code;
        this.blockElements = blockElements;
        this.blockBytes = blockBytes;
    }

    int code() {
        return code;
    }

    /** Whether a row of this length consists of whole blocks. */
    boolean supportsRowLength(long elements) {
        return elements % blockElements == 0;
    }

    long bytes(long elements) {
        return elements / blockElements * blockBytes;
    }

    /**
     * Encodes the fp32 elements of {@code in}, which are whole blocks, into {@code out}. Both buffers are little-endian
     * and advance. A block's bytes depend only on its own elements. Thread-safe.
     *
     * @throws ArithmeticException if the type cannot represent a value; the message is that value
     */
    void encode(ByteBuffer in, ByteBuffer out) {
        switch (this) {
            case F32 -> out.put(in);
            case BF16 -> FloatConversion.narrow(ElementType.BF16, in, out);
            case F16 -> {
                while (in.hasRemaining()) {
                    float value = in.getFloat();
                    out.putShort(Fp16.finite(value, value));
                }
            }
            case Q8_0 -> SmallBlocks.encode(in, out, SmallBlocks::putEightBits);
            case Q5_0 -> SmallBlocks.encode(in, out, SmallBlocks::putFiveBits);
            case Q5_1 -> SmallBlocks.encode(in, out, SmallBlocks::putFiveBitsWithOffset);
            case Q4_K -> OffsetQuantizer.fourBits(in.remaining() / Float.BYTES).encode(in, out);
            case Q5_K -> OffsetQuantizer.fiveBits(in.remaining() / Float.BYTES).encode(in, out);
            case Q6_K -> new SixBitQuantizer(in.remaining() / Float.BYTES).encode(in, out);
        }
    }
}
