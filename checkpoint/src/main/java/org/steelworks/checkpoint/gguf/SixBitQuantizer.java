package org.steelworks.checkpoint.gguf;

import java.nio.ByteBuffer;
import java.util.Arrays;
import org.steelworks.checkpoint.format.FloatConversion;

/**
 * Quantizes to Q6_K. In a group of 16, a weight is {@code scale * level}, with a level from -32 to 31. The search
 * rounds the group to 19 grids, fits a scale to each by least squares with the squared weights as importances, and keeps
 * the best fit. The grids and the order of the operations are those of llama.cpp.
 */
final class SixBitQuantizer extends SuperBlockQuantizer {

    private static final int GROUP = 16;
    private static final int GROUPS = BLOCK / GROUP;
    private static final int LOWEST = -32;
    private static final int HIGHEST = 31;
    private static final int LARGEST_STRETCH = 9;
    /** A group or block whose values are all smaller is stored as zeros. */
    private static final float NEGLIGIBLE = 1e-15f;

    private final float[][] importances = new float[GROUP][capacity];
    private final float[] peak = new float[capacity];
    private final float[] density = new float[capacity];
    private final float[] trialLevels = new float[capacity];
    private final float[] sumOfProducts = new float[capacity];
    private final float[] sumOfSquares = new float[capacity];
    private final float[] bestDensity = new float[capacity];
    private final float[] bestScale = new float[capacity];
    /** By how much the best fit lowers the weighted squared error, compared with zeros. */
    private final float[] bestGain = new float[capacity];

    private final byte[] multiples = new byte[GROUPS];

    SixBitQuantizer(int elements) {
        super(GROUP, elements);
    }

    @Override
    void search(int groups) {
        for (int group = 0; group < groups; group++) {
            peak[group] = SmallBlocks.peak(weights, group * GROUP, GROUP);
        }
        for (int i = 0; i < GROUP; i++) {
            Arrays.fill(importances[i], 0);
            addProducts(columns[i], columns[i], importances[i], groups);
        }
        tryGrids(0, groups);
        for (int group = 0; group < groups; group++) {
            keep(group);
        }
        for (int stretch = -LARGEST_STRETCH; stretch <= LARGEST_STRETCH; stretch++) {
            if (stretch != 0) {
                tryGrids(stretch, groups);
                keepBetter(groups);
            }
        }
    }

    /** Tries the grids that put each group's largest weight {@code stretch} tenths beyond the lowest level. */
    private void tryGrids(int stretch, int groups) {
        float peakLevel = LOWEST - 0.1f * stretch;
        for (int group = 0; group < groups; group++) {
            density[group] = peakLevel / peak[group];
        }
        Arrays.fill(sumOfProducts, 0);
        Arrays.fill(sumOfSquares, 0);
        for (int i = 0; i < GROUP; i++) {
            roundColumn(columns[i], density, trialLevels, groups);
            addProducts(importances[i], columns[i], trialLevels, sumOfProducts, groups);
            addProducts(importances[i], trialLevels, trialLevels, sumOfSquares, groups);
        }
    }

    private static void roundColumn(float[] x, float[] density, float[] out, int groups) {
        for (int group = 0; group < groups; group++) {
            out[group] = roundWithin(density[group] * x[group], LOWEST, HIGHEST);
        }
    }

    private void keepBetter(int groups) {
        for (int group = 0; group < groups; group++) {
            if (sumOfProducts[group] * sumOfProducts[group] > bestGain[group] * sumOfSquares[group]) {
                keep(group);
            }
        }
    }

    private void keep(int group) {
        bestDensity[group] = density[group];
        bestScale[group] = isNegligible(group) ? 0 : sumOfProducts[group] / sumOfSquares[group];
        bestGain[group] = bestScale[group] * sumOfProducts[group];
    }

    private boolean isNegligible(int group) {
        return Math.abs(peak[group]) < NEGLIGIBLE;
    }

    /** Writes the levels' low four bits, their high two bits, the groups' scales as multiples, and their unit. */
    @Override
    void putBlock(int block, ByteBuffer out) {
        int first = block * GROUPS;
        float largest = SmallBlocks.peak(bestScale, first, GROUPS);
        if (Math.abs(largest) < NEGLIGIBLE) {
            out.put(new byte[(int) TensorType.Q6_K.bytes(BLOCK)]);
            return;
        }
        float inverseUnit = Byte.MIN_VALUE / largest;
        short unit = blockScale(1 / inverseUnit, block);
        for (int group = 0; group < GROUPS; group++) {
            multiples[group] = (byte) level(inverseUnit * bestScale[first + group], Byte.MIN_VALUE, Byte.MAX_VALUE);
            roundGroup(first + group, FloatConversion.fromFloat16(unit) * multiples[group]);
        }
        putLevels(out);
        out.put(multiples).putShort(unit);
    }

    /** Rounds a group again, to the stored scale. If that is zero, the levels of the search remain. */
    private void roundGroup(int group, float scale) {
        int start = group % GROUPS * GROUP;
        if (isNegligible(group)) {
            Arrays.fill(levels, start, start + GROUP, 0);
            return;
        }
        for (int i = 0; i < GROUP; i++) {
            float weight = weights[group * GROUP + i];
            float exact = scale == 0 ? bestDensity[group] * weight : weight / scale;
            levels[start + i] = level(exact, LOWEST, HIGHEST) - LOWEST;
        }
    }

    private void putLevels(ByteBuffer out) {
        for (int half = 0; half < BLOCK; half += 128) {
            for (int i = half; i < half + 64; i++) {
                out.put((byte) ((levels[i] & 15) | (levels[i + 64] << 4)));
            }
        }
        for (int half = 0; half < BLOCK; half += 128) {
            for (int i = half; i < half + 32; i++) {
                int bits = 0;
                for (int quarter = 0; quarter < 4; quarter++) {
                    bits |= (levels[i + 32 * quarter] >> 4) << (2 * quarter);
                }
                out.put((byte) bits);
            }
        }
    }
}
