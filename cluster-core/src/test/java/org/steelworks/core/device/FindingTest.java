package org.steelworks.core.device;

import static org.assertj.core.api.Assertions.assertThat;
import static org.steelworks.core.device.Histories.WRONG;
import static org.steelworks.core.device.Histories.finding;
import static org.steelworks.core.device.Histories.history;
import static org.steelworks.core.device.Histories.work;

import java.util.List;
import org.junit.jupiter.api.Test;
import org.steelworks.core.device.Histories.WorkBuilder;

/** Which work a finding casts doubt on. */
class FindingTest {
    private static boolean doubts(Finding finding, WorkBuilder work) {
        return history(work).withFindings(List.of(finding)).ownDoubt().isPresent();
    }

    @Test
    void shouldDoubtWorkThatBeganBeforeTheLastCleanAuditAndEndedAfterIt() {
        Finding cleanAt200 = finding("a", "a", 200, 0);

        assertThat(doubts(cleanAt200, work("a").steps(1, 5).during(100, 300))).isTrue();
        assertThat(doubts(cleanAt200, work("a").steps(1, 5).during(100, 200))).isTrue();
        assertThat(doubts(cleanAt200, work("a").since(100))).isTrue();
    }

    @Test
    void shouldSpareWorkThatEndedBeforeTheLastCleanAudit() {
        assertThat(doubts(finding("a", "a", 200, 0), work("a").steps(1, 5).during(100, 199)))
                .isFalse();
    }

    @Test
    void shouldDoubtOnlyWorkThatBeganBeforeTheReadmission() {
        Finding liftedAt2000 = finding("a", "a", 0, 2000);

        assertThat(doubts(liftedAt2000, work("a").since(1999))).isTrue();
        assertThat(doubts(liftedAt2000, work("a").steps(1, 5).during(1999, 3000)))
                .isTrue();
        assertThat(doubts(liftedAt2000, work("a").since(2000))).isFalse();
    }

    @Test
    void shouldDoubtWorkThatBeganAfterAnOpenFinding() {
        assertThat(doubts(finding("a", "a", 0, 0), work("a").since(5000))).isTrue();
    }

    @Test
    void shouldFollowACardToAnotherWorker() {
        assertThat(doubts(finding("GPU-1", "a", 0, 0), work("b").on("GPU-1"))).isTrue();
    }

    @Test
    void shouldSpareAnotherDeviceOfTheSameWorker() {
        assertThat(doubts(finding("GPU-1", "a", 0, 0), work("a").on("GPU-2"))).isFalse();
        assertThat(doubts(finding("GPU-1", "a", 0, 0), work("a"))).isFalse();
        assertThat(doubts(finding("a", "a", 0, 0), work("a").on("GPU-1"))).isFalse();
    }

    @Test
    void shouldLetTheWorkerStandForAnUnknownDevice() {
        Finding finding = finding("GPU-1", "a", 0, 0);

        assertThat(doubts(finding, work("a").onUnknownDevice())).isTrue();
        assertThat(doubts(finding, work("b").onUnknownDevice())).isFalse();
        assertThat(doubts(finding, work("").steps(1, 5).undated())).isFalse();
    }

    @Test
    void shouldDoubtUndatedWorkOnlyIfTheDeviceNeverPassedAnAudit() {
        WorkBuilder undated = work("a").from(3).undated();

        assertThat(doubts(finding("a", "a", 0, 0), undated)).isTrue();
        assertThat(doubts(finding("a", "a", 0, 1), undated)).isTrue();
        assertThat(doubts(finding("a", "a", 1, 0), undated)).isFalse();
    }

    @Test
    void shouldDoubtNothingWithoutProof() {
        assertThat(doubts(new Finding("a", "a", "finder", WRONG, false, 1000, 0, 0), work("a")))
                .isFalse();
    }
}
