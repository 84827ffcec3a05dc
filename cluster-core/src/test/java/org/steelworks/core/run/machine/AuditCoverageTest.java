package org.steelworks.core.run.machine;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import org.junit.jupiter.api.Test;
import org.steelworks.core.device.DeviceHistory;
import org.steelworks.core.id.WorkerId;
import org.steelworks.core.reason.Reason;
import org.steelworks.core.run.machine.AuditRecord.Span;

class AuditCoverageTest {
    private static final WorkerId A = new WorkerId("a", 0);
    private static final WorkerId B = new WorkerId("b", 0);
    private static final WorkerId C = new WorkerId("c", 0);
    private static final WorkerId D = new WorkerId("d", 0);
    private static final AuditRecord STORED = new AuditRecord(
            40,
            List.of(open(A, 41)),
            List.of(span(B, 3, 9)),
            List.of(span(C, 11, 20)),
            List.of(span(D, 21, 29)),
            List.of("d/w0"),
            new AuditRecord.Rollback(30, "a doubt"),
            6,
            true,
            DeviceHistory.EMPTY);

    private final AuditCoverage coverage = new AuditCoverage(AuditRecord.EMPTY, 0);

    private static Span span(WorkerId worker, long from, long to) {
        return new Span(worker.toString(), from, to);
    }

    private static Span open(WorkerId worker, long from) {
        return new Span(worker.toString(), from, null);
    }

    private List<Span> unchecked() {
        return coverage.toRecord().unchecked();
    }

    @Test
    void shouldRestoreEveryFieldOfAStoredRecord() {
        assertThat(new AuditCoverage(STORED, 7).toRecord()).isEqualTo(STORED);
    }

    @Test
    void shouldNotSupersedeGenerationsThatThisClusterHasYetToForm() {
        assertThat(new AuditCoverage(STORED, 2).toRecord().supersededGeneration())
                .isEqualTo(2);
    }

    @Test
    void shouldTrackTheStepsOfWorkersThatJoinAndLeave() {
        coverage.onMembers(List.of(A, B), 0);
        coverage.onMembers(List.of(A, C), 5);
        coverage.onMembers(List.of(A), 9);

        assertThat(unchecked()).containsExactly(open(A, 1), span(B, 1, 5), span(C, 6, 9));
    }

    @Test
    void shouldKeepTheFirstUncheckedStepOfAReturningWorkerUnlessItsStepsWereComputedAgain() {
        coverage.onMembers(List.of(B), 2);
        coverage.onMembers(List.of(C), 5);
        coverage.onMembers(List.of(A), 3);
        assertThat(unchecked()).containsExactly(open(A, 4), span(B, 3, 3), span(C, 6, 3));

        coverage.onMembers(List.of(A, B, C), 12);

        assertThat(unchecked()).containsExactly(open(A, 4), open(B, 3), open(C, 13));
    }

    @Test
    void shouldRememberThatTheRunHasHadThreeWorkers() {
        coverage.onMembers(List.of(A, B), 0);
        assertThat(coverage.toRecord().hadQuorum()).isFalse();

        coverage.onMembers(List.of(A, B, C), 1);
        coverage.onMembers(List.of(A), 2);

        assertThat(coverage.toRecord().hadQuorum()).isTrue();
    }

    @Test
    void shouldAttributeReturnedStateToEveryKnownWorker() {
        coverage.onMembers(List.of(A), 4);
        coverage.onMembers(List.of(A, B), 6);
        coverage.onMembers(List.of(A, D), 8);
        coverage.onMembers(List.of(A), 20);

        coverage.onStateReturned(List.of(A, C), 12);

        assertThat(unchecked()).containsExactly(open(A, 5), span(B, 5, 12), open(C, 5), span(D, 5, 20));
    }

    @Test
    void shouldAttributeReturnedStateOnlyIfItHasAnUncheckedStep() {
        coverage.onStateReturned(List.of(B), 4);
        assertThat(unchecked()).isEmpty();
        coverage.onMembers(List.of(A), 4);
        coverage.onStateReturned(List.of(B), 4);
        assertThat(unchecked()).containsExactly(open(A, 5));

        coverage.onStateReturned(List.of(B), 5);

        assertThat(unchecked()).containsExactly(open(A, 5), open(B, 5));
    }

    @Test
    void shouldVouchForTheAuditedWorkersAndRecordTheOthersAsUnverified() {
        coverage.onMembers(List.of(A, C), 0);
        coverage.onMembers(List.of(A, B), 5);

        assertThat(coverage.onClean(List.of(A, B), 10, 9)).containsExactly(span(C, 1, 5));

        assertThat(coverage.toRecord().lastCleanStep()).isEqualTo(10);
        assertThat(coverage.toRecord().unverified()).containsExactly(span(C, 1, 5));
        assertThat(unchecked()).containsExactly(open(A, 10), open(B, 10));
    }

    @Test
    void shouldRecordAnAbsentWorkerOnlyThroughTheVouchedStep() {
        coverage.onMembers(List.of(A, C), 0);

        assertThat(coverage.onClean(List.of(A, B), 10, 9)).containsExactly(span(C, 1, 9));
    }

    @Test
    void shouldRecordNoUnverifiedStepsIfOneWorkerComputedAll() {
        coverage.onMembers(List.of(A, B), 0);
        coverage.onMembers(List.of(A), 0);

        assertThat(coverage.closeUnchecked(9)).isEmpty();
        assertThat(coverage.toRecord()).isEqualTo(AuditRecord.EMPTY);
    }

    @Test
    void shouldRecordTheStepsOfTwoWorkersThatWereNeverAudited() {
        coverage.onMembers(List.of(A), 0);
        coverage.onMembers(List.of(B), 4);

        assertThat(coverage.closeUnchecked(9)).containsExactly(span(A, 1, 4), span(B, 5, 9));
        assertThat(coverage.toRecord().unverified()).containsExactly(span(A, 1, 4), span(B, 5, 9));
        assertThat(unchecked()).isEmpty();
    }

    @Test
    void shouldRecordALoneSurvivorsStepsAsUnverifiedAfterACleanAudit() {
        coverage.onClean(List.of(A, B), 8, 8);
        coverage.onMembers(List.of(A), 8);

        assertThat(coverage.closeUnchecked(9)).containsExactly(span(A, 9, 9));
    }

    @Test
    void shouldRecordALoneSurvivorsStepsAsUnverifiedAfterARollbackToTheStart() {
        coverage.onMembers(List.of(A, B, C), 0);
        coverage.onChapter(0, 1);
        coverage.onMembers(List.of(A), 0);

        assertThat(coverage.closeUnchecked(3)).containsExactly(span(A, 1, 3));
    }

    @Test
    void shouldKeepTheNewestThousandSupersededAndUnverifiedEntries() {
        for (long step = 1; step <= 1001; step++) {
            coverage.supersede("d/w0", step - 1, step);
            coverage.onMembers(List.of(C), step - 1);
            coverage.onClean(List.of(), step, step);
        }

        assertThat(coverage.toRecord().superseded())
                .hasSize(1000)
                .startsWith(span(D, 2, 2))
                .endsWith(span(D, 1001, 1001));
        assertThat(coverage.toRecord().unverified())
                .hasSize(1000)
                .startsWith(span(C, 2, 2))
                .endsWith(span(C, 1001, 1001));
    }

    @Test
    void shouldDisputeAWorkersStepsSinceItsLastCleanAudit() {
        coverage.onClean(List.of(A), 8, 8);
        coverage.onMembers(List.of(A, B), 11);

        List.of(A, B, C).forEach(worker -> coverage.dispute(worker, 16));

        assertThat(coverage.toRecord().disputed()).containsExactly(span(A, 9, 16), span(B, 12, 16), span(C, 16, 16));
    }

    @Test
    void shouldNotLetALaterCleanAuditVouchForDisputedSteps() {
        coverage.onClean(List.of(A, B), 8, 8);
        coverage.dispute(A, 16);
        coverage.onClean(List.of(A, B), 24, 24);

        assertThat(coverage.lastGoodStep(A, 32)).isEqualTo(8);
        assertThat(coverage.lastGoodStep(B, 32)).isEqualTo(24);
        coverage.dispute(A, 32);
        assertThat(coverage.toRecord().disputed()).containsExactly(span(A, 9, 32));
    }

    @Test
    void shouldSettleTheDisputesThatABlamedWorkerExplains() {
        coverage.onClean(List.of(A, B, C), 8, 8);
        coverage.dispute(A, 16);
        coverage.dispute(B, 16);

        coverage.blame(B, 8, 15);

        assertThat(coverage.toRecord().disputed()).isEmpty();
        assertThat(coverage.toRecord().superseded()).containsExactly(span(B, 9, 15));
        assertThat(coverage.toRecord().faulty()).containsExactly("b/w0");
    }

    @Test
    void shouldKeepADisputeThatEndedBeforeTheBlamedWorkersFirstStep() {
        coverage.onMembers(List.of(A), 0);
        coverage.dispute(A, 8);
        coverage.onMembers(List.of(A, B), 8);

        coverage.blame(B, 8, 15);

        assertThat(coverage.toRecord().disputed()).containsExactly(span(A, 1, 8));
    }

    @Test
    void shouldKeepDisputesThatACleanAuditSeparatesFromTheFault() {
        coverage.onMembers(List.of(A, D), 0);
        coverage.dispute(A, 8);
        coverage.dispute(D, 8);
        coverage.onClean(List.of(A, B, C), 16, 16);

        coverage.blame(B, 4, 23);

        assertThat(coverage.toRecord().disputed()).containsExactly(span(A, 1, 8), span(D, 1, 8));
    }

    @Test
    void shouldSupersedeNothingIfTheWorkerFinishedNoStep() {
        coverage.blame(B, 8, 8);

        assertThat(coverage.toRecord().superseded()).isEmpty();
    }

    @Test
    void shouldRefuseAWorkerUntilItIsAdmitted() {
        coverage.refuse(A);
        coverage.refuse(B);
        coverage.admit(A);

        assertThat(coverage.isFaulty(A)).isFalse();
        assertThat(coverage.isFaulty(B)).isTrue();
    }

    @Test
    void shouldForgetOnlyTheStepsAfterANewChaptersStart() {
        List<Span> superseded = List.of(span(D, 21, 29));
        AuditCoverage before = new AuditCoverage(
                new AuditRecord(
                        5,
                        List.of(open(A, 6), open(B, 11)),
                        List.of(span(B, 1, 2), span(C, 3, 15), span(D, 11, 12)),
                        List.of(span(A, 10, 16), span(B, 11, 16)),
                        superseded,
                        List.of("d/w0"),
                        null,
                        1,
                        true,
                        null),
                3);
        before.beginRollback(new PendingRollback(12, Reason.plain("a doubt"), List.of()));
        assertThat(before.toRecord().rollback()).isEqualTo(new AuditRecord.Rollback(12, "a doubt"));

        before.onChapter(10, 4);

        assertThat(before.toRecord())
                .isEqualTo(new AuditRecord(
                        5,
                        List.of(span(A, 6, 10)),
                        List.of(span(B, 1, 2), span(C, 3, 10)),
                        List.of(span(A, 10, 16)),
                        superseded,
                        List.of("d/w0"),
                        null,
                        4,
                        true,
                        DeviceHistory.EMPTY));
    }
}
