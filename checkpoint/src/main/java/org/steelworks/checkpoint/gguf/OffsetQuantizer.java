package org.steelworks.checkpoint.gguf;

import java.nio.ByteBuffer;
import java.util.Arrays;
import org.steelworks.checkpoint.format.FloatConversion;

/**
 * Quantizes to Q4_K or Q5_K. In a group of 32, a weight is {@code scale * level + offset}, and the offset is not
 * positive. The search rounds the group to several grids, fits a scale and an offset to each by weighted least squares,
 * and keeps the best fit. The grids, the importances and the order of the operations are those of llama.cpp.
 */
final class OffsetQuantizer extends SuperBlockQuantizer {

    private static final int GROUP = 32;
    private static final int GROUPS = BLOCK / GROUP;
    /** A group's scale and offset are 6-bit multiples of the block's. */
    private static final int LARGEST_MULTIPLE = 63;

    private final int top;
    private final float firstStretch;
    private final int grids;

    private final float[][] importances = new float[GROUP][capacity];
    private final float[][] trialLevels = new float[GROUP][capacity];
    private final float[] max = new float[capacity];
    private final float[] sumOfImportances = new float[capacity];
    private final float[] sumOfWeights = new float[capacity];
    private final float[] sumOfLevels = new float[capacity];
    private final float[] sumOfSquares = new float[capacity];
    private final float[] sumOfProducts = new float[capacity];
    private final Fits trial = new Fits(capacity);
    private final Fits best = new Fits(capacity);
    private final int[] scaleMultiples = new int[GROUPS];
    private final int[] offsetMultiples = new int[GROUPS];

    /** For each group, a grid with its origin and levels per unit, and the line that was fitted to those levels. */
    private static final class Fits {
        final float[] origin;
        final float[] density;
        final float[] scale;
        final float[] offset;
        final float[] error;

        Fits(int groups) {
            origin = new float[groups];
            density = new float[groups];
            scale = new float[groups];
            offset = new float[groups];
            error = new float[groups];
        }
    }

    private OffsetQuantizer(int elements, int top, float firstStretch, int grids) {
        super(GROUP, elements);
        this.top = top;
        this.firstStretch = firstStretch;
        this.grids = grids;
    }

    static OffsetQuantizer fourBits(int elements) {
        return new OffsetQuantizer(elements, 15, -1, 21);
    }

    static OffsetQuantizer fiveBits(int elements) {
        return new OffsetQuantizer(elements, 31, -0.5f, 16);
    }

    @Override
    void search(int groups) {
        for (int group = 0; group < groups; group++) {
            describe(group);
        }
        roundToGrids(best, groups);
        measure(best, groups);
        for (int grid = 0; grid < grids; grid++) {
            placeGrids(firstStretch + 0.1f * grid + top, groups);
            roundToGrids(trial, groups);
            fitLines(groups);
            measure(trial, groups);
            keepBetter(groups);
        }
    }

    /** Computes what all grids share. The first fit spans the group's range, which includes zero from below. */
    private void describe(int group) {
        float lowest = 0;
        float highest = weights[group * GROUP];
        float squares = 0;
        for (int i = group * GROUP; i < (group + 1) * GROUP; i++) {
            lowest = Math.min(lowest, weights[i]);
            highest = Math.max(highest, weights[i]);
            squares += weights[i] * weights[i];
        }
        float rootMeanSquare = (float) Math.sqrt(squares / GROUP);
        float importanceSum = 0;
        float weightSum = 0;
        for (int i = 0; i < GROUP; i++) {
            float weight = weights[group * GROUP + i];
            float importance = rootMeanSquare + Math.abs(weight);
            importances[i][group] = importance;
            importanceSum += importance;
            weightSum += importance * weight;
        }
        max[group] = highest;
        sumOfImportances[group] = importanceSum;
        sumOfWeights[group] = weightSum;
        best.origin[group] = lowest;
        best.offset[group] = lowest;
        // a constant group has the error 0, which no other fit beats
        best.density[group] = highest == lowest ? 0 : top / (highest - lowest);
        best.scale[group] = highest == lowest ? 0 : 1 / best.density[group];
    }

    private void placeGrids(float steps, int groups) {
        System.arraycopy(best.offset, 0, trial.origin, 0, groups);
        for (int group = 0; group < groups; group++) {
            trial.density[group] = steps / (max[group] - trial.origin[group]);
        }
    }

    private void roundToGrids(Fits fits, int groups) {
        for (int i = 0; i < GROUP; i++) {
            roundColumn(columns[i], fits.origin, fits.density, top, trialLevels[i], groups);
        }
    }

    private static void roundColumn(float[] x, float[] origin, float[] density, float top, float[] out, int groups) {
        for (int group = 0; group < groups; group++) {
            out[group] = roundWithin(density[group] * (x[group] - origin[group]), 0, top);
        }
    }

    private void fitLines(int groups) {
        Arrays.fill(sumOfLevels, 0);
        Arrays.fill(sumOfSquares, 0);
        Arrays.fill(sumOfProducts, 0);
        for (int i = 0; i < GROUP; i++) {
            addProducts(importances[i], trialLevels[i], sumOfLevels, groups);
            addProducts(importances[i], trialLevels[i], trialLevels[i], sumOfSquares, groups);
            addProducts(importances[i], trialLevels[i], columns[i], sumOfProducts, groups);
        }
        solve(groups);
    }

    /** Solves the normal equations. Without a solution, the scale is NaN, and so is the error. */
    private void solve(int groups) {
        for (int group = 0; group < groups; group++) {
            float total = sumOfImportances[group];
            float levelSum = sumOfLevels[group];
            float squareSum = sumOfSquares[group];
            float productSum = sumOfProducts[group];
            float determinant = total * squareSum - levelSum * levelSum;
            float scale = (total * productSum - sumOfWeights[group] * levelSum) / determinant;
            float offset = (squareSum * sumOfWeights[group] - levelSum * productSum) / determinant;
            if (offset > 0) {
                offset = 0;
                scale = productSum / squareSum;
            }
            trial.scale[group] = determinant > 0 ? scale : Float.NaN;
            trial.offset[group] = offset;
        }
    }

    private void measure(Fits fits, int groups) {
        Arrays.fill(fits.error, 0);
        for (int i = 0; i < GROUP; i++) {
            addErrors(columns[i], importances[i], trialLevels[i], fits, groups);
        }
    }

    private static void addErrors(float[] x, float[] importance, float[] level, Fits fits, int groups) {
        float[] scale = fits.scale;
        float[] offset = fits.offset;
        float[] error = fits.error;
        for (int group = 0; group < groups; group++) {
            float difference = scale[group] * level[group] + offset[group] - x[group];
            error[group] += importance[group] * (difference * difference);
        }
    }

    private void keepBetter(int groups) {
        for (int group = 0; group < groups; group++) {
            if (trial.error[group] < best.error[group]) {
                best.origin[group] = trial.origin[group];
                best.density[group] = trial.density[group];
                best.scale[group] = trial.scale[group];
                best.offset[group] = trial.offset[group];
                best.error[group] = trial.error[group];
            }
        }
    }

    /** Writes the units of the scales and the offsets, their multiples, any fifth bits, and the low four bits. */
    @Override
    void putBlock(int block, ByteBuffer out) {
        int first = block * GROUPS;
        short scaleUnit = blockScale(toMultiples(best.scale, first, 1, scaleMultiples), block);
        short offsetUnit = blockScale(toMultiples(best.offset, first, -1, offsetMultiples), block);
        for (int group = 0; group < GROUPS; group++) {
            roundGroup(
                    first + group,
                    FloatConversion.fromFloat16(scaleUnit) * scaleMultiples[group],
                    FloatConversion.fromFloat16(offsetUnit) * offsetMultiples[group]);
        }
        out.putShort(scaleUnit).putShort(offsetUnit);
        putMultiples(out);
        if (top > 15) {
            putFifthBits(out);
        }
        for (int pair = 0; pair < BLOCK; pair += 2 * GROUP) {
            for (int i = pair; i < pair + GROUP; i++) {
                out.put((byte) ((levels[i] & 15) | (levels[i + GROUP] << 4)));
            }
        }
    }

    /** Expresses a block's values, times {@code sign}, as multiples of a unit. Returns the unit. */
    private static float toMultiples(float[] values, int first, int sign, int[] multiples) {
        float largest = 0;
        for (int group = 0; group < GROUPS; group++) {
            largest = Math.max(largest, sign * values[first + group]);
        }
        float inverseUnit = largest > 0 ? LARGEST_MULTIPLE / largest : 0;
        for (int group = 0; group < GROUPS; group++) {
            multiples[group] = level(inverseUnit * (sign * values[first + group]), 0, LARGEST_MULTIPLE);
        }
        return largest / LARGEST_MULTIPLE;
    }

    /** Rounds a group again, to the stored scale. If that is zero, the levels of the search remain. */
    private void roundGroup(int group, float scale, float depth) {
        int start = group % GROUPS * GROUP;
        for (int i = 0; i < GROUP; i++) {
            float weight = weights[group * GROUP + i];
            float exact = scale == 0 ? best.density[group] * (weight - best.origin[group]) : (weight + depth) / scale;
            levels[start + i] = level(exact, 0, top);
        }
    }

    /** The first four groups have a byte for each multiple. Its two spare bits are the high bits of a later group. */
    private void putMultiples(ByteBuffer out) {
        for (int group = 0; group < 4; group++) {
            out.put((byte) (scaleMultiples[group] | ((scaleMultiples[group + 4] >> 4) << 6)));
        }
        for (int group = 0; group < 4; group++) {
            out.put((byte) (offsetMultiples[group] | ((offsetMultiples[group + 4] >> 4) << 6)));
        }
        for (int group = 4; group < GROUPS; group++) {
            out.put((byte) ((scaleMultiples[group] & 15) | (offsetMultiples[group] << 4)));
        }
    }

    private void putFifthBits(ByteBuffer out) {
        for (int i = 0; i < GROUP; i++) {
            int bits = 0;
            for (int group = 0; group < GROUPS; group++) {
                bits |= (levels[group * GROUP + i] >> 4) << group;
            }
            out.put((byte) bits);
        }
    }
}
