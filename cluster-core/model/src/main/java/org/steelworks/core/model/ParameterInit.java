package org.steelworks.core.model;

import java.nio.FloatBuffer;
import java.nio.charset.StandardCharsets;

/**
 * Initializes weights with a counter-based generator keyed by seed and parameter name. Each element is independent of
 * earlier draws, so any worker can fill any range. Counters pass through the SplitMix64 finalizer twice, and the
 * Box-Muller transform turns two 53-bit uniform numbers into one normal number. {@link StrictMath} makes the result
 * bit-identical on every machine.
 */
public final class ParameterInit {
    private static final double UNIT = 0x1.0p-53;

    private ParameterInit() {}

    /**
     * Fills the remainder of {@code out} with the parameter's initial values.
     *
     * @param startIndex the index of the first element to generate within the parameter
     */
    public static void fill(Parameter parameter, long seed, long startIndex, FloatBuffer out) {
        Parameter.Init init = parameter.init();
        if (init.deviation() == 0) {
            while (out.hasRemaining()) {
                out.put((float) init.mean());
            }
            return;
        }
        long key = key(seed, parameter.name());
        long width = init.zeroRow() < 0 ? 0 : parameter.shape().extent(1);
        long firstZero = init.zeroRow() * width;
        for (long i = startIndex; out.hasRemaining(); i++) {
            double drawn = init.mean() + init.deviation() * (init.uniform() ? uniform(key, i) : normal(key, i));
            boolean zero = i >= firstZero && i < firstZero + width;
            out.put(zero ? 0 : (float) (init.logarithm() ? StrictMath.log(drawn) : drawn));
        }
    }

    /** Returns a uniform sample with mean 0 and standard deviation 1. */
    private static double uniform(long key, long i) {
        return StrictMath.sqrt(3) * (2 * (mix(key, 2 * i) >>> 11) * UNIT - 1);
    }

    /** Returns the standard normal sample for {@code key} and counter {@code i}. */
    static double normal(long key, long i) {
        double u = ((mix(key, 2 * i) >>> 11) + 1) * UNIT;
        double v = (mix(key, 2 * i + 1) >>> 11) * UNIT;
        return StrictMath.sqrt(-2 * StrictMath.log(u)) * StrictMath.cos(2 * Math.PI * v);
    }

    private static long key(long seed, String name) {
        long hash = 0xcbf29ce484222325L;
        for (byte b : name.getBytes(StandardCharsets.UTF_8)) {
            hash = (hash ^ (b & 0xff)) * 0x100000001b3L;
        }
        return splitMixFinalizer(hash ^ splitMixFinalizer(seed));
    }

    private static long mix(long key, long counter) {
        return splitMixFinalizer(splitMixFinalizer(counter * 0x9e3779b97f4a7c15L + key) ^ key);
    }

    private static long splitMixFinalizer(long z) {
        long x = (z ^ (z >>> 30)) * 0xbf58476d1ce4e5b9L;
        x = (x ^ (x >>> 27)) * 0x94d049bb133111ebL;
        return x ^ (x >>> 31);
    }
}
