package org.steelworks.gpu.vector;

import java.lang.invoke.MethodHandles;
import jdk.incubator.vector.FloatVector;
import jdk.incubator.vector.IntVector;
import jdk.incubator.vector.VectorOperators;
import jdk.incubator.vector.VectorSpecies;

/**
 * The kernels implemented with the Vector API. Each SIMD lane computes one output feature, so results are bit-identical
 * to {@link ScalarKernels}.
 *
 * <p>{@link KernelChoice} defines this class once for each weight format, which makes the format a constant for the JIT
 * compiler. The loops call no helper methods, because a vector passed to a non-inlined method is allocated on the heap.
 */
final class SimdKernels implements Kernels {
    private static final VectorSpecies<Float> FLOATS =
            FloatVector.SPECIES_PREFERRED.length() > 16 ? FloatVector.SPECIES_512 : FloatVector.SPECIES_PREFERRED;
    private static final VectorSpecies<Integer> INTS = FLOATS.withLanes(int.class);
    private static final int LANES = FLOATS.length();
    /** AVX-512 has 32 registers, which is enough for the sums of four rows. */
    private static final boolean FOUR_ROWS = LANES == 16;

    private static final int WORDS = KernelChoice.formatOf(MethodHandles.lookup()).wordsPerInput;
    private static final int FP32_WORDS = 64;
    private static final int BF16_WORDS = 32;
    private static final int HIGH_HALF_MASK = 0xffff0000;

    @Override
    public int lanes() {
        return LANES;
    }

    @Override
    public int tileRows() {
        return FOUR_ROWS ? 4 : 2;
    }

    @Override
    public void multiplyTile(
            int[] panel,
            int offset,
            int inFeatures,
            float[] x,
            int x0,
            int xStride,
            int rows,
            float[] y,
            int y0,
            int yStride) {
        // In a partial tile, clamp the row index so that the unused rows recompute the last valid one.
        int x1 = x0 + Math.min(1, rows - 1) * xStride;
        int y1 = y0 + Math.min(1, rows - 1) * yStride;
        int x2 = x0 + Math.min(2, rows - 1) * xStride;
        int y2 = y0 + Math.min(2, rows - 1) * yStride;
        int x3 = x0 + Math.min(3, rows - 1) * xStride;
        int y3 = y0 + Math.min(3, rows - 1) * yStride;
        for (int lane = 0; lane < 16; lane += LANES) {
            FloatVector a0 = FloatVector.fromArray(FLOATS, y, y0 + lane);
            FloatVector a1 = FloatVector.fromArray(FLOATS, y, y0 + lane + 16);
            FloatVector a2 = FloatVector.fromArray(FLOATS, y, y0 + lane + 32);
            FloatVector a3 = FloatVector.fromArray(FLOATS, y, y0 + lane + 48);
            FloatVector b0 = FloatVector.fromArray(FLOATS, y, y1 + lane);
            FloatVector b1 = FloatVector.fromArray(FLOATS, y, y1 + lane + 16);
            FloatVector b2 = FloatVector.fromArray(FLOATS, y, y1 + lane + 32);
            FloatVector b3 = FloatVector.fromArray(FLOATS, y, y1 + lane + 48);
            FloatVector c0 = FloatVector.fromArray(FLOATS, y, y2 + lane);
            FloatVector c1 = FloatVector.fromArray(FLOATS, y, y2 + lane + 16);
            FloatVector c2 = FloatVector.fromArray(FLOATS, y, y2 + lane + 32);
            FloatVector c3 = FloatVector.fromArray(FLOATS, y, y2 + lane + 48);
            FloatVector d0 = FloatVector.fromArray(FLOATS, y, y3 + lane);
            FloatVector d1 = FloatVector.fromArray(FLOATS, y, y3 + lane + 16);
            FloatVector d2 = FloatVector.fromArray(FLOATS, y, y3 + lane + 32);
            FloatVector d3 = FloatVector.fromArray(FLOATS, y, y3 + lane + 48);
            for (int k = 0; k < inFeatures; k++) {
                int word = offset + lane + k * WORDS;
                FloatVector w0;
                FloatVector w1;
                FloatVector w2;
                FloatVector w3;
                IntVector w = IntVector.fromArray(INTS, panel, word);
                if (WORDS == FP32_WORDS) {
                    w0 = w.reinterpretAsFloats();
                    w1 = IntVector.fromArray(INTS, panel, word + 16).reinterpretAsFloats();
                    w2 = IntVector.fromArray(INTS, panel, word + 32).reinterpretAsFloats();
                    w3 = IntVector.fromArray(INTS, panel, word + 48).reinterpretAsFloats();
                } else if (WORDS == BF16_WORDS) {
                    w0 = w.lanewise(VectorOperators.LSHL, 16).reinterpretAsFloats();
                    w1 = w.and(HIGH_HALF_MASK).reinterpretAsFloats();
                    w = IntVector.fromArray(INTS, panel, word + 16);
                    w2 = w.lanewise(VectorOperators.LSHL, 16).reinterpretAsFloats();
                    w3 = w.and(HIGH_HALF_MASK).reinterpretAsFloats();
                } else {
                    w0 = (FloatVector) w.lanewise(VectorOperators.LSHL, 24).convert(VectorOperators.I2F, 0);
                    w1 = (FloatVector) w.lanewise(VectorOperators.LSHL, 16).convert(VectorOperators.I2F, 0);
                    w2 = (FloatVector) w.lanewise(VectorOperators.LSHL, 8).convert(VectorOperators.I2F, 0);
                    w3 = (FloatVector) w.convert(VectorOperators.I2F, 0);
                }
                FloatVector input = FloatVector.broadcast(FLOATS, x[x0 + k]);
                a0 = w0.fma(input, a0);
                a1 = w1.fma(input, a1);
                a2 = w2.fma(input, a2);
                a3 = w3.fma(input, a3);
                input = FloatVector.broadcast(FLOATS, x[x1 + k]);
                b0 = w0.fma(input, b0);
                b1 = w1.fma(input, b1);
                b2 = w2.fma(input, b2);
                b3 = w3.fma(input, b3);
                if (FOUR_ROWS) {
                    input = FloatVector.broadcast(FLOATS, x[x2 + k]);
                    c0 = w0.fma(input, c0);
                    c1 = w1.fma(input, c1);
                    c2 = w2.fma(input, c2);
                    c3 = w3.fma(input, c3);
                    input = FloatVector.broadcast(FLOATS, x[x3 + k]);
                    d0 = w0.fma(input, d0);
                    d1 = w1.fma(input, d1);
                    d2 = w2.fma(input, d2);
                    d3 = w3.fma(input, d3);
                }
            }
            a0.intoArray(y, y0 + lane);
            a1.intoArray(y, y0 + lane + 16);
            a2.intoArray(y, y0 + lane + 32);
            a3.intoArray(y, y0 + lane + 48);
            b0.intoArray(y, y1 + lane);
            b1.intoArray(y, y1 + lane + 16);
            b2.intoArray(y, y1 + lane + 32);
            b3.intoArray(y, y1 + lane + 48);
            if (FOUR_ROWS) {
                c0.intoArray(y, y2 + lane);
                c1.intoArray(y, y2 + lane + 16);
                c2.intoArray(y, y2 + lane + 32);
                c3.intoArray(y, y2 + lane + 48);
                d0.intoArray(y, y3 + lane);
                d1.intoArray(y, y3 + lane + 16);
                d2.intoArray(y, y3 + lane + 32);
                d3.intoArray(y, y3 + lane + 48);
            }
        }
    }

    @Override
    public void multiplyTwoPanels(
            int[] first, int[] second, int offset, int inFeatures, float[] x, int x0, float[] y, int y0, int y1) {
        for (int lane = 0; lane < 16; lane += LANES) {
            FloatVector a0 = FloatVector.fromArray(FLOATS, y, y0 + lane);
            FloatVector a1 = FloatVector.fromArray(FLOATS, y, y0 + lane + 16);
            FloatVector a2 = FloatVector.fromArray(FLOATS, y, y0 + lane + 32);
            FloatVector a3 = FloatVector.fromArray(FLOATS, y, y0 + lane + 48);
            FloatVector b0 = FloatVector.fromArray(FLOATS, y, y1 + lane);
            FloatVector b1 = FloatVector.fromArray(FLOATS, y, y1 + lane + 16);
            FloatVector b2 = FloatVector.fromArray(FLOATS, y, y1 + lane + 32);
            FloatVector b3 = FloatVector.fromArray(FLOATS, y, y1 + lane + 48);
            for (int k = 0; k < inFeatures; k++) {
                int word = offset + lane + k * WORDS;
                FloatVector input = FloatVector.broadcast(FLOATS, x[x0 + k]);
                FloatVector v0;
                FloatVector v1;
                FloatVector v2;
                FloatVector v3;
                IntVector v = IntVector.fromArray(INTS, first, word);
                if (WORDS == FP32_WORDS) {
                    v0 = v.reinterpretAsFloats();
                    v1 = IntVector.fromArray(INTS, first, word + 16).reinterpretAsFloats();
                    v2 = IntVector.fromArray(INTS, first, word + 32).reinterpretAsFloats();
                    v3 = IntVector.fromArray(INTS, first, word + 48).reinterpretAsFloats();
                } else if (WORDS == BF16_WORDS) {
                    v0 = v.lanewise(VectorOperators.LSHL, 16).reinterpretAsFloats();
                    v1 = v.and(HIGH_HALF_MASK).reinterpretAsFloats();
                    v = IntVector.fromArray(INTS, first, word + 16);
                    v2 = v.lanewise(VectorOperators.LSHL, 16).reinterpretAsFloats();
                    v3 = v.and(HIGH_HALF_MASK).reinterpretAsFloats();
                } else {
                    v0 = (FloatVector) v.lanewise(VectorOperators.LSHL, 24).convert(VectorOperators.I2F, 0);
                    v1 = (FloatVector) v.lanewise(VectorOperators.LSHL, 16).convert(VectorOperators.I2F, 0);
                    v2 = (FloatVector) v.lanewise(VectorOperators.LSHL, 8).convert(VectorOperators.I2F, 0);
                    v3 = (FloatVector) v.convert(VectorOperators.I2F, 0);
                }
                a0 = v0.fma(input, a0);
                a1 = v1.fma(input, a1);
                a2 = v2.fma(input, a2);
                a3 = v3.fma(input, a3);
                FloatVector w0;
                FloatVector w1;
                FloatVector w2;
                FloatVector w3;
                IntVector w = IntVector.fromArray(INTS, second, word);
                if (WORDS == FP32_WORDS) {
                    w0 = w.reinterpretAsFloats();
                    w1 = IntVector.fromArray(INTS, second, word + 16).reinterpretAsFloats();
                    w2 = IntVector.fromArray(INTS, second, word + 32).reinterpretAsFloats();
                    w3 = IntVector.fromArray(INTS, second, word + 48).reinterpretAsFloats();
                } else if (WORDS == BF16_WORDS) {
                    w0 = w.lanewise(VectorOperators.LSHL, 16).reinterpretAsFloats();
                    w1 = w.and(HIGH_HALF_MASK).reinterpretAsFloats();
                    w = IntVector.fromArray(INTS, second, word + 16);
                    w2 = w.lanewise(VectorOperators.LSHL, 16).reinterpretAsFloats();
                    w3 = w.and(HIGH_HALF_MASK).reinterpretAsFloats();
                } else {
                    w0 = (FloatVector) w.lanewise(VectorOperators.LSHL, 24).convert(VectorOperators.I2F, 0);
                    w1 = (FloatVector) w.lanewise(VectorOperators.LSHL, 16).convert(VectorOperators.I2F, 0);
                    w2 = (FloatVector) w.lanewise(VectorOperators.LSHL, 8).convert(VectorOperators.I2F, 0);
                    w3 = (FloatVector) w.convert(VectorOperators.I2F, 0);
                }
                b0 = w0.fma(input, b0);
                b1 = w1.fma(input, b1);
                b2 = w2.fma(input, b2);
                b3 = w3.fma(input, b3);
            }
            a0.intoArray(y, y0 + lane);
            a1.intoArray(y, y0 + lane + 16);
            a2.intoArray(y, y0 + lane + 32);
            a3.intoArray(y, y0 + lane + 48);
            b0.intoArray(y, y1 + lane);
            b1.intoArray(y, y1 + lane + 16);
            b2.intoArray(y, y1 + lane + 32);
            b3.intoArray(y, y1 + lane + 48);
        }
    }

    @Override
    public void exp(float[] x, int from, int count, float shift, float scale, float[] y, int to) {
        for (int i = 0; i < count; i += LANES) {
            FloatVector value = FloatVector.fromArray(FLOATS, x, from + i)
                    .sub(shift)
                    .mul(scale)
                    .max(-EXP_LIMIT)
                    .min(EXP_LIMIT);
            FloatVector rounded = value.mul(LOG2_E).add(ROUNDING_BIAS);
            FloatVector exponent = rounded.sub(ROUNDING_BIAS);
            FloatVector remainder = exponent.fma(FloatVector.broadcast(FLOATS, -LN2_HIGH), value);
            remainder = exponent.fma(FloatVector.broadcast(FLOATS, -LN2_LOW), remainder);
            FloatVector.broadcast(FLOATS, 1f / 5040)
                    .fma(remainder, FloatVector.broadcast(FLOATS, 1f / 720))
                    .fma(remainder, FloatVector.broadcast(FLOATS, 1f / 120))
                    .fma(remainder, FloatVector.broadcast(FLOATS, 1f / 24))
                    .fma(remainder, FloatVector.broadcast(FLOATS, 1f / 6))
                    .fma(remainder, FloatVector.broadcast(FLOATS, 1f / 2))
                    .fma(remainder, FloatVector.broadcast(FLOATS, 1f))
                    .fma(remainder, FloatVector.broadcast(FLOATS, 1f))
                    .mul(rounded.reinterpretAsInts()
                            .add(127)
                            .lanewise(VectorOperators.LSHL, 23)
                            .reinterpretAsFloats())
                    .intoArray(y, to + i);
        }
    }
}
