package org.steelworks.core.step;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.within;

import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.steelworks.core.bucket.UpdateUnits;
import org.steelworks.core.digest.Digest128;
import org.steelworks.core.generation.Decision;
import org.steelworks.core.generation.ValidationLosses;

class OutcomeRuleTest {
    private static Decision decide(
            boolean perToken, double maxNorm, double[] losses, long[] targetCounts, double gradSquaredNorm) {
        StepSpec spec = new StepSpec(
                losses.length,
                UpdateUnits.single(1),
                perToken,
                maxNorm,
                step -> 0.5,
                10,
                step -> false,
                step -> false,
                0,
                parts -> parts[0],
                decision -> Optional.empty());
        Prepared prepared = new Prepared(
                1,
                new int[] {0},
                new double[] {gradSquaredNorm},
                new Digest128[] {new Digest128(1, 2)},
                0,
                new LeafSums(losses, targetCounts),
                new Digest128[0],
                ValidationLosses.NONE,
                null);
        return new OutcomeRule(spec).decide(1, 0, false, List.of(prepared)).decision();
    }

    @Test
    void shouldWeightLeavesEquallyWhenNormalizingByMicroBatch() {
        Decision decision = decide(false, 1, new double[] {2, 4}, new long[] {1, 9}, 16);

        assertThat(decision.loss()).isEqualTo(3);
        assertThat(decision.gradNorm()).isEqualTo(4);
        assertThat(decision.gradientScale()).isEqualTo(1 / (4 + 1e-6));
    }

    @Test
    void shouldWeightTargetsEquallyWhenNormalizingByToken() {
        // The reduced gradient is the sum over 1 + 9 target tokens, divided by 2 leaves. The per-token mean is 2/10 of
        // that.
        Decision decision = decide(true, 0.4, new double[] {2, 18}, new long[] {1, 9}, 16);

        assertThat(decision.loss()).isEqualTo(2);
        assertThat(decision.gradNorm()).isEqualTo(0.8);
        assertThat(decision.gradientScale()).isEqualTo(0.4 / (0.8 + 1e-6) * 0.2);
    }

    /** The scale is min(1, maxNorm / (norm + 1e-6)). A maximum norm of 0 disables clipping. */
    @ParameterizedTest
    @CsvSource({"0.36, 1, 1", "25, 1, 0.19999996000000799", "1, 1, 0.999999000001", "1e12, 0, 1"})
    void shouldClipByGlobalGradientNorm(double gradSquaredNorm, double maxNorm, double scale) {
        Decision decision = decide(false, maxNorm, new double[] {2}, new long[] {1}, gradSquaredNorm);

        assertThat(decision.gradNorm()).isEqualTo(Math.sqrt(gradSquaredNorm));
        assertThat(decision.gradientScale()).isCloseTo(scale, within(1e-15));
    }

    @Test
    void stepWithoutTargetTokensHasNanLossAndIsNotApplied() {
        Decision decision = decide(true, 1, new double[] {0, 0}, new long[] {0, 0}, 0);

        assertThat(decision.loss()).isNaN();
        assertThat(decision.apply()).isFalse();
    }
}
