package org.steelworks.core.aeron;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

class ProportionalIdleStrategyTest {
    private static final long MAX_SLEEP_NS = 16_000_000;

    @Test
    void sleepIsProportionalToIdleTimeAndBounded() {
        assertThat(ProportionalIdleStrategy.sleepNs(0, MAX_SLEEP_NS)).isEqualTo(1_000);
        assertThat(ProportionalIdleStrategy.sleepNs(64_000_000, MAX_SLEEP_NS)).isEqualTo(4_000_000);
        assertThat(ProportionalIdleStrategy.sleepNs(Long.MAX_VALUE, MAX_SLEEP_NS))
                .isEqualTo(MAX_SLEEP_NS);
    }

    @Test
    void shortestSleepGrowsWithMachinesBeyondTwo() {
        assertThat(ProportionalIdleStrategy.minSleepNs(0, MAX_SLEEP_NS)).isZero();
        assertThat(ProportionalIdleStrategy.minSleepNs(1, MAX_SLEEP_NS)).isZero();
        assertThat(ProportionalIdleStrategy.minSleepNs(3, MAX_SLEEP_NS)).isEqualTo(500_000);
        assertThat(ProportionalIdleStrategy.minSleepNs(127, MAX_SLEEP_NS)).isEqualTo(4_000_000);
        assertThat(ProportionalIdleStrategy.minSleepNs(127, 1_000)).isEqualTo(1_000);
    }

    @Test
    void reachesTheMaximumSleepQuickly() {
        long slept = 0;
        int sleeps = 0;
        while (ProportionalIdleStrategy.sleepNs(slept, MAX_SLEEP_NS) < MAX_SLEEP_NS) {
            slept += ProportionalIdleStrategy.sleepNs(slept, MAX_SLEEP_NS);
            sleeps++;
        }
        assertThat(sleeps).isLessThan(300);
        assertThat(slept).isLessThan(300_000_000L);
    }
}
