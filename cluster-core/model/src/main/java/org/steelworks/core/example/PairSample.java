package org.steelworks.core.example;

/**
 * Encodes a preference pair as an int array. The chosen and rejected rows of marked tokens come first. The last two
 * ints hold each row's total log-probability under the reference model as fp32 bits, if precomputed.
 */
public final class PairSample {
    private static final int REFERENCE_VALUES = 2;

    private PairSample() {}

    /** Returns the sample length in ints for the given row length. */
    public static int length(int rowLength) {
        return 2 * rowLength + REFERENCE_VALUES;
    }

    /** Builds a sample without reference log-probabilities. */
    public static int[] of(int[] chosen, int[] rejected) {
        int[] sample = new int[length(chosen.length)];
        System.arraycopy(chosen, 0, sample, 0, chosen.length);
        System.arraycopy(rejected, 0, sample, chosen.length, rejected.length);
        return sample;
    }

    /** Stores the reference model's log-probabilities in a sample. */
    public static void setReferenceLogprobs(int[] sample, float chosen, float rejected) {
        sample[sample.length - 2] = Float.floatToRawIntBits(chosen);
        sample[sample.length - 1] = Float.floatToRawIntBits(rejected);
    }

    /**
     * Extracts the token rows, alternating between chosen and rejected.
     *
     * @param samples the concatenated samples
     */
    public static int[] rows(int[] samples, int count) {
        int length = samples.length / count;
        int pairLength = length - REFERENCE_VALUES;
        int[] rows = new int[count * pairLength];
        for (int i = 0; i < count; i++) {
            System.arraycopy(samples, i * length, rows, i * pairLength, pairLength);
        }
        return rows;
    }

    /** Extracts the reference log-probabilities, in the order of {@link #rows}. */
    public static double[] referenceLogprobs(int[] samples, int count) {
        int length = samples.length / count;
        double[] referenceLogprobs = new double[REFERENCE_VALUES * count];
        for (int i = 0; i < count; i++) {
            int end = (i + 1) * length;
            referenceLogprobs[2 * i] = Float.intBitsToFloat(samples[end - 2]);
            referenceLogprobs[2 * i + 1] = Float.intBitsToFloat(samples[end - 1]);
        }
        return referenceLogprobs;
    }
}
