package org.steelworks.core.reward;

import java.nio.ByteBuffer;
import java.util.List;
import org.steelworks.core.digest.Digest128;

/**
 * An additive digest of a step's sampled completions and their rewards. It is reduced together with the other per-leaf
 * sums, so it does not depend on which worker computed which leaf. Each prompt contributes 32-bit words, whose sum a
 * double holds exactly for millions of prompts. The first half of the digest covers the completions, and the second
 * half the rewards.
 */
public final class AnswerDigest {
    /** The number of 32-bit words in a digest. */
    public static final int WORDS = 4;

    private static final int BITS = 32;
    private static final long MASK = (1L << BITS) - 1;

    private AnswerDigest() {}

    /**
     * Returns one prompt's contribution to the digest.
     *
     * @param sampleIndex the prompt's index in the run
     * @param answers the token IDs of each answer
     */
    public static double[] words(long sampleIndex, List<int[]> answers, double[] rewards) {
        int tokens = answers.stream().mapToInt(ids -> ids.length + 1).sum();
        ByteBuffer answerBytes = ByteBuffer.allocate(Long.BYTES + tokens * Integer.BYTES);
        answerBytes.putLong(sampleIndex);
        for (int[] ids : answers) {
            answerBytes.putInt(ids.length);
            for (int id : ids) {
                answerBytes.putInt(id);
            }
        }
        ByteBuffer rewardBytes = ByteBuffer.allocate((rewards.length + 1) * Long.BYTES);
        rewardBytes.putLong(sampleIndex);
        for (double reward : rewards) {
            rewardBytes.putDouble(reward);
        }
        long answerHash = Digest128.of(answerBytes.flip()).high();
        long rewardHash = Digest128.of(rewardBytes.flip()).high();
        return new double[] {answerHash >>> BITS, answerHash & MASK, rewardHash >>> BITS, rewardHash & MASK};
    }

    /** Builds a step's digest from the element-wise sum of {@link #words} over its prompts. */
    public static Digest128 of(List<Double> sums) {
        return new Digest128(packWords(sums.get(0), sums.get(1)), packWords(sums.get(2), sums.get(3)));
    }

    private static long packWords(double high, double low) {
        return ((long) high << BITS) | ((long) low & MASK);
    }
}
