package org.steelworks.ops.lab;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;
import org.steelworks.ops.platform.machine.LinkRate;

class LabTest {
    @Test
    void shouldSizeTheBurstForWholeFrames() {
        assertThat(Lab.burst(LinkRate.of("9kbit"))).isEqualTo(65_536);
        assertThat(Lab.burst(LinkRate.of("10Gbit"))).isEqualTo(12_500_000);
    }
}
