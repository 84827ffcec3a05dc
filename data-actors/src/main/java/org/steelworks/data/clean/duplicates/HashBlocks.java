package org.steelworks.data.clean.duplicates;

import java.util.ArrayList;
import java.util.List;
import java.util.stream.IntStream;
import org.steelworks.data.clean.Likeness;

/**
 * Bit masks for finding hashes within a Hamming distance d. A hash is split into blocks of bits, and two hashes within
 * distance d differ in at most d blocks. There is one mask for each choice of matching blocks.
 */
final class HashBlocks {
    private HashBlocks() {}

    static List<Long> masks(Likeness.Near near) {
        List<Long> masks = new ArrayList<>();
        choose(near, 0, near.blocks() - near.distance(), 0, masks);
        return masks;
    }

    /**
     * Returns the blocks below the mask's highest block that are not in the mask. If two hashes also match in one of
     * them, an earlier mask already finds the pair.
     */
    static long[] skipped(Likeness.Near near, long mask) {
        return IntStream.range(0, near.blocks())
                .mapToLong(block -> bits(block, near.blocks()))
                .filter(bits -> (bits & mask) == 0 && Long.compareUnsigned(bits, mask) < 0)
                .toArray();
    }

    private static void choose(Likeness.Near near, int block, int missing, long mask, List<Long> masks) {
        if (missing == 0) {
            masks.add(mask);
        } else if (near.blocks() - block >= missing) {
            choose(near, block + 1, missing - 1, mask | bits(block, near.blocks()), masks);
            choose(near, block + 1, missing, mask, masks);
        }
    }

    private static long bits(int block, int blocks) {
        long bits = 0;
        for (int bit = block * Long.SIZE / blocks; bit < (block + 1) * Long.SIZE / blocks; bit++) {
            bits |= 1L << bit;
        }
        return bits;
    }
}
