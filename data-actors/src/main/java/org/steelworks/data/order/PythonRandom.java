package org.steelworks.data.order;

import java.util.Arrays;
import java.util.BitSet;
import java.util.Collections;
import java.util.List;

/**
 * Python's {@code random.Random(seed)}: {@link MersenneTwister} seeded by an array, with
 * {@code random}, {@code shuffle} and {@code sample}. Equal to CPython 3 bit by bit. Not thread-safe.
 */
public final class PythonRandom {
    private final MersenneTwister twister;

    /** @param seed 0 or more */
    public PythonRandom(long seed) {
        if (seed < 0) {
            throw new IllegalArgumentException("a seed must not be negative, got " + seed);
        }
        int high = (int) (seed >>> 32);
        twister = high == 0 ? MersenneTwister.ofArray((int) seed) : MersenneTwister.ofArray((int) seed, high);
    }

    /** Shuffles the list in place. */
    public void shuffle(List<?> values) {
        for (int i = values.size() - 1; i > 0; i--) {
            Collections.swap(values, i, randBelow(i + 1));
        }
    }

    /**
     * Samples without replacement, like {@code sample(range(n), count)}.
     *
     * @param count at most {@code n}
     */
    public int[] sample(int n, int count) {
        if (count < 0 || count > n) {
            throw new IllegalArgumentException("a sample of " + count + " of " + n);
        }
        int[] drawn = new int[count];
        if (n <= maxPoolSize(count)) {
            int[] pool = new int[n];
            Arrays.setAll(pool, i -> i);
            for (int i = 0; i < count; i++) {
                int index = randBelow(n - i);
                drawn[i] = pool[index];
                pool[index] = pool[n - i - 1];
            }
            return drawn;
        }
        BitSet taken = new BitSet(n);
        for (int i = 0; i < count; i++) {
            int value = randBelow(n);
            while (taken.get(value)) {
                value = randBelow(n);
            }
            taken.set(value);
            drawn[i] = value;
        }
        return drawn;
    }

    /** CPython's {@code setsize}. Populations up to this size are sampled from a list instead of by rejection. */
    private static long maxPoolSize(int count) {
        long table = 1;
        while (table < 3L * count) {
            table *= 4;
        }
        return count > 5 ? 21 + table : 21;
    }

    /** The next number of [0, 1): a multiple of 2⁻⁵³. */
    double random() {
        int high = twister.next32() >>> 5;
        int low = twister.next32() >>> 6;
        return (high * (double) (1 << 26) + low) * 0x1p-53;
    }

    /** Draws a uniform integer in [0, n) by rejection sampling. */
    private int randBelow(int n) {
        int bits = Integer.SIZE - Integer.numberOfLeadingZeros(n);
        int value = twister.next32() >>> (Integer.SIZE - bits);
        while (value >= n) {
            value = twister.next32() >>> (Integer.SIZE - bits);
        }
        return value;
    }
}
