package org.steelworks.data.clean.evidence;

/**
 * Logarithmic histogram bins for non-negative values: eight per power of two, plus one for 0. A bin covers
 * {@code [lower(bin), lower(bin + 1))}.
 */
public final class Bins {
    /** Drops all but the top three bits of a double's mantissa. */
    private static final int DROPPED_BITS = 49;

    private Bins() {}

    /** The bin of a value. */
    public static int of(double value) {
        return value <= 0 ? 0 : 1 + (int) (Double.doubleToLongBits(value) >>> DROPPED_BITS);
    }

    /** The inclusive lower bound of a bin. */
    public static double lower(int bin) {
        return bin <= 0 ? 0 : Double.longBitsToDouble((long) (bin - 1) << DROPPED_BITS);
    }
}
