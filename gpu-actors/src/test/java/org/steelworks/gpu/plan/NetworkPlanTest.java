package org.steelworks.gpu.plan;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.within;

import org.junit.jupiter.api.Test;

class NetworkPlanTest {
    private static final TrafficPlan ONE_GB_TRAFFIC = new TrafficPlan(500_000_000, 500_000_000, 2_000_000_000);

    @Test
    void theSlowerOfLinkAndDataPlaneBoundsATransfer() {
        assertThat(new NetworkPlan(1e8, 2e-9, 1).seconds(ONE_GB_TRAFFIC)).isCloseTo(10 * 1514 / 1448.0, within(1e-9));
        assertThat(new NetworkPlan(5e10, 2e-9, 4).seconds(ONE_GB_TRAFFIC)).isCloseTo(0.5, within(1e-9));
    }

    @Test
    void aTransferOverlapsWithTheBackwardPassOnlyIfACoreIsFree() {
        NetworkPlan network = new NetworkPlan(5e10, 2e-9, 1);

        // A 2 s transfer uses 5 s of CPU time per step.
        assertThat(network.addedSeconds(ONE_GB_TRAFFIC, 3, 2, 1, 2)).isCloseTo(1.5, within(1e-9));
        assertThat(network.addedSeconds(ONE_GB_TRAFFIC, 3, 2, 1, 1)).isCloseTo(5, within(1e-9));
        assertThat(network.addedSeconds(ONE_GB_TRAFFIC, 3, 2, 1, 0.5)).isCloseTo(10, within(1e-9));
    }
}
