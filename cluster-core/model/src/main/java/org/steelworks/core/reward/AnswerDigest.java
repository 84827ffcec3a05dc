package org.steelworks.core.reward;

import java.nio.ByteBuffer;
import java.util.List;
import org.steelworks.core.digest.Digest128;

/**
 * A digest of the answers and rewards of a step that is made of sums, so that it comes with the other sums of leaves and does not
 * depend on who computed which: each prompt adds words of 32 bits, which a double carries exactly for millions of prompts. The first
 * half of the digest is over the answers, the second over the rewards.
 */
public final class AnswerDigest {
    /** Words of a digest. */
    public static final int WORDS = 4;

    private static final int BITS = 32;
    private static final long MASK = (1L << BITS) - 1;

    private AnswerDigest() {}

    /**
     * What a prompt adds.
     *
     * @param sample its number in the run
     * @param answers tokens of each answer
     */
    public static double[] words(long sample, List<int[]> answers, double[] rewards) {
        int tokens = answers.stream().mapToInt(ids -> ids.length + 1).sum();
        ByteBuffer written = ByteBuffer.allocate(Long.BYTES + tokens * Integer.BYTES);
        written.putLong(sample);
        for (int[] ids : answers) {
            written.putInt(ids.length);
            for (int id : ids) {
                written.putInt(id);
            }
        }
        ByteBuffer given = ByteBuffer.allocate((rewards.length + 1) * Long.BYTES);
        given.putLong(sample);
        for (double reward : rewards) {
            given.putDouble(reward);
        }
        long first = Digest128.of(written.flip()).high();
        long second = Digest128.of(given.flip()).high();
        return new double[] {first >>> BITS, first & MASK, second >>> BITS, second & MASK};
    }

    /** The digest of a step from the sums over its prompts. */
    public static Digest128 of(List<Double> sums) {
        return new Digest128(half(sums.get(0), sums.get(1)), half(sums.get(2), sums.get(3)));
    }

    private static long half(double high, double low) {
        return ((long) high << BITS) | ((long) low & MASK);
    }
}
