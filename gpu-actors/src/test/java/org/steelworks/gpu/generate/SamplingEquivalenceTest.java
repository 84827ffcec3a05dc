package org.steelworks.gpu.generate;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.within;

import java.util.Arrays;
import java.util.BitSet;
import java.util.List;
import java.util.Map;
import java.util.Random;
import org.junit.jupiter.api.Test;
import org.steelworks.core.tensor.Bfloat16;

/** Tests that {@link SamplingRule} samples the same tokens as the reference {@link SortingSampler}. */
class SamplingEquivalenceTest {
    private static final double[] TEMPERATURES = {0, 1, 1, 1, 0.7, 0.05, 3, 1e-42};
    private static final int[] TOP_KS = {0, 0, 0, 1, 50, 300, 100_000};
    private static final double[] TOP_PS = {1, 1, 0.9, 0.5, 0.999, 1 - 1e-13, 1e-4, Double.MIN_VALUE};
    private static final float[] SPECIAL = {Float.NaN, Float.POSITIVE_INFINITY, Float.NEGATIVE_INFINITY, -0f, 0f};

    private static float[] logits(Random random) {
        float[] logits = new float[1 + random.nextInt(random.nextBoolean() ? 40 : 1500)];
        double stdDev = new double[] {0, 0.01, 1, 4, 30, 400}[random.nextInt(6)];
        int kind = random.nextInt(6);
        for (int i = 0; i < logits.length; i++) {
            logits[i] = (float) (random.nextGaussian() * stdDev);
            if (kind == 0) {
                logits[i] = Math.round(logits[i]);
            } else if (kind == 1 && random.nextInt(10) > 0) {
                logits[i] = Float.NEGATIVE_INFINITY;
            } else if (kind == 2 && random.nextInt(logits.length) < 2) {
                logits[i] = SPECIAL[random.nextInt(SPECIAL.length)];
            }
        }
        return logits;
    }

    private static Sampling sampling(Random random) {
        return new Sampling(
                TEMPERATURES[random.nextInt(TEMPERATURES.length)],
                TOP_KS[random.nextInt(TOP_KS.length)],
                TOP_PS[random.nextInt(TOP_PS.length)],
                random.nextBoolean() ? 1 : 1.3,
                random.nextLong(),
                random.nextInt(4) > 0 ? LogitAdjustments.NONE : new LogitAdjustments(0.4, -0.2, Map.of(0, 2.0)));
    }

    @Test
    void shouldChooseTheSameTokenAndLeaveTheLogitsUnchanged() {
        Random random = new Random(1);
        for (int i = 0; i < 12_000; i++) {
            float[] logits = logits(random);
            float[] logitsCopy = logits.clone();
            int[] context = random.ints(6, 0, logits.length).toArray();
            Sampling sampling = sampling(random);

            assertThat(SamplingRule.next(logitsCopy, context, sampling, i % 7))
                    .as("case %d, %s", i, sampling)
                    .isEqualTo(SortingSampler.next(logits, context, sampling, i % 7));
            assertThat(Arrays.equals(logitsCopy, logits)).isTrue();
        }
    }

    /** Top-p sets most of these tokens aside, by a limit that rises from block to block. */
    @Test
    void shouldChooseTheSameTokenFromALargeVocabulary() {
        Random random = new Random(4);
        for (int i = 0; i < 60; i++) {
            double deviation = 0.5 + 6 * random.nextDouble();
            float[] logits = new float[20_000];
            for (int id = 0; id < logits.length; id++) {
                // Logits in bf16 have many ties.
                logits[id] = Bfloat16.value(Bfloat16.of((float) (deviation * random.nextGaussian())));
            }
            Sampling sampling = new Sampling(0.5 + random.nextDouble(), 0, 1 - 0.5 * random.nextDouble(), 1, i);

            assertThat(SamplingRule.next(logits, new int[0], sampling, 0))
                    .as("case %d", i)
                    .isEqualTo(SortingSampler.next(logits, new int[0], sampling, 0));
        }
    }

    @Test
    void shouldChooseTheSameTokenNearCdfBoundaries() {
        Random random = new Random(2);
        for (int i = 0; i < 400; i++) {
            float[] logits = logits(random);
            Sampling sampling = new Sampling(1, 0, i % 2 == 0 ? 1 : 0.5, 1, 0);
            double[] probabilities = SortingSampler.probabilities(logits, new int[0], sampling);
            double boundary = 0;
            for (int id = random.nextInt(logits.length); id >= 0; id--) {
                boundary += probabilities[id];
            }
            for (double offset : new double[] {0, 1e-16, -1e-16, 1e-11, -1e-11, 1e-9, -1e-9, 1e-7, -1e-7}) {
                double uniform = Math.min(Math.nextDown(1.0), Math.max(0, boundary + offset));
                assertThat(SamplingRule.sampleFromLogits(logits, sampling, uniform))
                        .isEqualTo(SortingSampler.choose(probabilities, uniform));
            }
        }
    }

    @Test
    void shouldKeepFastExpWithinItsErrorBound() {
        double maxRelativeError = 0;
        for (int i = 0; i <= FastExp.MAX_DISTANCE * 1024; i++) {
            maxRelativeError = Math.max(
                    maxRelativeError, Math.abs(FastExp.expNegative(i / 1024.0) / StrictMath.exp(-i / 1024.0) - 1));
        }
        assertThat(maxRelativeError).isLessThan(FastExp.MAX_RELATIVE_ERROR);
    }

    @Test
    void shouldKeepEachFormOfTheWeightsWithinTheErrorBound() {
        Random random = new Random(5);
        for (WeightPass pass : List.of(WeightPass.SCALAR, WeightPass.CHOICE.awaitBest())) {
            for (double temperature : new double[] {1, 0.7, 3}) {
                float[] logits = new float[WeightPass.BLOCK];
                for (int i = 0; i < logits.length; i++) {
                    logits[i] = (float) (temperature * (5 - 70 * random.nextDouble()));
                }
                logits[7] = Float.NaN;
                logits[8] = Float.NEGATIVE_INFINITY;
                logits[9] = -Float.MAX_VALUE / 2;
                float[] scaled = logits.clone();
                double[] weights = new double[logits.length];

                double sum = pass.weigh(scaled, temperature, 5, 60, weights);

                for (int i = 0; i < logits.length; i++) {
                    float exact = (float) (logits[i] / temperature);
                    double weight = 5.0 - exact <= 60 ? StrictMath.exp(exact - 5.0) : 0;
                    assertThat(Float.compare(scaled[i], exact)).isZero();
                    assertThat(weights[i]).isCloseTo(weight, within(weight * FastExp.MAX_RELATIVE_ERROR));
                }
                // Only the order of the additions differs.
                assertThat(sum).isCloseTo(Arrays.stream(weights).sum(), within(1e-13 * sum));
            }
        }
    }

    @Test
    void shouldKeepTokensThatReachMinP() {
        float[] logits = new float[1000];
        logits[3] = (float) Math.log(100);
        logits[500] = (float) Math.log(21);
        logits[900] = (float) Math.log(19);
        Sampling sampling = new Sampling(1, 0, 1, 0.2, 1, 0, LogitAdjustments.NONE);

        // fp32 logits have a relative error of 6e-8
        assertThat(SamplingRule.probabilities(logits, new int[0], sampling)[3]).isCloseTo(100 / 121.0, within(1e-6));
        assertThat(SamplingRule.sampleFromLogits(logits, sampling, 0.82)).isEqualTo(3);
        assertThat(SamplingRule.sampleFromLogits(logits, sampling, 0.83)).isEqualTo(500);
        assertThat(SamplingRule.sampleFromLogits(logits, sampling, 0.999)).isEqualTo(500);
    }

    @Test
    void shouldChooseOnlyAllowedTokens() {
        Random random = new Random(3);
        for (int i = 0; i < 1000; i++) {
            float[] logits = logits(random);
            BitSet allowed = new BitSet();
            random.ints(1 + random.nextInt(5), 0, logits.length).forEach(allowed::set);

            assertThat(allowed.get(SamplingRule.next(logits, new int[0], sampling(random), 0, allowed)))
                    .isTrue();
        }
    }
}
