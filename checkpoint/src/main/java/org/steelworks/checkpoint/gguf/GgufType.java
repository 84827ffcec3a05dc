package org.steelworks.checkpoint.gguf;

import java.nio.ByteBuffer;
import java.util.Locale;
import java.util.Optional;
import org.steelworks.checkpoint.format.ElementType;
import org.steelworks.checkpoint.format.FloatConversion;

/** The tensor types that a GGUF export supports, with their encoders. */
public enum GgufType {
    F32(0, 0, 1, 4),
    F16(1, 1, 1, 2),
    BF16(30, 32, 1, 2),
    /** Blocks of one f16 scale followed by 32 int8 values. */
    Q8_0(8, 7, 32, 34);

    private static final int HALF_INFINITY = 0x7c00;

    private final int tensorCode;
    private final int fileCode;
    private final int blockElements;
    private final int blockBytes;

    GgufType(int tensorCode, int fileCode, int blockElements, int blockBytes) {
        this.tensorCode = tensorCode;
        this.fileCode = fileCode;
        this.blockElements = blockElements;
        this.blockBytes = blockBytes;
    }

    /** Parses a user-supplied type name. Returns empty if it is unknown. */
    public static Optional<GgufType> of(String typeName) {
        return switch (typeName.toLowerCase(Locale.ROOT)) {
            case "f32", "float32" -> Optional.of(F32);
            case "f16", "float16" -> Optional.of(F16);
            case "bf16", "bfloat16" -> Optional.of(BF16);
            case "q8_0" -> Optional.of(Q8_0);
            default -> Optional.empty();
        };
    }

    /** Returns the type's command-line name. */
    public String key() {
        return name().toLowerCase(Locale.ROOT);
    }

    int tensorCode() {
        return tensorCode;
    }

    /** The value of {@code general.file_type}. */
    int fileCode() {
        return fileCode;
    }

    /** Whether a row of this length consists of whole blocks. */
    boolean supportsRowLength(long elements) {
        return elements % blockElements == 0;
    }

    long bytes(long elements) {
        return elements / blockElements * blockBytes;
    }

    /**
     * Encodes the fp32 elements of {@code in} into {@code out}. Both buffers are little-endian and advance.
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
                    out.putShort(toFiniteFp16(value, value));
                }
            }
            case Q8_0 -> {
                float[] block = new float[blockElements];
                while (in.hasRemaining()) {
                    quantize(in, block, out);
                }
            }
        }
    }

    private static void quantize(ByteBuffer in, float[] block, ByteBuffer out) {
        float absMax = 0;
        for (int i = 0; i < block.length; i++) {
            block[i] = in.getFloat();
            absMax = Math.max(absMax, Math.abs(block[i]));
        }
        float scale = absMax / Byte.MAX_VALUE;
        float inverseScale = scale == 0 ? 0 : 1 / scale;
        out.putShort(toFiniteFp16(scale, absMax));
        for (float value : block) {
            // ggml rounds ties away from zero
            int magnitude = Math.round(Math.abs(value * inverseScale));
            out.put((byte) (value < 0 ? -magnitude : magnitude));
        }
    }

    /**
     * Converts to IEEE binary16, rounding to nearest with ties to even. If the result is not finite, throws an
     * exception that reports {@code weight}.
     */
    private static short toFiniteFp16(float value, float weight) {
        // Subnormal numbers share the exponent -14. A significand that rounds up to 2048 carries into the exponent.
        int exponent = Math.max(-14, Math.getExponent(value));
        int significand = (int) Math.rint(Math.scalb(Math.abs(value), 10 - exponent));
        int bits = ((exponent + 14) << 10) + significand;
        if (!Float.isFinite(value) || bits >= HALF_INFINITY) {
            throw new ArithmeticException(Float.toString(weight));
        }
        return (short) (((Float.floatToRawIntBits(value) >>> 16) & 0x8000) | bits);
    }
}
