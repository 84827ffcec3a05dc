package org.steelworks.gpu.generate;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.within;

import java.util.Arrays;
import java.util.BitSet;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.steelworks.core.tensor.Bfloat16;

/** Tests that {@link SamplingRule} samples the same tokens as the reference {@link SortingSampler}. */
class SamplingEquivalenceTest {
    private static final double[] TEMPERATURES = {0, 1, 1, 1, 0.7, 0.05, 3, 1e-42};
    private static final int[] TOP_KS = {0, 0, 0, 0, 0, 0, 1, 2, 50, 128, 129, 300, 600, 100_000};
    private static final double[] MIN_PS = {0, 0, 0, 1e-30, 0.001, 0.05, 0.3, 0.9, 1};
    private static final double[] REPETITION_PENALTIES = {1, 1, 1.3, 0.6};
    private static final double[] PENALTIES = {0, 0, 0.4, -0.2, 2};

    /** On both sides of the limit of exact arithmetic, and of one, two and three blocks of weights. */
    private static final int[] VOCABULARIES = {127, 128, 129, 255, 256, 257, 512, 513, 768, 769};

    private static final double[] TOP_PS = {1, 1, 0.9, 0.5, 0.999, 1 - 1e-13, 1e-4, Double.MIN_VALUE};
    private static final float[] SPECIAL = {Float.NaN, Float.POSITIVE_INFINITY, Float.NEGATIVE_INFINITY, -0f, 0f};

    private static float[] logits(Random random) {
        int vocabSize = random.nextInt(4) == 0
                ? VOCABULARIES[random.nextInt(VOCABULARIES.length)]
                : 1 + random.nextInt(random.nextInt(3) == 0 ? 40 : 1500);
        float[] logits = new float[vocabSize];
        double stdDev = new double[] {0, 0.01, 1, 1, 2, 4, 30, 400}[random.nextInt(8)];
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

    private static double any(Random random, double[] values) {
        return values[random.nextInt(values.length)];
    }

    /** Half of the tokens are among the four most likely ones, so that they repeat and their penalties matter. */
    private static int[] context(Random random, float[] logits) {
        int[] likely = TopLogProbs.of(logits, 0, 4).ids();
        return IntStream.range(0, 12)
                .map(i -> random.nextBoolean() ? likely[random.nextInt(likely.length)] : random.nextInt(logits.length))
                .toArray();
    }

    /** Draws each option independently. A bias applies to tokens of the context, and to others. */
    private static Sampling sampling(Random random, int[] context, int vocabSize) {
        Map<Integer, Double> bias = new HashMap<>();
        for (int i = random.nextInt(6) - 2; i > 0; i--) {
            bias.put(i % 2 == 0 ? random.nextInt(vocabSize) : context[i], 3 * random.nextGaussian());
        }
        return new Sampling(
                any(random, TEMPERATURES),
                random.nextInt(20) == 0 ? vocabSize - random.nextInt(2) : TOP_KS[random.nextInt(TOP_KS.length)],
                any(random, TOP_PS),
                any(random, MIN_PS),
                any(random, REPETITION_PENALTIES),
                random.nextLong(),
                new LogitAdjustments(any(random, PENALTIES), any(random, PENALTIES), bias));
    }

    @Test
    void shouldChooseTheSameTokenAndLeaveTheLogitsUnchanged() {
        Random random = new Random(1);
        for (int i = 0; i < 16_000; i++) {
            float[] logits = logits(random);
            float[] logitsCopy = logits.clone();
            int[] context = context(random, logits);
            Sampling sampling = sampling(random, context, logits.length);
            int generated = random.nextInt(context.length + 1);

            assertThat(SamplingRule.next(logitsCopy, context, sampling, generated))
                    .as("case %d, %s", i, sampling)
                    .isEqualTo(SortingSampler.next(logits, context, sampling, generated));
            assertThat(Arrays.equals(logitsCopy, logits)).isTrue();
        }
    }

    @Test
    void shouldChooseTheSameTokenAmongAllowedOnes() {
        Random random = new Random(6);
        for (int i = 0; i < 4000; i++) {
            float[] logits = new float[1 + random.nextInt(900)];
            BitSet allowed = new BitSet();
            allowed.set(random.nextInt(logits.length));
            double share = random.nextDouble();
            for (int id = 0; id < logits.length; id++) {
                logits[id] = (float) (2 * random.nextGaussian());
                allowed.set(id, allowed.get(id) || random.nextDouble() < share);
            }
            int[] context = context(random, logits);
            Sampling sampling = sampling(random, context, logits.length);
            int token = SamplingRule.next(logits, context, sampling, i % 13, allowed);
            int expected = SortingSampler.next(logits, context, sampling, i % 13, allowed::get);
            if (!allowed.get(expected)) {
                // The smallest temperature makes the logits infinite, which leaves no probabilities.
                Sampling greedy = new Sampling(0, 0, 1, sampling.repetitionPenalty(), 0, sampling.adjustments());
                expected = SortingSampler.next(logits, context, greedy, i % 13, allowed::get);
            }

            assertThat(token).as("case %d, %s", i, sampling).isEqualTo(expected);
        }
    }

    @Test
    void shouldKeepEveryOptionWithAnotherSeed() {
        LogitAdjustments adjustments = new LogitAdjustments(0.4, 0.2, Map.of(1, 2.0));

        assertThat(new Sampling(0.7, 50, 0.9, 0.05, 1.3, 1, adjustments).withSeed(2))
                .isEqualTo(new Sampling(0.7, 50, 0.9, 0.05, 1.3, 2, adjustments));
    }

    /** Top-p sets most of these tokens aside, by a limit that rises from block to block. */
    @Test
    void shouldChooseTheSameTokenFromALargeVocabulary() {
        Random random = new Random(4);
        for (int i = 0; i < 90; i++) {
            double deviation = 0.5 + 6 * random.nextDouble();
            float[] logits = new float[20_000];
            for (int id = 0; id < logits.length; id++) {
                // Logits in bf16 have many ties.
                logits[id] = Bfloat16.value(Bfloat16.of((float) (deviation * random.nextGaussian())));
            }
            int[] context = context(random, logits);
            Sampling drawn = sampling(random, context, logits.length);
            Sampling sampling = new Sampling(
                    0.5 + random.nextDouble(),
                    i % 3 == 0 ? 5000 : 0,
                    1 - 0.5 * random.nextDouble(),
                    drawn.minP(),
                    drawn.repetitionPenalty(),
                    i,
                    drawn.adjustments());

            assertThat(SamplingRule.next(logits, context, sampling, 6))
                    .as("case %d, %s", i, sampling)
                    .isEqualTo(SortingSampler.next(logits, context, sampling, 6));
        }
    }

    @Test
    void shouldChooseTheSameTokenNearCdfBoundaries() {
        Random random = new Random(2);
        for (int i = 0; i < 800; i++) {
            float[] logits = logits(random);
            Sampling sampling = new Sampling(
                    i % 5 == 0 ? 0.7 : 1,
                    i % 3 == 0 ? 300 : 0,
                    i % 2 == 0 ? 1 : 0.5,
                    any(random, MIN_PS),
                    1,
                    0,
                    LogitAdjustments.NONE);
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

            int[] context = context(random, logits);
            Sampling sampling = sampling(random, context, logits.length);

            assertThat(allowed.get(SamplingRule.next(logits, context, sampling, 0, allowed)))
                    .isTrue();
        }
    }
}
