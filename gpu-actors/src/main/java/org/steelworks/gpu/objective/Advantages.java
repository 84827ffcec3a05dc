package org.steelworks.gpu.objective;

/** Computes GRPO's group-relative advantages. */
public final class Advantages {
    private static final double EPSILON = 1e-6;

    private Advantages() {}

    /**
     * Computes the advantages from the rewards of one prompt's answers.
     *
     * @param normalizeByStd whether to divide by the group's standard deviation
     * @return exact zeros if all rewards are equal, except that a single answer's advantage is its reward
     */
    public static double[] of(double[] rewards, boolean normalizeByStd) {
        double[] advantages = new double[rewards.length];
        if (rewards.length == 1) {
            advantages[0] = normalizeByStd ? rewards[0] / (1 + EPSILON) : rewards[0];
            return advantages;
        }
        if (allEqual(rewards)) {
            return advantages;
        }
        double mean = 0;
        for (double reward : rewards) {
            mean += reward / rewards.length;
        }
        double sumOfSquares = 0;
        for (double reward : rewards) {
            sumOfSquares += (reward - mean) * (reward - mean);
        }
        double divisor = normalizeByStd ? StrictMath.sqrt(sumOfSquares / (rewards.length - 1)) + EPSILON : 1;
        for (int i = 0; i < rewards.length; i++) {
            advantages[i] = (rewards[i] - mean) / divisor;
        }
        return advantages;
    }

    /** Whether all rewards are exactly equal. Unlike their rounded variance, this test is exact. */
    public static boolean allEqual(double[] rewards) {
        for (double reward : rewards) {
            if (reward != rewards[0]) {
                return false;
            }
        }
        return true;
    }
}
