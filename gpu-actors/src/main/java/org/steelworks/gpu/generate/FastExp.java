package org.steelworks.gpu.generate;

import java.util.stream.IntStream;

/**
 * A fast exponential for softmax weights, using a lookup table and a cubic polynomial. It uses only IEEE additions and
 * multiplications, so results are bit-identical on every JDK and CPU.
 */
final class FastExp {
    /** Logits more than this far below the maximum get a weight of 0. Their true weight is below 5e-28. */
    static final double MAX_DISTANCE = 63;

    private static final int CELLS_PER_UNIT = 64;

    /** The number of table cells: a power of two above {@code MAX_DISTANCE * STEPS}. */
    static final int CELLS = 4096;

    /** Adding this rounds a small number to an integer in the low bits of the sum, which is faster than a cast. */
    private static final double ROUNDER = 0x1.8p52;

    /** Bounds the relative error: the first omitted term is at most (1/128)^4 / 24 = 1.6e-10. */
    static final double MAX_RELATIVE_ERROR = 2e-10;

    private static final double[] TABLE = IntStream.range(0, CELLS)
            .mapToDouble(cell -> StrictMath.exp(-cell / (double) CELLS_PER_UNIT))
            .toArray();

    private FastExp() {}

    /** The table cell of a distance from 0 to {@link #MAX_DISTANCE}. It never decreases as the distance grows. */
    static int cell(double distance) {
        return (int) Double.doubleToRawLongBits(distance * CELLS_PER_UNIT + ROUNDER) & (CELLS - 1);
    }

    /** {@code exp(-distance)}, for a distance from 0 to {@link #MAX_DISTANCE}. */
    static double expNegative(double distance) {
        double remainder = (distance * CELLS_PER_UNIT + ROUNDER - ROUNDER) * (1.0 / CELLS_PER_UNIT) - distance;
        return TABLE[cell(distance)] * ((1 + remainder) + remainder * remainder * (0.5 + remainder * (1.0 / 6)));
    }
}
