package org.steelworks.data.clean.duplicates;

import java.util.ArrayList;
import java.util.List;
import java.util.stream.IntStream;
import org.steelworks.data.clean.MatchCriterion;

/**
 * Bit masks for finding hashes within a Hamming distance d. A hash is split into blocks of bits, and two hashes within
 * distance d differ in at most d blocks. There is one mask for each choice of matching blocks.
 */
final class HashBlocks {
    private HashBlocks() {}

    static List<Long> masks(MatchCriterion.WithinHammingDistance near) {
        List<Long> masks = new ArrayList<>();
        enumerateMasks(near, 0, near.blocks() - near.distance(), 0, masks);
        return masks;
    }

    /**
     * Returns the blocks below the mask's highest block that are not in the mask. If two hashes also match in one of
     * them, an earlier mask already finds the pair.
     */
    static long[] skippedBlocks(MatchCriterion.WithinHammingDistance near, long mask) {
        return IntStream.range(0, near.blocks())
                .mapToLong(block -> blockMask(block, near.blocks()))
                .filter(blockMask -> (blockMask & mask) == 0 && Long.compareUnsigned(blockMask, mask) < 0)
                .toArray();
    }

    private static void enumerateMasks(
            MatchCriterion.WithinHammingDistance near, int block, int blocksToChoose, long mask, List<Long> masks) {
        if (blocksToChoose == 0) {
            masks.add(mask);
        } else if (near.blocks() - block >= blocksToChoose) {
            enumerateMasks(near, block + 1, blocksToChoose - 1, mask | blockMask(block, near.blocks()), masks);
            enumerateMasks(near, block + 1, blocksToChoose, mask, masks);
        }
    }

    private static long blockMask(int block, int blocks) {
        long blockMask = 0;
        for (int bit = block * Long.SIZE / blocks; bit < (block + 1) * Long.SIZE / blocks; bit++) {
            blockMask |= 1L << bit;
        }
        return blockMask;
    }
}
