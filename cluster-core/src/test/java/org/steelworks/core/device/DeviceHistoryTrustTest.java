package org.steelworks.core.device;

import static org.assertj.core.api.Assertions.assertThat;
import static org.steelworks.core.device.Histories.fork;
import static org.steelworks.core.device.Histories.history;
import static org.steelworks.core.device.Histories.work;

import java.util.List;
import org.junit.jupiter.api.Test;
import org.steelworks.core.device.Histories.WorkBuilder;
import org.steelworks.core.reason.Reason;
import org.steelworks.core.reason.ReasonCode;

/** The state of a step's weights. */
class DeviceHistoryTrustTest {
    private static final long NEWEST = Long.MAX_VALUE;
    private static final Trust AUDITED =
            new Trust(Trust.State.AUDITED, ReasonCode.TRUST_AUDITED.of(), 0, false, List.of());

    private static WorkBuilder ended(String worker, long from, long to) {
        return work(worker).steps(from, to).during(100, 200);
    }

    private static Trust unchecked(Reason reason) {
        return new Trust(Trust.State.UNCHECKED, reason, 0, false, List.of());
    }

    private static Trust uncheckedAfter(long step) {
        return unchecked(ReasonCode.TRUST_UNCHECKED.of(step));
    }

    @Test
    void shouldLeaveARunWithoutWorkUnchecked() {
        assertThat(DeviceHistory.EMPTY.trustAt(NEWEST))
                .isEqualTo(uncheckedAfter(0))
                .isEqualTo(Trust.UNKNOWN);
        assertThat(DeviceHistory.EMPTY.trustAt(0)).isEqualTo(uncheckedAfter(0));
    }

    @Test
    void shouldTrustOnlyTheStepsThatAuditsCover() {
        DeviceHistory history =
                history(ended("a", 1, 10).audited(), ended("b", 1, 4).audited());

        assertThat(history.trustAt(10)).isEqualTo(AUDITED);
        assertThat(history.trustAt(NEWEST)).isEqualTo(AUDITED);
        assertThat(history.trustAt(11)).isEqualTo(uncheckedAfter(10));
    }

    @Test
    void shouldLeaveEveryStepFromTheFirstUncheckedWorkUnchecked() {
        DeviceHistory history = history(ended("a", 1, 10).audited(), work("a").from(11), ended("b", 4, 6));

        assertThat(history.trustAt(3)).isEqualTo(AUDITED);
        assertThat(history.trustAt(4)).isEqualTo(uncheckedAfter(3));
        assertThat(history.trustAt(NEWEST)).isEqualTo(uncheckedAfter(3));
    }

    @Test
    void shouldIgnoreADeviceThatFinishedNoStep() {
        DeviceHistory history =
                history(ended("a", 1, 10).audited(), ended("b", 6, 5).foundBy("finder"));

        assertThat(history.trustAt(NEWEST)).isEqualTo(AUDITED);
        assertThat(history.ownDoubt()).isEmpty();
        assertThat(history.wrongWorkers()).isEmpty();
    }

    @Test
    void shouldDoubtEveryStepFromTheFirstDoubtfulWorkAndNameItsDevices() {
        DeviceHistory history = history(
                ended("a", 1, 30).audited(),
                ended("b", 8, 9).on("GPU-1").foundBy("first"),
                ended("c", 6, 6).doubtful(),
                ended("d", 12, 13).onUnknownDevice().foundBy("second"),
                ended("b", 14, 15).on("GPU-1").foundBy("first"));
        Trust doubt = new Trust(
                Trust.State.DOUBTFUL,
                ReasonCode.TRUST_DEVICE_WRONG.of(5, "b", "first"),
                5,
                false,
                List.of("GPU-1", "d"));

        assertThat(history.trustAt(5)).isEqualTo(AUDITED);
        assertThat(history.trustAt(30)).isEqualTo(doubt);
        assertThat(history.ownDoubt()).contains(doubt);
        assertThat(history.wrongWorkers()).containsExactly("b", "c", "d");
    }

    @Test
    void shouldListTheDoubtfulWorkThatHasFinishedSteps() {
        WorkBuilder training = work("a").foundBy("finder");
        WorkBuilder oneStep = ended("b", 6, 6).foundBy("finder");
        DeviceHistory history =
                history(training, oneStep, ended("c", 6, 5).recordedTo(9).foundBy("finder"), ended("d", 1, 9));

        assertThat(history.doubtfulWork()).containsExactly(training.build(), oneStep.build());
    }

    @Test
    void shouldBlameNoDeviceForADispute() {
        DeviceHistory history = history(
                ended("a", 6, 9).doubtful(),
                ended("b", 7, 9).doubtful(),
                ended("a", 12, 13).doubtful());

        assertThat(history.trustAt(NEWEST))
                .isEqualTo(
                        new Trust(Trust.State.DOUBTFUL, ReasonCode.AUDIT_DISPUTED.of("a, b", 5), 5, false, List.of()));
    }

    @Test
    void shouldPutTheDoubtAboutTheStartBeforeTheRunsOwn() {
        DeviceHistory fork = fork(
                history(ended("p", 4, 10).on("GPU-1").foundBy("finder")),
                work("a").foundBy("own"));
        Reason cause = ReasonCode.TRUST_DEVICE_WRONG.of(3, "p", "finder");
        Trust inherited = new Trust(
                Trust.State.DOUBTFUL,
                ReasonCode.TRUST_START_DOUBTFUL.of(10, "parent", cause),
                0,
                true,
                List.of("GPU-1"));

        assertThat(fork.trustAt(0)).isEqualTo(inherited);
        assertThat(fork.trustAt(NEWEST)).isEqualTo(inherited);
        assertThat(fork.wrongWorkers()).containsExactly("a");
    }

    @Test
    void shouldStayUncheckedIfTheStartIsUnlessItsOwnStepsAreDoubtful() {
        DeviceHistory fork = fork(
                history(ended("p", 1, 10)),
                ended("a", 1, 5).audited(),
                work("a").from(6).foundBy("finder"));

        assertThat(fork.trustAt(5)).isEqualTo(unchecked(ReasonCode.TRUST_START_UNCHECKED.of(10, "parent")));
        assertThat(fork.trustAt(6).isRepairable()).isTrue();
    }

    @Test
    void shouldTrustAnAuditedRunWithAnAuditedStart() {
        DeviceHistory start =
                history(ended("p", 1, 10).audited(), ended("q", 15, 10).doubtful());
        Trust trust = fork(start, ended("a", 1, 5).audited()).trustAt(5);

        assertThat(trust).isEqualTo(AUDITED);
        assertThat(trust.isRepairable()).isFalse();
    }
}
