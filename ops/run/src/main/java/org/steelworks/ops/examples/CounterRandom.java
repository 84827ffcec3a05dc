package org.steelworks.ops.examples;

import java.util.ArrayList;
import java.util.Collections;
import java.util.List;

/**
 * A counter-based random number generator: the SplitMix64 finalizer over a Weyl sequence. Draw {@code n} is a pure
 * function of (seed, stream name, n). Streams are independent, so adding draws to one part of the corpus does not
 * change the others. Not thread-safe.
 */
final class CounterRandom {
    private static final long GOLDEN_GAMMA = 0x9E3779B97F4A7C15L;
    private static final long FNV_OFFSET = 0xCBF29CE484222325L;
    private static final long FNV_PRIME = 0x100000001B3L;

    private final long key;
    private long counter;

    CounterRandom(long seed, String stream) {
        long streamHash = FNV_OFFSET;
        for (int i = 0; i < stream.length(); i++) {
            streamHash = (streamHash ^ stream.charAt(i)) * FNV_PRIME;
        }
        this.key = mix(seed + GOLDEN_GAMMA) ^ mix(streamHash);
    }

    /** Uniform in [0, bound); the bias of the multiply-high reduction is below bound / 2^32. */
    int nextInt(int bound) {
        long high32 = mix(key + GOLDEN_GAMMA * ++counter) >>> 32;
        return (int) ((high32 * bound) >>> 32);
    }

    boolean chance(int percent) {
        return nextInt(100) < percent;
    }

    <T> T pick(List<T> items) {
        return items.get(nextInt(items.size()));
    }

    /** Samples {@code count} elements without replacement. */
    <T> List<T> sample(List<T> items, int count) {
        return shuffled(items).subList(0, count);
    }

    <T> List<T> shuffled(List<T> items) {
        List<T> out = new ArrayList<>(items);
        for (int i = out.size() - 1; i > 0; i--) {
            Collections.swap(out, i, nextInt(i + 1));
        }
        return out;
    }

    private static long mix(long z) {
        long x = (z ^ (z >>> 30)) * 0xBF58476D1CE4E5B9L;
        x = (x ^ (x >>> 27)) * 0x94D049BB133111EBL;
        return x ^ (x >>> 31);
    }
}
