package org.steelworks.core.run.machine;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.steelworks.core.generation.Base;
import org.steelworks.core.generation.LeafEffort;
import org.steelworks.core.generation.Member;
import org.steelworks.core.generation.StopReport;
import org.steelworks.core.protocol.StepNotice;
import org.steelworks.core.reason.Reason;
import org.steelworks.core.reason.ReasonCode;
import org.steelworks.core.run.machine.CoordinatorMachine.Phase;
import org.steelworks.core.run.machine.PortCall.Ended;
import org.steelworks.core.run.machine.PortCall.Release;
import org.steelworks.core.run.machine.PortCall.Stop;
import org.steelworks.core.run.machine.RunNotice.Type;

/** Tests when a worker that is drained or surplus may leave. */
class DrainTest extends RecoveryFixture {
    private static final Reason DRAINED = ReasonCode.EXCLUDED_ON_REQUEST.of();
    private static final Reason SURPLUS = ReasonCode.SCALED_DOWN.of();

    private void drain(Member member, Reason reason) {
        machine.departures().onLeaving(member, reason, nowNs);
    }

    private void trainWithOneCopyOfEachBucket() {
        useSettings(recipe().buckets(10, 10).replicas(1));
        trainTo(7, A, B);
    }

    private void planSave() {
        answerStop(holding(7, 1, 0), A);
        answerStop(holding(7, 1, 1), B);
    }

    /** Runs generation 2, in which B receives the state of step 7 from A. */
    private void startTransferToB() {
        useSettings(recipe().workers(1, 2));
        trainTo(7, A);
        interrupt();
        register(B);
        answerStop(StopReport.empty(), B);
        answerStop(holding(7, 1, 0), A);
        journalPlan();
        effects.clear();
    }

    @Test
    void shouldReleaseAMemberAtOnceIfOthersHoldItsBuckets() {
        trainTo(7, A, B);

        drain(A, DRAINED);

        assertThat(effects.log)
                .containsExactly(
                        new Release(A, DRAINED.english()),
                        event(Type.LOST, 1, A, 6, DRAINED),
                        event(Type.STOPPING, 1, 6, ReasonCode.WORKER_LOST.of(A.worker(), DRAINED)),
                        new Stop(B, 1));
    }

    @Test
    void shouldReleaseASpareWithoutDisturbingTheGeneration() {
        useSettings(recipe().workers(1));
        trainTo(7, A);
        register(C);
        effects.clear();

        drain(C, SURPLUS);
        drain(C, SURPLUS);

        assertThat(effects.log).containsExactly(new Release(C, SURPLUS.english()), event(Type.LOST, 1, C, 6, SURPLUS));
    }

    @ParameterizedTest
    @EnumSource(names = {"WAITING", "STOPPING", "FINDING_BASE", "JOURNALING"})
    void shouldReleaseAWorkerAtOnceBeforeTheFirstGeneration(Phase phase) {
        reach(phase);

        drain(A, DRAINED);

        assertThat(effects.log).startsWith(new Release(A, DRAINED.english()));
        assertThat(machine.isRegistered(A)).isFalse();
    }

    @Test
    void shouldReleaseTheLastMemberAtOnceIfTheRunReturnsToACheckpoint() {
        trainWithOneCopyOfEachBucket();
        machine.onExited(B, KILLED, nowNs);
        answerStop(holding(7, 1, 0), A);

        drain(A, DRAINED);

        assertThat(effects.all(Release.class)).containsExactly(new Release(A, DRAINED.english()));
        assertThat(machine.phase()).isEqualTo(Phase.WAITING);
    }

    @Test
    void shouldReleaseAMemberAtOnceIfAnotherHoldsItsBucketsAlthoughAThirdIsMissing() {
        useSettings(recipe().workers(3).replicas(3));
        trainTo(7, A, B, C);
        machine.onMissing(C, UNREACHABLE, nowNs);

        drain(A, DRAINED);

        assertThat(effects.all(Release.class)).containsExactly(new Release(A, DRAINED.english()));
    }

    @Test
    void shouldNotReleaseAWorkerAgainAfterTheEnd() {
        reach(Phase.ENDED);

        drain(A, DRAINED);

        assertThat(effects.log).isEmpty();
    }

    @Test
    void shouldSaveBeforeTheOnlyHolderOfABucketLeavesAndThenTrainWithTheOthers() {
        trainWithOneCopyOfEachBucket();

        drain(B, DRAINED);
        assertThat(effects.log)
                .containsExactly(
                        event(Type.STOPPING, 1, 6, ReasonCode.DRAIN_SAVE.of()), new Stop(A, 1), new Stop(B, 1));
        planSave();
        enterPlannedGeneration();
        finishLastStep();
        drain(B, DRAINED);
        machine.onRecorded(7, nowNs);
        assertThat(effects.all(Release.class)).isEmpty();
        effects.clear();
        machine.onPublished(7, nowNs);

        assertThat(effects.log)
                .containsExactly(
                        event(Type.CHECKPOINT, 2, 7, ReasonCode.CHECKPOINT_PUBLISHED.of()),
                        event(Type.LOST, 2, B, 7, DRAINED),
                        new Release(B, DRAINED.english()),
                        event(Type.STOPPING, 2, 7, ReasonCode.TRAINING_RESUMES.of(7)),
                        new Stop(A, 2));
        answerStop(holding(7, 2, 0), A);
        findBase(Base.checkpoint(7, 7, "step-7"));
        assertThat(effects.journaledPlan.lastStep()).isEqualTo(100);
    }

    @Test
    void shouldNotReleaseADrainedWorkerThatHasExitedMeanwhile() {
        trainWithOneCopyOfEachBucket();
        drain(B, DRAINED);

        machine.onExited(B, KILLED, nowNs);
        answerStop(holding(7, 1, 0), A);

        assertThat(effects.all(Release.class)).isEmpty();
        assertThat(causes(Type.STOPPING)).endsWith(ReasonCode.TRAINING_RESUMES.of(0));
    }

    @Test
    void shouldForgetADrainOnceItsWorkerHasLeft() {
        trainWithOneCopyOfEachBucket();
        machine.onPublished(7, nowNs);
        drain(B, DRAINED);
        planSave();
        register(B);
        answerStop(StopReport.empty(), A, B);
        findBase(Base.checkpoint(7, 7, "step-7"));
        enterPlannedGeneration();
        effects.clear();

        drain(A, SURPLUS);
        machine.departures().onShrinkCancelled(nowNs);
        answerStop(holding(7, 2, 0, 1), A, B);

        assertThat(effects.all(Release.class)).isEmpty();
        assertThat(effects.journaledPlan.lastStep()).isEqualTo(100);
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void shouldCountAReceiverAsAHolderOnlyOnceItHasItsState(boolean received) {
        startTransferToB();
        if (received) {
            send(B, new StepNotice.Settled(2));
        }

        drain(A, DRAINED);

        assertThat(machine.isRegistered(A)).isEqualTo(!received);
    }

    @Test
    void shouldCountAFormerReceiverAsAHolderInTheNextGeneration() {
        startTransferToB();
        interrupt();
        answerStop(holding(7, 2, 0), A, B);
        enterPlannedGeneration();

        drain(A, DRAINED);

        assertThat(machine.isRegistered(A)).isFalse();
    }

    @Test
    void shouldTrustOnlyThePrimaryOfAMovingBucketAfterARestart() {
        startTransferToB();
        // With one replica, the plan's second holder is a transfer's target.
        restartCoordinator(recipe().replicas(1), 6, 0);
        reattach(A, B);

        drain(A, DRAINED);

        assertThat(causes(Type.STOPPING)).containsExactly(ReasonCode.DRAIN_SAVE.of());
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void shouldSaveBeforeAMemberOfAPlanThatIsBeingJournalledLeaves(boolean joiner) {
        useSettings(recipe().workers(2, 3));
        trainTo(7, A, B);
        interrupt();
        register(C);
        answerStop(holding(7, 1, 0), A, B, C);

        drain(joiner ? C : A, DRAINED);

        assertThat(effects.all(Release.class)).isEmpty();
        assertThat(causes(Type.STOPPING)).endsWith(ReasonCode.DRAIN_SAVE.of());
    }

    @Test
    void shouldKeepADrainedWorkerUntilAStoppedRunHasSaved() {
        trainTo(7, A, B);
        machine.departures().onStopped(ReasonCode.STOP_REQUESTED.of(), nowNs);
        effects.clear();

        drain(B, DRAINED);

        assertThat(effects.log).isEmpty();
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void shouldTrainOnWithASurplusWorkerWhenTheShrinkIsCancelled(boolean saveIsPlanned) {
        trainWithOneCopyOfEachBucket();
        drain(B, SURPLUS);
        if (saveIsPlanned) {
            planSave();
        }
        effects.clear();

        machine.departures().onShrinkCancelled(nowNs);
        planSave();

        assertThat(causes(Type.STOPPING))
                .isEqualTo(saveIsPlanned ? List.of(ReasonCode.TRAINING_RESUMES.of(6)) : List.of());
        assertThat(plannedMembers()).containsExactly(A, B);
        assertThat(effects.journaledPlan.lastStep()).isEqualTo(100);
    }

    @Test
    void shouldStillReleaseADrainedWorkerWhenTheShrinkIsCancelled() {
        trainWithOneCopyOfEachBucket();
        drain(A, DRAINED);
        drain(B, SURPLUS);

        machine.departures().onShrinkCancelled(nowNs);
        planSave();
        enterPlannedGeneration();
        finishLastStep();
        store(7);

        assertThat(effects.all(Release.class)).containsExactly(new Release(A, DRAINED.english()));
    }

    @Test
    void shouldStillStopWhenTheShrinkIsCancelled() {
        trainWithOneCopyOfEachBucket();
        drain(B, SURPLUS);
        machine.departures().onStopped(ReasonCode.STOP_REQUESTED.of(), nowNs);

        machine.departures().onShrinkCancelled(nowNs);
        planSave();

        assertThat(effects.journaledPlan.lastStep()).isEqualTo(7);
    }

    @Test
    void shouldCompleteARunWhoseLastStepIsSavedForADrain() {
        useSettings(recipe().workers(1));
        trainTo(100, A);
        finishLastStep();

        drain(A, DRAINED);
        store(100);

        assertThat(effects.log).endsWith(new Release(A, ReasonCode.COMPLETED.english()), new Ended(100, true));
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void shouldAuditAMemberBeforeItLeavesUnlessTheShrinkIsCancelled(boolean cancelled) {
        useSettings(recipe().audits(new AuditSettings(50, true, true)));
        trainTo(7, A, B, C);

        drain(B, SURPLUS);
        drain(C, SURPLUS);
        if (cancelled) {
            machine.departures().onShrinkCancelled(nowNs);
        }
        tickAfter(0);

        assertThat(effects.all(Release.class)).containsExactly(new Release(C, SURPLUS.english()));
        assertThat(causes(Type.STOPPING)).isEqualTo(cancelled ? List.of() : List.of(ReasonCode.AUDIT_DUE.of()));
    }

    @Test
    void shouldReleaseAJoinerAtOnceIfItsPlanWasAbandoned() {
        useSettings(recipe().workers(2, 3));
        trainTo(7, A, B);
        interrupt();
        register(C);
        answerStop(StopReport.empty(), C);
        answerStop(holding(7, 1, 0), A, B);
        machine.onExited(B, KILLED, nowNs);

        drain(C, DRAINED);

        assertThat(effects.all(Release.class)).containsExactly(new Release(C, DRAINED.english()));
    }

    @Test
    void shouldReleaseAStragglerAndMeasureTheNextGenerationAfresh() {
        trainTo(2, A, B);

        for (int step = 4; step < 100 && machine.phase() == Phase.RUNNING; step += 4) {
            for (Member member : members) {
                long busyNs = (member.equals(B) ? 80 : 8) * SECOND;
                send(
                        member,
                        new StepNotice.Computed(
                                1, step, 4, 80 * SECOND, 0, new LeafEffort(busyNs, 8, 64, 512, 64, 8), List.of()));
            }
        }

        assertThat(effects.all(Release.class)).containsExactly(new Release(B, ReasonCode.STRAGGLER_REMOVED.english()));
        assertThat(machine.balance().times()).hasSize(2);
        answerStop(holding(2, 1, 0), A);
        journalPlan();
        assertThat(machine.balance().times()).isEmpty();
    }
}
