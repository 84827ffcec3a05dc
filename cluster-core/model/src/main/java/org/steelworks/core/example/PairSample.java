package org.steelworks.core.example;

/**
 * A chosen and a rejected answer as the numbers of one sample: two rows of marked tokens, then what the reference thinks of each,
 * where that is kept: the sum of its log-probabilities, as fp32 bits.
 */
public final class PairSample {
    private static final int VALUES = 2;

    private PairSample() {}

    /** Numbers of a sample whose rows have that many. */
    public static int length(int row) {
        return 2 * row + VALUES;
    }

    /** Puts a sample together that knows no reference yet. */
    public static int[] of(int[] chosen, int[] rejected) {
        int[] sample = new int[length(chosen.length)];
        System.arraycopy(chosen, 0, sample, 0, chosen.length);
        System.arraycopy(rejected, 0, sample, chosen.length, rejected.length);
        return sample;
    }

    /** Keeps what the reference thinks of the rows. */
    public static void keep(int[] sample, float chosen, float rejected) {
        sample[sample.length - 2] = Float.floatToRawIntBits(chosen);
        sample[sample.length - 1] = Float.floatToRawIntBits(rejected);
    }

    /**
     * The rows of several samples, chosen and rejected by turns.
     *
     * @param samples one after another
     */
    public static int[] rows(int[] samples, int count) {
        int length = samples.length / count;
        int both = length - VALUES;
        int[] rows = new int[count * both];
        for (int i = 0; i < count; i++) {
            System.arraycopy(samples, i * length, rows, i * both, both);
        }
        return rows;
    }

    /** What the reference thinks of these rows. */
    public static double[] reference(int[] samples, int count) {
        int length = samples.length / count;
        double[] reference = new double[VALUES * count];
        for (int i = 0; i < count; i++) {
            int end = (i + 1) * length;
            reference[2 * i] = Float.intBitsToFloat(samples[end - 2]);
            reference[2 * i + 1] = Float.intBitsToFloat(samples[end - 1]);
        }
        return reference;
    }
}
