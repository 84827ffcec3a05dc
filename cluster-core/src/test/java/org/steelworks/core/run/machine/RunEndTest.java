package org.steelworks.core.run.machine;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.steelworks.core.generation.AuditPlan;
import org.steelworks.core.generation.AuditResult;
import org.steelworks.core.generation.Base;
import org.steelworks.core.generation.ValidationLosses;
import org.steelworks.core.progress.Activity;
import org.steelworks.core.progress.Progress;
import org.steelworks.core.protocol.StepNotice;
import org.steelworks.core.reason.Reason;
import org.steelworks.core.reason.ReasonCode;
import org.steelworks.core.run.machine.CoordinatorMachine.Phase;
import org.steelworks.core.run.machine.PortCall.Ended;
import org.steelworks.core.run.machine.PortCall.Failed;
import org.steelworks.core.run.machine.PortCall.Release;
import org.steelworks.core.run.machine.RunNotice.Type;

/** Tests how a run completes, stops, pauses and fails. */
class RunEndTest extends RecoveryFixture {
    private static final Reason FAILURE = Reason.plain("no samples");

    /** Runs the generation that only saves step 7, until its members have finished. */
    private void runSave() {
        answerStop(holding(7, machine.generationNumber(), 0), A, B);
        enterPlannedGeneration();
        finishLastStep();
        machine.onRecorded(7, nowNs);
    }

    private void request(ReasonCode end) {
        switch (end) {
            case STOP_REQUESTED -> machine.departures().onStopped(ReasonCode.STOP_REQUESTED.of(), nowNs);
            case SUSPENDED -> machine.departures().onSuspended(nowNs);
            default -> machine.departures().onPauseRequested(nowNs);
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"finish record publish", "finish publish record", "record publish finish"})
    void shouldCompleteOnceTheLastStepIsFinishedRecordedAndSaved(String order) {
        trainTo(100, A, B, C);
        reportStable(100, 100);

        for (String input : order.split(" ", -1)) {
            assertThat(machine.phase()).isNotEqualTo(Phase.ENDED);
            switch (input) {
                case "finish" -> finishLastStep();
                case "record" -> machine.onRecorded(100, nowNs);
                default -> machine.onPublished(100, nowNs);
            }
        }

        Reason completed = ReasonCode.COMPLETED.of();
        assertThat(effects.log)
                .endsWith(
                        event(Type.ENDED, 1, 100, completed),
                        new Release(A, completed.english()),
                        new Release(B, completed.english()),
                        new Release(C, completed.english()),
                        new Ended(100, true));
    }

    @Test
    void shouldCompleteIfTheMembersFinishBeforeTheLastOneIsReady() {
        machine = new CoordinatorMachine(recipe().build(), effects, 100, 100);
        reach(Phase.FINDING_BASE);
        findBase(Base.checkpoint(100, 97, "step-100"));
        journalPlan();

        finishLastStep(null, ValidationLosses.NONE);
        assertThat(machine.phase()).isEqualTo(Phase.FORMING);
        reportReady(A, B);

        Reason skipped = ReasonCode.NON_FINITE_COUNT.of(3, 100);
        assertThat(effects.log).endsWith(new Ended(100, true));
        assertThat(machine.departures().caveat()).isEqualTo(skipped);
        assertThat(causes(Type.ENDED)).containsExactly(ReasonCode.COMPLETED.of().withDetail(skipped));
    }

    @Test
    void shouldReportUnauditedStepsWhenItCompletes() {
        useSettings(recipe().audits(new AuditSettings(500, true, true)));
        trainTo(100, A, B);

        finishLastStep();
        store(100);

        assertThat(causes(Type.UNVERIFIED))
                .containsExactly(
                        ReasonCode.AUDIT_MISSED.of(1, 100, A.worker()), ReasonCode.AUDIT_MISSED.of(1, 100, B.worker()));
    }

    @Test
    void shouldNotCountAReportOfTheLastStepFromAnEarlierGeneration() {
        trainTo(100, A, B, C);
        finish(A, null, ValidationLosses.NONE);
        interrupt();
        answerStop(holding(100, 1, 0), A, B, C);
        enterPlannedGeneration();

        finish(B, steps(100, 100).get(0), ValidationLosses.NONE);

        assertThat(machine.phase()).isEqualTo(Phase.RUNNING);
    }

    @Test
    void shouldRetryTheLastCheckpointInANewGenerationAfterItsBackoff() {
        reach(Phase.ENDING);

        machine.saves().onFailed(100, DISK_FULL, nowNs);

        assertThat(machine.blockedReason()).isEqualTo(ReasonCode.LAST_SAVE_FAILED.of(100, DISK_FULL));
        assertThat(advanceTime(60, this::idle)).isEqualTo(2);
        assertThat(causes(Type.STOPPING)).containsExactly(ReasonCode.SAVE_RETRIED.of());
    }

    @Test
    void shouldNotRetryAnOlderCheckpointOnceTheLastOneIsPublished() {
        reach(Phase.ENDING);
        machine.onPublished(100, nowNs);

        machine.saves().onFailed(90, DISK_FULL, nowNs);

        assertThat(advanceTime(60, this::idle)).isEqualTo(60);
    }

    @ParameterizedTest
    @CsvSource({"true, ENDING", "false, WAITING"})
    void shouldNeedItsWorkersUntilStorageHasAllPartsOfTheLastCheckpoint(boolean hasParts, Phase expected) {
        reach(Phase.ENDING);
        if (hasParts) {
            reportPart(A, 100);
        }

        advanceTime(60, member -> null);

        assertThat(machine.phase()).isEqualTo(expected);
    }

    @Test
    void shouldNeedItsWorkersWhileAnEarlierCheckpointIsPublished() {
        trainTo(7, A, B);
        reportPart(A, 5);

        advanceTime(60, member -> null);

        assertThat(machine.phase()).isEqualTo(Phase.WAITING);
    }

    @ParameterizedTest
    @EnumSource(names = {"STOP_REQUESTED", "SUSPENDED", "PAUSED"})
    void shouldSaveTheLastDecidedStepAndEndWithTheRequestsReason(ReasonCode end) {
        trainTo(7, A, B);

        request(end);
        request(end);
        assertThat(causes(Type.STOPPING)).containsExactly(end.of());
        runSave();
        assertThat(machine.phase()).isEqualTo(Phase.ENDING);
        machine.onPublished(7, nowNs);

        assertThat(effects.log)
                .endsWith(
                        event(Type.ENDED, 2, 7, end.of()),
                        new Release(A, end.english()),
                        new Release(B, end.english()),
                        new Ended(7, false));
    }

    @ParameterizedTest
    @CsvSource({
        "WAITING, ENDED",
        "STOPPING, STOPPING",
        "FINDING_BASE, ENDED",
        "JOURNALING, STOPPING",
        "FORMING, STOPPING",
        "RUNNING, STOPPING",
        "ENDING, ENDING"
    })
    void shouldStopTheMembersOnlyIfTheyMayHaveUnsavedState(Phase phase, Phase expected) {
        reach(phase);

        machine.departures().onStopped(ReasonCode.STOP_REQUESTED.of(), nowNs);

        assertThat(machine.phase()).isEqualTo(expected);
        assertThat(effects.log.isEmpty()).isEqualTo(phase == expected);
    }

    @ParameterizedTest
    @CsvSource({"7, ENDED", "6, JOURNALING"})
    void shouldSaveOnlyAStepAfterTheNewestCheckpoint(long checkpoint, Phase expected) {
        trainTo(7, A, B);
        machine.onPublished(checkpoint, nowNs);

        machine.departures().onStopped(ReasonCode.STOP_REQUESTED.of(), nowNs);
        answerStop(holding(7, 1, 0), A, B);

        assertThat(machine.phase()).isEqualTo(expected);
    }

    @Test
    void shouldEndAtTheCheckpointIfAllWorkersAreMissingDuringAStop() {
        trainTo(7, A, B);
        machine.onPublished(4, nowNs);
        machine.departures().onStopped(ReasonCode.STOP_REQUESTED.of(), nowNs);

        members.forEach(member -> machine.onMissing(member, UNREACHABLE, nowNs));

        assertThat(effects.log).endsWith(new Ended(4, false));
    }

    @Test
    void shouldNotLetASpareOrNewDataInterruptTheFinalSave() {
        useSettings(recipe().workers(2, 3));
        trainTo(7, A, B);
        machine.departures().onStopped(ReasonCode.STOP_REQUESTED.of(), nowNs);
        answerStop(holding(7, 1, 0), A, B);

        register(C);
        machine.onDataChanged(nowNs);
        enterPlannedGeneration();

        assertThat(machine.phase()).isEqualTo(Phase.RUNNING);
    }

    @Test
    void shouldDoNothingAfterTheEnd() {
        trainTo(7, A, B);
        machine.departures().onPauseRequested(nowNs);
        runSave();
        machine.onPublished(7, nowNs);
        effects.clear();

        machine.onStorageBlocked(DISK_FULL);
        tickAfter(0);
        machine.departures().onStopped(ReasonCode.STOP_REQUESTED.of(), nowNs);
        machine.departures().onFailure(FAILURE, nowNs);
        tickAfter(100 * SECOND);

        assertThat(effects.log).isEmpty();
    }

    @Test
    void shouldNotReplaceAStopWithAPause() {
        trainTo(7, A, B);
        machine.departures().onStopped(ReasonCode.STOP_REQUESTED.of(), nowNs);

        machine.departures().onPauseRequested(nowNs);
        machine.onStorageBlocked(DISK_FULL);
        tickAfter(0);
        runSave();
        machine.onPublished(7, nowNs);

        assertThat(causes(Type.ENDED)).containsExactly(ReasonCode.STOP_REQUESTED.of());
    }

    @Test
    void shouldPauseOnlyWhileTheLedgerCanBeWritten() {
        trainTo(7, A, B);

        machine.onStorageBlocked(DISK_FULL);
        machine.departures().onPauseRequested(nowNs);
        assertThat(effects.log).isEmpty();

        machine.onStorageBlocked(Reason.NONE);
        machine.departures().onPauseRequested(nowNs);
        tickAfter(0);
        answerStop(holding(7, 1, 0), A, B);
        assertThat(effects.journaledPlan.lastStep()).isEqualTo(7);
    }

    @Test
    void shouldAuditTheMembersBeforeAPause() {
        useSettings(recipe().audits(new AuditSettings(50, true, true)));
        trainTo(7, A, B);

        machine.departures().onPauseRequested(nowNs);
        tickAfter(0);
        answerStop(holding(7, 1, 0), A, B);
        enterPlannedGeneration();
        assertThat(machine.plan().audit().mode()).isEqualTo(AuditPlan.Mode.CHECK);
        send(A, new StepNotice.Audited(2, 8, new AuditResult(List.of(), List.of(), 0, List.of()), 50));
        runSave();
        machine.onPublished(7, nowNs);

        assertThat(causes(Type.ENDED)).containsExactly(ReasonCode.PAUSED.of());
    }

    @Test
    void shouldReportOnlyTheSavesThatFailAfterAStopRequest() {
        trainTo(7, A, B);
        machine.saves().onFailed(5, DISK_FULL, nowNs);
        assertThat(machine.blockedReason()).isEqualTo(ReasonCode.SAVE_FAILED.of(5, DISK_FULL));

        machine.departures().onSuspended(nowNs);
        assertThat(machine.blockedReason()).isEqualTo(Reason.NONE);

        runSave();
        machine.saves().onFailed(7, DISK_FULL, nowNs);
        machine.departures().onStopped(ReasonCode.STOP_REQUESTED.of(), nowNs);
        assertThat(machine.blockedReason()).isEqualTo(ReasonCode.LAST_SAVE_FAILED.of(7, DISK_FULL));
    }

    @Test
    void shouldSaveAndThenFailWithTheFirstError() {
        trainTo(7, A, B);

        send(B, new StepNotice.Failed(1, "no samples"));
        machine.departures().onFailure(DISK_FULL, nowNs);
        machine.departures().onStopped(ReasonCode.STOP_REQUESTED.of(), nowNs);
        runSave();
        machine.onPublished(7, nowNs);
        tickAfter(100 * SECOND);

        assertThat(causes(Type.STOPPING)).containsExactly(ReasonCode.RUN_FAILS.of(FAILURE));
        assertThat(effects.log)
                .endsWith(
                        event(Type.FAILED, 2, 7, FAILURE),
                        new Release(A, "no samples"),
                        new Release(B, "no samples"),
                        new Failed(FAILURE));
    }

    @Test
    void shouldCompleteDespiteAnErrorAfterTheLastStep() {
        reach(Phase.ENDING);

        machine.departures().onFailure(FAILURE, nowNs);
        store(100);

        assertThat(effects.log).endsWith(new Ended(100, true));
    }

    @ParameterizedTest
    @ValueSource(strings = {"idle", "saving", "publishing"})
    void shouldGiveUpTheFinalSaveAfter80SecondsWithoutWork(String work) {
        trainTo(7, A, B);
        nowNs = 1000 * SECOND;
        machine.departures().onFailure(FAILURE, nowNs);
        runSave();
        if (work.equals("saving")) {
            assertThat(advanceTime(200, member -> member.equals(A) ? busy(Activity.SAVING) : idle(member)))
                    .isEqualTo(200);
        } else if (work.equals("publishing")) {
            reportPart(A, 7);
            assertThat(advanceTime(200, this::idle)).isEqualTo(200);
            machine.saves().onStored(7, nowNs);
        }
        members.forEach(member -> send(member, new StepNotice.Heartbeat(2, Progress.NONE, -1, List.of())));

        assertThat(advanceTime(200, this::idle)).isEqualTo(80);
        assertThat(effects.log).endsWith(new Failed(FAILURE));
    }

    @Test
    void shouldGiveUpTheFinalSaveAtItsThirdFailure() {
        trainTo(7, A, B);
        machine.saves().onFailed(5, DISK_FULL, nowNs);
        machine.departures().onFailure(FAILURE, nowNs);

        for (int attempt = 1; attempt <= 3; attempt++) {
            runSave();
            machine.saves().onFailed(7, DISK_FULL, nowNs);
            advanceTime(60, this::idle);
        }

        assertThat(effects.log).endsWith(new Failed(FAILURE.and(ReasonCode.LAST_SAVE_FAILED.of(7, DISK_FULL))));
    }
}
