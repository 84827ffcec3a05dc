package org.steelworks.checkpoint.gguf;

/** Converts weights and the scales of blocks to IEEE binary16. */
final class Fp16 {

    private static final int INFINITY = 0x7c00;

    private Fp16() {}

    /**
     * Rounds to nearest with ties to even.
     *
     * @throws ArithmeticException if the result is not finite; the message is {@code weight}
     */
    static short finite(float value, float weight) {
        // Subnormal numbers share the exponent -14. A significand that rounds up to 2048 carries into the exponent.
        int exponent = Math.max(-14, Math.getExponent(value));
        int significand = (int) Math.rint(Math.scalb(Math.abs(value), 10 - exponent));
        int bits = ((exponent + 14) << 10) + significand;
        if (!Float.isFinite(value) || bits >= INFINITY) {
            throw new ArithmeticException(Float.toString(weight));
        }
        return (short) (((Float.floatToRawIntBits(value) >>> 16) & 0x8000) | bits);
    }
}
