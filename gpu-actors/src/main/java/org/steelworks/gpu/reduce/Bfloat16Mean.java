package org.steelworks.gpu.reduce;

import java.nio.ByteBuffer;
import org.steelworks.core.tensor.Bfloat16;

/**
 * Sums and means of bf16 gradients. Each operation is made in fp32 and rounded to nearest, ties to even, as PyTorch's bf16 operators
 * do. A sum therefore has the same bits here and on a device.
 */
final class Bfloat16Mean implements SumArithmetic {
    private static final ThreadLocal<Bfloat16Block> BLOCKS = ThreadLocal.withInitial(Bfloat16Block::new);

    private final float divisor;

    /** @param divisor number of leaves */
    Bfloat16Mean(int divisor) {
        this.divisor = divisor;
    }

    @Override
    public void add(ByteBuffer destination, ByteBuffer x, ByteBuffer addend) {
        GradientMean.requireSameLength(destination, x);
        GradientMean.requireSameLength(destination, addend);
        Bfloat16Block block = BLOCKS.get();
        for (int from = 0; from < destination.remaining(); from += Bfloat16Block.BYTES) {
            block.load(x, from);
            block.add(addend, from);
            block.store(destination, from);
        }
    }

    @Override
    public double meanInto(ByteBuffer destination, ByteBuffer x, ByteBuffer addend, double priorSumOfSquares) {
        GradientMean.requireSameLength(destination, x);
        if (addend.hasRemaining()) {
            GradientMean.requireSameLength(destination, addend);
        }
        Bfloat16Block block = BLOCKS.get();
        double sum = priorSumOfSquares;
        for (int from = 0; from < destination.remaining(); from += Bfloat16Block.BYTES) {
            block.load(x, from);
            if (addend.hasRemaining()) {
                block.add(addend, from);
            }
            block.divide(divisor);
            block.store(destination, from);
            sum += block.sumOfSquares();
        }
        if (Double.isNaN(sum)) {
            canonicalizeNaNs(destination);
            return Double.NaN;
        }
        return sum;
    }

    /**
     * Canonicalizes NaNs. Java, libtorch and CUDA produce different NaN bit patterns, which must not affect the digest.
     */
    private static void canonicalizeNaNs(ByteBuffer range) {
        for (int offset = range.position(); offset < range.limit(); offset += Short.BYTES) {
            if (Float.isNaN(Bfloat16.value(range.getShort(offset)))) {
                range.putShort(offset, Bfloat16.of(Float.NaN));
            }
        }
    }
}
