package org.steelworks.eval.compare;

/** Tests whether the difference between two models is statistically significant. */
final class SignTest {
    private SignTest() {}

    /**
     * Runs an exact two-sided binomial test on the questions that only one model answered correctly. Under the null
     * hypothesis, each such question favors either model with probability 1/2.
     *
     * @return the p-value, or 1 if there are no such questions
     */
    static double pValue(long firstWins, long secondWins) {
        long total = firstWins + secondWins;
        long smaller = Math.min(firstWins, secondWins);
        if (2 * smaller == total) {
            return 1;
        }
        // compute C(n, k) / 2^n in log space, because both terms overflow a double for thousands of questions
        double logProbability = -total * StrictMath.log(2);
        for (long i = 1; i <= smaller; i++) {
            logProbability += StrictMath.log((total - smaller + i) / (double) i);
        }
        double term = StrictMath.exp(logProbability);
        double tail = 0;
        for (long i = smaller; i >= 0; i--) {
            tail += term;
            term *= i / (double) (total - i + 1);
        }
        return Math.min(1, 2 * tail);
    }
}
