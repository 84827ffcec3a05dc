package org.steelworks.core.run.machine;

import static org.assertj.core.api.Assertions.assertThat;
import static org.steelworks.core.run.machine.CoordinatorFixture.decision;
import static org.steelworks.core.run.machine.CoordinatorFixture.stopReportAt;
import static org.steelworks.core.run.machine.RecoveryFixture.DISK_FULL;
import static org.steelworks.core.run.machine.RecoveryFixture.steps;

import java.util.BitSet;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.steelworks.core.generation.Decision;
import org.steelworks.core.generation.StableStep;
import org.steelworks.core.generation.StopReport;
import org.steelworks.core.reason.Reason;
import org.steelworks.core.reason.ReasonCode;
import org.steelworks.core.step.StepMachine;

class RunHistoryTest {
    /** Returns the history of a new run that has accepted the steps through {@code step}, and recorded none. */
    private static RunHistory acceptedThrough(long step) {
        RunHistory history = new RunHistory(0, 0);
        history.resumeFrom(0);
        history.accept(steps(1, step));
        return history;
    }

    /** Returns the history of a restarted coordinator. */
    private static RunHistory recovered(long lastRecordedStep) {
        RunHistory history = new RunHistory(lastRecordedStep, 0);
        history.recover();
        return history;
    }

    private static StopReport report(long decided, Decision... unrecorded) {
        return new StopReport(
                decided, decided, 1, decided, 1, new BitSet(), new BitSet(), 1, null, List.of(unrecorded));
    }

    @Test
    void shouldKnowTheLedgerButAcceptNothingBeforeTheFirstGeneration() {
        RunHistory history = new RunHistory(5, 3);

        assertThat(history.lastAcceptedStep()).isEqualTo(-1);
        assertThat(history.highestAccepted()).isEqualTo(5);
        assertThat(history.lastCheckpointStep()).isEqualTo(3);
        assertThat(history.acknowledgedStep()).isZero();
        assertThat(history.contains(5)).isTrue();
        assertThat(history.contains(6)).isFalse();
        assertThat(history.isRecorded(5)).isFalse();
        assertThat(history.isFlushedThrough(9)).isTrue();
    }

    @Test
    void shouldAcceptEachStepOnceAndLeaveNoGap() {
        RunHistory history = acceptedThrough(2);

        assertThat(history.accept(steps(4, 5))).isEmpty();
        assertThat(history.accept(steps(1, 4))).isEqualTo(steps(3, 4));
        assertThat(history.accept(steps(4, 4))).isEmpty();
        assertThat(history.lastAcceptedStep()).isEqualTo(4);
        assertThat(history.highestAccepted()).isEqualTo(4);
    }

    @Test
    void shouldCountAStepAsRecordedOnlyOnceItIsOnDisk() {
        RunHistory history = acceptedThrough(6);

        history.onRecorded(4);
        history.onRecorded(2);

        assertThat(history.contains(6)).isTrue();
        assertThat(history.isRecorded(4)).isTrue();
        assertThat(history.isRecorded(5)).isFalse();
        assertThat(history.isFlushedThrough(4)).isTrue();
        assertThat(history.isFlushedThrough(5)).isFalse();
        assertThat(history.acknowledgedStep()).isEqualTo(4);
    }

    @Test
    void shouldKeepTheNewestCheckpointWhenAnOlderOneIsPublishedLater() {
        RunHistory history = new RunHistory(0, -1);
        assertThat(history.lastCheckpointStep()).isZero();

        history.onPublished(8);
        history.onPublished(4);

        assertThat(history.lastCheckpointStep()).isEqualTo(8);
    }

    @Test
    void shouldCompareRecordedStepsOnceAfterARestart() {
        RunHistory history = recovered(5);

        assertThat(history.accept(steps(7, 7))).isEmpty();
        assertThat(history.accept(steps(2, 3))).isEqualTo(steps(2, 3));
        assertThat(history.lastAcceptedStep()).isEqualTo(5);
        assertThat(history.accept(steps(2, 6))).isEqualTo(steps(4, 6));
    }

    @Test
    void shouldAcknowledgeOnlyTheReplayedStepsAfterARollback() {
        RunHistory history = acceptedThrough(9);
        history.onRecorded(9);

        history.resumeFrom(3);

        assertThat(history.lastAcceptedStep()).isEqualTo(3);
        assertThat(history.acknowledgedStep()).isEqualTo(3);
        assertThat(history.accept(steps(3, 5))).isEqualTo(steps(4, 5));
        history.onRecorded(9);
        assertThat(history.acknowledgedStep()).isEqualTo(5);
        assertThat(history.isRecorded(6)).isFalse();
        assertThat(history.contains(9)).isTrue();
        assertThat(history.highestAccepted()).isEqualTo(9);
    }

    @Test
    void shouldNotAcknowledgeOrFlushQueuedStepsByARollback() {
        RunHistory history = acceptedThrough(9);
        history.onRecorded(5);

        history.resumeFrom(7);
        history.accept(steps(8, 8));

        assertThat(history.acknowledgedStep()).isEqualTo(5);
        history.onRecorded(8);
        assertThat(history.isFlushedThrough(9)).isFalse();
    }

    @Test
    void shouldForgetLaterStepsAndCheckpointsWhenItIsTruncated() {
        RunHistory history = acceptedThrough(9);
        history.onRecorded(9);
        history.onPublished(8);

        history.truncateAfter(4);

        assertThat(history.lastCheckpointStep()).isEqualTo(4);
        assertThat(history.lastAcceptedStep()).isEqualTo(4);
        assertThat(history.acknowledgedStep()).isEqualTo(4);
        assertThat(history.highestAccepted()).isEqualTo(9);
        assertThat(history.isRecorded(4)).isTrue();
        assertThat(history.contains(5)).isFalse();
        assertThat(history.isFlushedThrough(9)).isTrue();
        assertThat(history.accept(steps(4, 6))).isEqualTo(steps(5, 6));
        assertThat(history.isFlushedThrough(5)).isFalse();
    }

    /** A member also holds the decision after the last stable step. */
    @ParameterizedTest
    @ValueSource(ints = {0, 100})
    void shouldWaitForTheDiskOnlyWhileItFailsAndMembersCanHoldNoMoreDecisions(int recorded) {
        RunHistory history = recovered(recorded);
        long limit = recorded + StepMachine.MAX_UNRECORDED_STEPS - 1L;
        history.setWriteError(DISK_FULL);

        history.accept(steps(recorded + 1, limit - 1));
        assertThat(history.isWaitingForDisk()).isFalse();
        history.accept(steps(limit, limit));
        assertThat(history.isWaitingForDisk()).isTrue();
        history.setWriteError(Reason.NONE);
        assertThat(history.isWaitingForDisk()).isFalse();
    }

    @Test
    void shouldConfirmOnlyAStepThatItHasNotCompared() {
        RunHistory history = recovered(9);
        history.accept(steps(6, 6));

        assertThat(history.confirm(6)).isFalse();
        assertThat(history.confirm(9)).isTrue();
        assertThat(history.confirm(8)).isFalse();
        assertThat(history.confirm(9)).isFalse();
    }

    @Test
    void shouldAcceptDecisionsFromStopReportsOnlyBeforeTheBase() {
        RunHistory history = acceptedThrough(2);

        assertThat(history.accept(List.of(stopReportAt(8, 1, 4), stopReportAt(6, 1, 1)), 6))
                .isEqualTo(steps(3, 5));
        assertThat(history.lastAcceptedStep()).isEqualTo(5);
        assertThat(history.highestAccepted()).isEqualTo(5);
        assertThat(history.isFlushedThrough(5)).isFalse();
    }

    @Test
    void shouldNotAcceptTheNewestDecisionOfAMember() {
        RunHistory history = acceptedThrough(2);

        assertThat(history.accept(List.of(stopReportAt(4, 1, 1)), 9)).isEqualTo(steps(3, 3));
    }

    @Test
    void shouldAcceptTheMostCompleteCopyOfADecision() {
        Decision validated = decision(3).withValidationLoss(2.5);
        List<StopReport> reports = List.of(report(4, decision(3)), report(4, validated), report(4, decision(3)));

        assertThat(acceptedThrough(2).accept(reports, 4)).containsExactly(StableStep.unmeasured(validated));
    }

    @Test
    void shouldCompareOnlyTheLastOfTheReplayedStepsThatItMissed() {
        RunHistory history = new RunHistory(9, 0);
        history.resumeFrom(2);

        assertThat(history.accept(List.of(stopReportAt(7, 1, 3)), 7)).isEqualTo(steps(6, 6));
        assertThat(history.lastAcceptedStep()).isEqualTo(6);
        assertThat(history.accept(List.of(stopReportAt(12, 1, 9)), 12)).isEqualTo(steps(9, 11));
    }

    @Test
    void shouldNameTheStepsWhoseRecordsAreLost() {
        assertThat(acceptedThrough(4).lostRecordsReason(7)).isEqualTo(ReasonCode.RECORDS_GONE.of(5, 7));
    }
}
