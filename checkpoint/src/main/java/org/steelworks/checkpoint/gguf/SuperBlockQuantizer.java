package org.steelworks.checkpoint.gguf;

import java.nio.ByteBuffer;

/**
 * The common part of ggml's K-quants. A block has 256 weights in groups, and a search finds each group's scale.
 *
 * <p>The search handles a batch of groups together, with one array element for each group. C2 vectorizes such loops if
 * they are short and have no branches. Each group's sums keep their order, so the bits are the same on every CPU. Not
 * thread-safe.
 */
abstract class SuperBlockQuantizer {

    static final int BLOCK = 256;

    /** Enough to hide the scalar ends of a vectorized loop, while a batch stays in the second-level cache. */
    static final int BATCH_GROUPS = 1024;

    /** No block can represent a larger weight. Up to this one, the search yields finite scales. */
    private static final float LARGEST_WEIGHT = 0x1p29f;

    /** Adding this number leaves no fraction bits. */
    private static final float ROUNDER = 0x1.8p23f;

    /** The number of groups in the largest batch. */
    final int capacity;
    /** The batch in its stored order. */
    final float[] weights;
    /** The batch by position within the group, and then by group. */
    final float[][] columns;
    /** The quantized weights of one block. */
    final int[] levels = new int[BLOCK];

    SuperBlockQuantizer(int groupSize, int elements) {
        capacity = Math.min(BATCH_GROUPS, elements / groupSize);
        weights = new float[capacity * groupSize];
        columns = new float[groupSize][capacity];
    }

    /** Finds the scales of the batch. */
    abstract void search(int groups);

    /** Writes a block of the batch. */
    abstract void putBlock(int block, ByteBuffer out);

    /** See {@link TensorType#encode}. */
    final void encode(ByteBuffer in, ByteBuffer out) {
        while (in.hasRemaining()) {
            int count = Math.min(weights.length, in.remaining() / Float.BYTES);
            in.asFloatBuffer().get(weights, 0, count);
            in.position(in.position() + count * Float.BYTES);
            int groups = count / columns.length;
            for (int position = 0; position < columns.length; position++) {
                fillColumn(position, groups);
            }
            search(groups);
            for (int block = 0; block < count / BLOCK; block++) {
                putBlock(block, out);
            }
        }
    }

    private void fillColumn(int position, int groups) {
        float[] column = columns[position];
        for (int group = 0; group < groups; group++) {
            float weight = weights[group * columns.length + position];
            if (Float.isNaN(weight) || Math.abs(weight) > LARGEST_WEIGHT) {
                throw new ArithmeticException(Float.toString(weight));
            }
            column[group] = weight;
        }
    }

    /** Converts a scale of a block to f16. If it overflows, the exception names the block's largest weight. */
    final short blockScale(float scale, int block) {
        try {
            return Fp16.finite(scale, scale);
        } catch (ArithmeticException overflow) {
            ArithmeticException failure =
                    new ArithmeticException(Float.toString(SmallBlocks.peak(weights, block * BLOCK, BLOCK)));
            failure.initCause(overflow);
            throw failure;
        }
    }

    static void addProducts(float[] a, float[] b, float[] sums, int groups) {
        for (int group = 0; group < groups; group++) {
            sums[group] += a[group] * b[group];
        }
    }

    static void addProducts(float[] a, float[] b, float[] c, float[] sums, int groups) {
        for (int group = 0; group < groups; group++) {
            sums[group] += a[group] * b[group] * c[group];
        }
    }

    /** Rounds to the nearest integer, with ties to even. The magnitude must be below 2^22. */
    static float round(float value) {
        return (value + ROUNDER) - ROUNDER;
    }

    /** Rounds to the nearest integer of a range. Exact, and faster than vectors of {@link Math#min(float, float)}. */
    static float roundWithin(float value, float lowest, float highest) {
        float rounded = round(value);
        return (Math.abs(rounded - lowest) - Math.abs(rounded - highest) + (lowest + highest)) * 0.5f;
    }

    /** Like {@link #roundWithin}, for a value of any magnitude. */
    static int level(float value, int lowest, int highest) {
        return Math.max(lowest, Math.min(highest, (int) round(value)));
    }
}
