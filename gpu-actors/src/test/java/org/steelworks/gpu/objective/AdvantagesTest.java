package org.steelworks.gpu.objective;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

class AdvantagesTest {
    /**
     * In floating point, the mean of three rewards of 0.1 is not 0.1. Dividing that error by a tiny standard deviation
     * would give spurious advantages.
     */
    @Test
    void shouldGiveZeroAdvantagesForEqualRewards() {
        assertThat((0.1 + 0.1 + 0.1) / 3).isNotEqualTo(0.1);
        assertThat(Advantages.of(new double[] {0.1, 0.1, 0.1}, true)).containsOnly(0);
        assertThat(Advantages.of(new double[] {0.1, 0.1, 0.1}, false)).containsOnly(0);
        assertThat(Advantages.of(new double[] {0, 1}, false)).containsExactly(-0.5, 0.5);
    }
}
