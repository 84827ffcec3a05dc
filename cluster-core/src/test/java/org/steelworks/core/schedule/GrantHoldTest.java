package org.steelworks.core.schedule;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

/** The run trains on four workers, and a step takes a second there. */
class GrantHoldTest {
    private static final long FIVE_SECONDS = 5000;

    private final GrantHold hold = new GrantHold();
    private long nowMs = 1_000_000;
    private long step = 100;
    private long generation = 1;

    private void progress(int steps, int workers, long afterMs) {
        step += steps;
        nowMs += afterMs;
        hold.onProgress(step, generation, workers, nowMs);
    }

    private void train() {
        progress(0, 4, 0);
        progress(10, 4, 10_000);
    }

    private void regroup(int steps, int workers, long afterMs) {
        generation++;
        progress(steps, workers, afterMs);
    }

    /** The next report comes after three steps, which take twice as long on two workers. */
    private void shrinkToTwoAtACostOf(long costMs) {
        hold.onResized(4, 2);
        regroup(3, 2, 3 * 2000 + costMs);
    }

    private void assertDelaysAChangeBy(long delayMs) {
        hold.onWanted(true, nowMs);
        assertThat(hold.holds(nowMs + delayMs - 1))
                .as("just before the delay ends")
                .isTrue();
        assertThat(hold.holds(nowMs + delayMs)).as("after the delay").isFalse();
    }

    @Test
    void shouldNotHoldARunThatHasNeverShrunk() {
        train();
        hold.onResized(4, 4);
        hold.onResized(4, 8);
        regroup(1, 8, 60_000);

        assertThat(hold.holds(nowMs)).isFalse();
    }

    @Test
    void shouldNotCountAShrinkBeforeTheFirstStep() {
        hold.onResized(8, 4);
        train();

        assertThat(hold.holds(nowMs)).isFalse();
    }

    @Test
    void shouldWaitFiveSecondsAfterACheapChange() {
        train();
        shrinkToTwoAtACostOf(100);

        assertDelaysAChangeBy(FIVE_SECONDS);
    }

    @Test
    void shouldWaitAsLongAsTheLastChangeTook() {
        train();
        shrinkToTwoAtACostOf(20_000);

        assertDelaysAChangeBy(20_000);
    }

    @Test
    void shouldMeasureTheWaitFromWhenTheChangeWasFirstWantedWithoutABreak() {
        train();
        shrinkToTwoAtACostOf(100);
        hold.onWanted(true, nowMs);
        hold.onWanted(true, nowMs + 4000);
        assertThat(hold.holds(nowMs + FIVE_SECONDS)).isFalse();

        hold.onWanted(false, nowMs + FIVE_SECONDS);
        nowMs += 60_000;
        assertThat(hold.holds(nowMs)).isTrue();
        assertDelaysAChangeBy(FIVE_SECONDS);
    }

    @Test
    void shouldHoldAgainAfterEachChange() {
        train();
        shrinkToTwoAtACostOf(100);
        hold.onWanted(true, nowMs);

        hold.onResized(2, 3);

        assertThat(hold.holds(nowMs + 60_000)).isTrue();
    }

    @Test
    void shouldSpaceRepeatedChangesSoThatTheyCostATenthOfTheTime() {
        train();
        shrinkToTwoAtACostOf(20_000);
        long shrunkMs = nowMs;
        progress(10, 2, 10 * 2000);

        hold.onResized(2, 4);
        regroup(1, 4, 2000 + 8000);

        assertDelaysAChangeBy(shrunkMs + 10 * 8000 - nowMs);
    }

    @Test
    void shouldCountEachGenerationUntilTheRunHasItsGrant() {
        train();
        hold.onResized(4, 2);
        regroup(0, 4, 1000);
        long firstMs = nowMs;
        regroup(0, 2, 3000);

        assertDelaysAChangeBy(firstMs + 10 * 3000 - nowMs);
    }

    @Test
    void shouldNotCountAGenerationThatTheSchedulerDidNotCause() {
        train();
        shrinkToTwoAtACostOf(7000);
        regroup(1, 1, 60_000);

        assertDelaysAChangeBy(7000);
    }

    @Test
    void shouldNotCountAnOutageDuringAChange() {
        train();
        hold.onBlocked();
        shrinkToTwoAtACostOf(3_600_000);
        regroup(1, 2, 60_000);

        assertDelaysAChangeBy(FIVE_SECONDS);
    }

    @Test
    void shouldCountAChangeThatFollowsAnOutage() {
        train();
        hold.onBlocked();
        progress(1, 4, 3_600_000);
        shrinkToTwoAtACostOf(7000);

        assertDelaysAChangeBy(7000);
    }

    @Test
    void shouldNotCountAGrowthBeforeTheFirstShrink() {
        progress(0, 2, 0);
        hold.onResized(2, 4);
        regroup(0, 4, 60_000);
        train();
        shrinkToTwoAtACostOf(7000);

        assertDelaysAChangeBy(7000);
    }

    @Test
    void shouldTimeStepsOnlyWithinAGeneration() {
        train();
        regroup(1, 4, 60_000);
        progress(0, 4, 500);
        shrinkToTwoAtACostOf(7000);

        assertDelaysAChangeBy(7000);
    }

    @Test
    void shouldNotCountTheStepsBeforeTheChangeBegins() {
        train();
        hold.onResized(4, 2);
        progress(1, 4, 1000);
        regroup(3, 2, 3 * 2000 + 7000);

        assertDelaysAChangeBy(7000);
    }

    @Test
    void shouldCountNoUsefulWorkAfterARollback() {
        train();
        hold.onResized(4, 2);
        regroup(-5, 2, 7000);

        assertDelaysAChangeBy(7000);
    }

    @Test
    void shouldAllowAtOnceAChangeThatAUserAskedFor() {
        train();
        shrinkToTwoAtACostOf(20_000);

        hold.release();

        assertThat(hold.holds(nowMs)).isFalse();
    }
}
