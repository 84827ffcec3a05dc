package org.steelworks.core.run.machine;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.steelworks.core.generation.Base;
import org.steelworks.core.generation.StopReport;
import org.steelworks.core.reason.Reason;
import org.steelworks.core.reason.ReasonCode;
import org.steelworks.core.run.machine.CoordinatorMachine.Phase;
import org.steelworks.core.run.machine.PortCall.Ended;
import org.steelworks.core.run.machine.PortCall.Failed;
import org.steelworks.core.run.machine.PortCall.Release;
import org.steelworks.core.run.machine.RunNotice.Type;

/** Tests how a run waits for unreachable workers that may hold unsaved steps. */
class MissingStateTest extends RecoveryFixture {
    private static final Reason WAIT_FOR_B = ReasonCode.AWAITS_HOLDERS.of(120, B.worker(), 6);

    /** A holds bucket 0 of step 7, and B holds bucket 1. */
    @BeforeEach
    void trainWithOneCopyOfEachBucket() {
        useSettings(recipe().buckets(10, 10).replicas(1));
        trainTo(7, A, B);
    }

    private void awaitB() {
        machine.onMissing(B, UNREACHABLE, nowNs);
        members.remove(B);
        effects.clear();
        answerStop(holding(7, 1, 0), A);
    }

    @Test
    void shouldSayWhichWorkerItWaitsFor() {
        assertThat(machine.possibleHolders()).isEmpty();
        assertThat(machine.blockedReason()).isEqualTo(Reason.NONE);

        awaitB();

        assertThat(effects.log).containsExactly(event(Type.WAITING, 1, 6, WAIT_FOR_B));
        assertThat(machine.phase()).isEqualTo(Phase.WAITING);
        assertThat(machine.blockedReason()).isEqualTo(WAIT_FOR_B);
        assertThat(machine.possibleHolders()).containsExactlyInAnyOrder(A.worker(), B.worker());
        assertThat(machine.isLookingForState()).isTrue();
    }

    @Test
    void shouldReportAFullDiskBeforeTheWait() {
        awaitB();

        machine.onStorageBlocked(DISK_FULL);

        assertThat(machine.blockedReason()).isEqualTo(DISK_FULL);
    }

    @Test
    void shouldLookAgainWhenOneOfSeveralMissingWorkersReturns() {
        register(C);
        machine.onMissing(C, UNREACHABLE, nowNs);
        awaitB();
        assertThat(machine.blockedReason()).isEqualTo(ReasonCode.AWAITS_HOLDERS.of(120, "b/w0, c/w0", 6));
        assertThat(machine.possibleHolders()).contains(C.worker());

        register(D);
        assertThat(machine.phase()).isEqualTo(Phase.WAITING);
        reattach(B);
        answerStop(StopReport.empty(), D);
        answerStop(holding(7, 1, 0), A);
        answerStop(holding(7, 1, 1), B);

        assertThat(effects.journaledPlan.base()).isEqualTo(new Base(7, 7, Base.Source.MEMBERS, ""));
    }

    @ParameterizedTest
    @ValueSource(strings = {"exited", "taken", "saved"})
    void shouldStopWaitingOnceTheWorkerCannotHaveUnsavedSteps(String cause) {
        awaitB();

        switch (cause) {
            case "exited" -> machine.onExited(B, KILLED, nowNs);
            case "taken" -> machine.onTaken(B.worker());
            default -> machine.onPublished(6, nowNs);
        }
        assertThat(machine.possibleHolders()).isEmpty();
        assertThat(machine.isLookingForState()).isFalse();
        tickAfter(0);
        answerStop(holding(7, 1, 0), A);

        assertThat(machine.phase()).isEqualTo(Phase.FINDING_BASE);
    }

    @Test
    void shouldStopWaitingForAWorkerThatReturnsButIsRefused() {
        awaitB();
        machine.takeover()
                .audits(new AuditRecord(
                        0, List.of(), List.of(), List.of(), List.of(), List.of("b/w0"), null, 0, false, null));

        reattach(B);

        assertThat(machine.isRegistered(B)).isFalse();
        assertThat(machine.possibleHolders()).isEmpty();
    }

    @Test
    void shouldCountTheWaitOnlyWhileAnotherWorkerCouldContinue() {
        awaitB();
        assertThat(advanceTime(100, this::idle)).isEqualTo(100);
        machine.onExited(A, KILLED, nowNs);
        assertThat(advanceTime(600, this::idle)).isEqualTo(600);

        register(C);

        assertThat(advanceTime(600, this::idle)).isEqualTo(20);
    }

    @Test
    void shouldNotCountTheTimeBeforeTheOthersHaveStopped() {
        machine.onMissing(B, UNREACHABLE, nowNs);
        advanceTime(3, this::idle);

        answerStop(holding(7, 1, 0), A);

        assertThat(advanceTime(600, this::idle)).isEqualTo(120);
    }

    @Test
    void shouldNotWaitIfTheOthersHaveEveryRecordedStep() {
        machine.onMissing(B, UNREACHABLE, nowNs);
        assertThat(machine.isLookingForState()).isTrue();
        assertThat(machine.blockedReason()).isEqualTo(Reason.NONE);

        answerStop(holding(6, 1, 0, 1), A);

        assertThat(machine.phase()).isEqualTo(Phase.JOURNALING);
        assertThat(machine.isLookingForState()).isFalse();
    }

    @Test
    void shouldNotWaitIfACheckpointHasEveryRecordedStep() {
        machine.onPublished(6, nowNs);

        awaitB();

        assertThat(machine.phase()).isEqualTo(Phase.FINDING_BASE);
    }

    @Test
    void shouldEndAtTheCheckpointInsteadOfWaitingWhenItIsStopped() {
        machine.onPublished(4, nowNs);
        machine.departures().onStopped(ReasonCode.STOP_REQUESTED.of(), nowNs);

        awaitB();

        assertThat(effects.log).endsWith(new Ended(4, false));
    }

    @Test
    void shouldNotWaitWhenItFailsEvenIfADrainWasRequestedBefore() {
        machine.departures().onLeaving(A, ReasonCode.SCALED_DOWN.of(), nowNs);
        machine.departures().onFailure(DISK_FULL, nowNs);

        awaitB();

        assertThat(effects.log).endsWith(new Failed(DISK_FULL));
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void shouldPostponeAPauseOrADrainUntilTheStateIsBack(boolean pause) {
        Runnable request = pause
                ? () -> machine.departures().onPauseRequested(nowNs)
                : () -> machine.departures().onLeaving(A, ReasonCode.SCALED_DOWN.of(), nowNs);
        request.run();
        awaitB();

        request.run();
        assertThat(effects.log).containsExactly(event(Type.WAITING, 1, 6, WAIT_FOR_B));

        reattach(B);
        answerStop(holding(7, 1, 0), A);
        answerStop(holding(7, 1, 1), B);
        assertThat(effects.journaledPlan.lastStep())
                .as("the request must be repeated")
                .isEqualTo(100);
    }

    @Test
    void shouldPostponeAPauseIfAllWorkersAreMissing() {
        machine.departures().onPauseRequested(nowNs);

        machine.onMissing(A, UNREACHABLE, nowNs);
        machine.onMissing(B, UNREACHABLE, nowNs);
        assertThat(machine.phase()).isEqualTo(Phase.WAITING);
        reattach(A, B);
        answerStop(holding(7, 1, 0, 1), A, B);

        assertThat(effects.journaledPlan.lastStep()).isEqualTo(100);
    }

    @Test
    void shouldPauseAtTheCheckpointIfAllWorkersHaveExited() {
        machine.onPublished(4, nowNs);
        machine.departures().onPauseRequested(nowNs);

        machine.onExited(A, KILLED, nowNs);
        machine.onExited(B, KILLED, nowNs);

        assertThat(effects.log).endsWith(event(Type.ENDED, 1, 4, ReasonCode.PAUSED.of()), new Ended(4, false));
    }

    @Test
    void shouldReleaseASpareButNoMemberWhileStateIsMissing() {
        register(C);
        machine.onMissing(B, UNREACHABLE, nowNs);
        effects.clear();

        machine.departures().onLeaving(A, ReasonCode.SCALED_DOWN.of(), nowNs);
        machine.departures().onLeaving(C, KILLED, nowNs);
        reattach(B);
        answerStop(holding(7, 1, 0, 1), A, B);

        assertThat(effects.all(Release.class)).containsExactly(new Release(C, "killed"));
        assertThat(effects.journaledPlan.lastStep()).isEqualTo(100);
    }

    @Test
    void shouldKeepTheLastMemberAfterARestartUntilItHasReportedItsState() {
        restartCoordinator(recipe().buckets(10, 10).replicas(1), 6, 4);
        machine.onTaken(B.worker());
        assertThat(machine.possibleHolders()).contains(A.worker());
        reattach(A);

        machine.departures().onLeaving(A, ReasonCode.SCALED_DOWN.of(), nowNs);

        assertThat(effects.all(Release.class)).isEmpty();
        assertThat(machine.possibleHolders()).contains(A.worker());
        tickAfter(2 * SECOND);
        assertThat(machine.phase()).isEqualTo(Phase.STOPPING);
        assertThat(machine.isLookingForState()).isFalse();
    }

    @Test
    void shouldNotLookForStateAfterARestartIfEveryMemberServesAnotherRun() {
        restartCoordinator(recipe().buckets(10, 10).replicas(1), 6, 4);

        machine.onTaken(A.worker());
        machine.onTaken(B.worker());
        register(C);

        assertThat(machine.isLookingForState()).isFalse();
    }

    @Test
    void shouldNotCarryAFinishedWaitOverToTheNextLoss() {
        awaitB();
        machine.onTaken(B.worker());
        tickAfter(0);

        machine.onMissing(A, UNREACHABLE, nowNs);
        register(C);

        assertThat(machine.phase())
                .as("the new worker is asked for its state first")
                .isEqualTo(Phase.STOPPING);
    }
}
