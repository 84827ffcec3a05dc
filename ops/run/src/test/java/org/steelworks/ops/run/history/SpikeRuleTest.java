package org.steelworks.ops.run.history;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.Random;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class SpikeRuleTest {

    /** A loss that falls from 10 to 3, with normal noise of 0.05. */
    private static double[] curve() {
        Random random = new Random(1);
        return IntStream.range(0, 2000)
                .mapToDouble(step -> 3 + 7 * Math.exp(-step / 40.0) + 0.05 * random.nextGaussian())
                .toArray();
    }

    @Test
    void shouldFindNoSpikesInANoisyDecreasingLoss() {
        assertThat(SpikeRule.spikes(curve(), 0.02)).isEmpty();
        assertThat(SpikeRule.spikes(new double[0], 0.02)).isEmpty();
        assertThat(SpikeRule.spikes(new double[] {2, 2, 2.001, 2}, 0.02)).isEmpty();
    }

    @Test
    void shouldReportAMultiStepSpikeOnce() {
        double[] losses = curve();
        losses[29] += 2;
        losses[499] += 3;
        losses[500] += 1.5;
        losses[999] = Double.NaN;
        losses[1999] += 1;

        assertThat(SpikeRule.spikes(losses, 0.02))
                .extracting(SpikeRule.Spike::step)
                .containsExactly(30L, 500L, 1000L, 2000L);
    }

    @Test
    void shouldFlagOnlyExtremeSampleLossesAsOutliers() {
        assertThat(SpikeRule.outlierLoss(new double[] {3.3, 3.2, 3.1, 3.0, 2.9, 2.8}))
                .isGreaterThan(3.3);
        assertThat(SpikeRule.outlierLoss(new double[] {9, 6, 3.2, 3.1, 3.0, 3.0, 2.9, 2.8}))
                .isBetween(3.2, 6.0);
        assertThat(SpikeRule.outlierLoss(new double[] {7.4, 6.9, 5.9, 5.5, 5.3, 5.2, 5.1, 4.9}))
                .isBetween(5.9, 6.9);
        assertThat(SpikeRule.outlierLoss(new double[] {Double.NaN, 3.1, 3.0}))
                .isFinite()
                .isGreaterThan(3.1);
    }
}
