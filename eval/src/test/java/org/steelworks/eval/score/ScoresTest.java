package org.steelworks.eval.score;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.within;

import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class ScoresTest {
    /** The tolerance for a few fp64 operations. */
    private static final double TOLERANCE = 1e-12;

    @Test
    void shouldChooseTheMostLikelyAndTheFirstOnATie() {
        assertThat(best(0, 1, 3, 2, 9)).isEqualTo(2);
        assertThat(best(5, 7, 7, 1)).isEqualTo(1);
        assertThat(best(-1, -1, -1, -1)).isZero();
    }

    private static int best(float... logits) {
        return Likelihood.best(IntStream.range(0, 4)
                .mapToObj(letter -> Likelihood.EMPTY.append(logits, letter))
                .toList());
    }

    @Test
    void shouldNormalizeOverTheWholeVocabulary() {
        float ln2 = (float) Math.log(2);
        float[] logits = {0, ln2, 0, 0, 0, 0, ln2};

        // The softmax denominator is 5 * e^0 + 2 * e^ln2 = 9.
        Likelihood oneToken = Likelihood.EMPTY.append(logits, 1);
        assertThat(Math.exp(oneToken.logProb())).isCloseTo(2.0 / 9, within(1e-7));
        assertThat(oneToken.greedy()).isTrue();
        Likelihood twoTokens = oneToken.append(logits, 0);
        assertThat(Math.exp(twoTokens.logProb())).isCloseTo(2.0 / 81, within(1e-7));
        assertThat(twoTokens.greedy()).isFalse();
    }

    @Test
    void hugeLogitsDoNotOverflow() {
        assertThat(Likelihood.EMPTY.append(new float[] {3e38f, -3e38f, 0, 0}, 0).logProb())
                .isZero();
    }

    @Test
    void shouldComputeMeanAndStandardError() {
        // Python gives statistics.mean = 0.6 and stdev / sqrt(n) = 0.5477225575051662 / sqrt(5).
        SampleMean mean = SampleMean.of(List.of(1.0, 0.0, 0.0, 1.0, 1.0));
        assertThat(mean.count()).isEqualTo(5);
        assertThat(mean.mean()).isCloseTo(0.6, within(TOLERANCE));
        assertThat(mean.standardError()).isCloseTo(0.24494897427831783, within(TOLERANCE));
    }

    @Test
    void shouldReturnNaNForTooFewSamples() {
        assertThat(SampleMean.of(List.of(1.0)).standardError()).isNaN();
        assertThat(SampleMean.of(List.of()).mean()).isNaN();
    }
}
