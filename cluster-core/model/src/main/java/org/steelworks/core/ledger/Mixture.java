package org.steelworks.core.ledger;

import java.math.BigDecimal;
import java.math.BigInteger;
import java.math.MathContext;
import java.util.ArrayList;
import java.util.List;

/**
 * Assigns each sample of a run to a shard set, for fixed weights. The result depends only on the weights and the sample
 * index. Random access takes constant memory, and time linear in the number of sets. Immutable and thread-safe.
 *
 * <p>Let w₀ … wₖ₋₁ be the weights as coprime integers and Tᵢ = wᵢ + … + wₖ₋₁. The sets take their shares in turn. Of
 * the first n₀ = n samples, set 0 gets c₀ = ⌈n₀·w₀ / T₀⌉. Of the remaining n₁ = n₀ - c₀, set 1 gets c₁ = ⌈n₁·w₁ / T₁⌉,
 * and so on. The last set gets the rest. Sample n belongs to the set whose count grows from n to n + 1, and that set's
 * count at n is the sample's index within the set.
 *
 * <p>In any window of T₀ consecutive samples, set i has exactly wᵢ. After any number of samples, each set's count
 * differs from its exact share by less than k (less than 1 with two sets). A set of weight 0 gets no samples.
 */
public final class Mixture {
    /** A double preserves any decimal number with this many significant digits. */
    private static final MathContext DIGITS = new MathContext(15);

    private static final int MAX_SUM_BITS = 62;

    private final BigInteger[] weights;
    /** Suffix sums: the total weight of sets i and later. */
    private final BigInteger[] suffixSums;

    /**
     * The source of a sample.
     *
     * @param set the index of the set
     * @param sample the sample's index within that set
     */
    public record Draw(int set, long sample) {}

    /** @param weights one non-negative weight per set. The sum must be positive and fit in 62 bits */
    public Mixture(List<Long> weights) {
        int sets = weights.size();
        this.weights = new BigInteger[sets];
        this.suffixSums = new BigInteger[sets];
        BigInteger total = BigInteger.ZERO;
        for (int i = sets - 1; i >= 0; i--) {
            if (weights.get(i) < 0) {
                throw new IllegalArgumentException("set " + i + " of the mixture has the weight " + weights.get(i)
                        + "; weights are whole numbers of at least 0");
            }
            this.weights[i] = BigInteger.valueOf(weights.get(i));
            total = total.add(this.weights[i]);
            this.suffixSums[i] = total;
        }
        if (total.signum() == 0 || total.bitLength() > MAX_SUM_BITS) {
            throw new IllegalArgumentException(
                    "a mixture has at least one set with a weight above 0, and weights below 2^" + MAX_SUM_BITS
                            + " in sum, got " + weights);
        }
    }

    /**
     * Rounds user-supplied weights to 15 significant digits and converts them to coprime integers in the same
     * proportion. A single weight becomes 1.
     *
     * @throws IllegalArgumentException if a weight is negative or not finite, if all are 0, or if the integers are too
     *     large
     */
    public static List<Long> integerWeights(List<Double> weights) {
        List<BigDecimal> decimals = new ArrayList<>();
        int scale = Integer.MIN_VALUE;
        for (double weight : weights) {
            if (!Double.isFinite(weight) || weight < 0) {
                throw new IllegalArgumentException("the weight " + weight + " is not a finite number of at least 0");
            }
            BigDecimal decimal = new BigDecimal(weight).round(DIGITS).stripTrailingZeros();
            scale = Math.max(scale, decimal.scale());
            decimals.add(decimal);
        }
        List<BigInteger> integers = new ArrayList<>();
        BigInteger divisor = BigInteger.ZERO;
        for (BigDecimal decimal : decimals) {
            integers.add(decimal.setScale(scale).unscaledValue());
            divisor = divisor.gcd(integers.get(integers.size() - 1));
        }
        if (divisor.signum() == 0) {
            throw new IllegalArgumentException("all weights are 0: at least one set needs a weight above 0");
        }
        List<Long> reduced = new ArrayList<>();
        BigInteger sum = BigInteger.ZERO;
        for (BigInteger number : integers) {
            sum = sum.add(number.divide(divisor));
            if (sum.bitLength() > MAX_SUM_BITS) {
                throw new IllegalArgumentException(
                        "the weights " + weights + " cannot be expressed as a ratio of whole numbers below 2^"
                                + MAX_SUM_BITS + ": give them fewer digits, or bring them closer to one another");
            }
            reduced.add(number.divide(divisor).longValueExact());
        }
        return reduced;
    }

    /** Returns the source of the run's sample with this 0-based index. */
    public Draw at(long sample) {
        long remainingSamples = sample;
        int set = 0;
        while (true) {
            long before = samplesForSet(remainingSamples, set);
            if (samplesForSet(Math.addExact(remainingSamples, 1), set) > before) {
                return new Draw(set, before);
            }
            remainingSamples -= before;
            set++;
        }
    }

    /** How many of the first {@code samples} samples of a run come from set {@code set}. */
    public long count(int set, long samples) {
        long remainingSamples = samples;
        for (int i = 0; i < set; i++) {
            remainingSamples -= samplesForSet(remainingSamples, i);
        }
        return samplesForSet(remainingSamples, set);
    }

    /** Returns ⌈rest·wᵢ / Tᵢ⌉. The last set with a positive weight gets the entire rest, and later sets get nothing. */
    private long samplesForSet(long remainingSamples, int set) {
        if (suffixSums[set].signum() == 0) {
            return 0;
        }
        BigInteger[] quotientAndRemainder =
                BigInteger.valueOf(remainingSamples).multiply(weights[set]).divideAndRemainder(suffixSums[set]);
        return quotientAndRemainder[0].longValueExact() + quotientAndRemainder[1].signum();
    }
}
