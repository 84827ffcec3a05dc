package org.steelworks.ops.run.plan;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.within;

import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class NetworkShareRuleTest {
    /** A batch of 64 has two rounds of 32 samples. Each takes 2 s, and the update takes 1 s. */
    @ParameterizedTest
    @CsvSource({
        "3.1, 448, 14, 32.1",
        "0.5, 64, 2, 5.5",
        "0.25, 32, 1, 3.25",
        "0, 32, 1, 3",
        "1000000.1, 144000000, 4500000, 10000001.1"
    })
    void shouldNameTheSmallestBatchWithATenthForTheNetwork(double network, long batch, long accumulate, double step) {
        NetworkShareRule.Batch advice = NetworkShareRule.advise(64, 2, 5, 4, network);

        assertThat(advice.globalBatch()).isEqualTo(batch);
        assertThat(advice.accumulate()).isEqualTo(accumulate);
        // The tolerances allow for the rounding of doubles.
        assertThat(advice.stepSeconds()).isCloseTo(step, within(1e-6));
        assertThat(advice.shareNow()).isCloseTo(network / (5 + network), within(1e-9));
    }
}
