package org.steelworks.data.clean.duplicates;

import java.util.ArrayList;
import java.util.List;
import java.util.stream.IntStream;
import org.steelworks.data.clean.Likeness;

/**
 * Bit masks for finding near hashes. If two hashes differ in at most d bits, they agree in all but d blocks. There is
 * one mask for each choice of agreeing blocks.
 */
final class HashBlocks {
    private HashBlocks() {}

    static List<Long> masks(Likeness.Near near) {
        List<Long> masks = new ArrayList<>();
        choose(near, 0, near.blocks() - near.distance(), 0, masks);
        return masks;
    }

    /** The blocks that a mask skips before its last block. Hashes that also agree in one of them meet under an earlier mask. */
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
