package org.steelworks.core.run.machine;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.steelworks.core.generation.DataPlace;
import org.steelworks.core.generation.LeafEffort;
import org.steelworks.core.generation.StopReport;
import org.steelworks.core.leaf.LeafRange;
import org.steelworks.core.progress.Activity;
import org.steelworks.core.progress.Progress;
import org.steelworks.core.protocol.StepNotice;
import org.steelworks.core.protocol.WorkerProtocol;
import org.steelworks.core.reason.Reason;
import org.steelworks.core.reason.ReasonCode;
import org.steelworks.core.run.machine.CoordinatorMachine.Phase;
import org.steelworks.core.run.machine.PortCall.Expel;
import org.steelworks.core.run.machine.PortCall.Part;
import org.steelworks.core.run.machine.PortCall.RecordSteps;
import org.steelworks.core.run.machine.RunNotice.Type;

/** Tests how a restarted coordinator takes over from the journal. */
class CoordinatorRecoveryTest extends RecoveryFixture {
    /** A and B have decided step 7 in generation 1, and the ledger ends at step 6. */
    @BeforeEach
    void restartWhileTwoMembersTrain() {
        trainTo(7, A, B);
        nowNs = 1000 * SECOND;
        restartCoordinator(recipe().workers(2, 3), 6, 4);
    }

    @Test
    void shouldTakeOverWithoutDisturbingTheMembers() {
        assertThat(machine.generationNumber()).isEqualTo(1);
        assertThat(machine.lastAcceptedStep()).isEqualTo(6);
        assertThat(machine.lastCheckpointStep()).isEqualTo(4);

        reattach(A, B);
        advanceTime(10, member -> busy(Activity.COMPUTING));
        reportStable(7, 7);
        WorkerProtocol.Saved part = reportPart(A, 100);

        assertThat(effects.log)
                .containsExactly(
                        event(Type.JOINED, 1, A, 6, ReasonCode.REGISTERED.of()),
                        event(Type.JOINED, 1, B, 6, ReasonCode.REGISTERED.of()),
                        new RecordSteps(steps(7, 7)),
                        new Part(part, false));
    }

    @Test
    void shouldDetectASlowExchangeInTheRecoveredGeneration() {
        reattach(A, B);
        reportStable(7, 12);

        advanceTime(20, member -> Progress.NONE.plusReceived(nowNs));

        assertThat(causes(Type.STOPPING)).containsExactly(ReasonCode.STEP_LATE.of(14));
    }

    @Test
    void shouldLetAWorkerJoinOnlyAfterAStepBeyondTheLedger() {
        reattach(A, B);
        register(C);

        reportDecidedStep(6);
        assertThat(machine.phase()).isEqualTo(Phase.RUNNING);
        reportDecidedStep(7);
        assertThat(machine.phase()).isEqualTo(Phase.STOPPING);
    }

    @Test
    void shouldWaitTwoSecondsFromTheFirstRegistrationForTheOtherMembers() {
        advanceTime(60, member -> null);
        reattach(A);
        advanceTime(1, this::idle);
        register(C);

        assertThat(advanceTime(60, this::idle)).isEqualTo(1);
        assertThat(causes(Type.STOPPING)).containsExactly(ReasonCode.COORDINATOR_RESTARTED.of());
        assertThat(machine.possibleHolders()).containsExactlyInAnyOrder(A.worker(), B.worker());
    }

    @Test
    void shouldNotCountItsOwnPauseTowardsThatWait() {
        tickAfter(0);
        reattach(A);

        tickAfter(60 * SECOND);

        assertThat(advanceTime(60, this::idle)).isEqualTo(2);
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void shouldFormAGenerationAtOnceIfAMemberIsBackWithoutTheRecoveredOne(boolean newProcess) {
        reattach(A);

        machine.onRegistered(newProcess ? restarted(B) : B, newProcess ? 1 : 0, nowNs);

        assertThat(causes(Type.STOPPING)).containsExactly(ReasonCode.COORDINATOR_RESTARTED.of());
    }

    @Test
    void shouldNotTakeOverAGenerationThatHasLostAMemberSinceTheRestart() {
        reattach(A);
        machine.onExited(A, KILLED, nowNs);

        reattach(B);

        assertThat(machine.phase()).isEqualTo(Phase.WAITING);
    }

    @Test
    void shouldNotTakeOverAGenerationWhoseStateIsSuperseded() {
        machine.takeover()
                .audits(new AuditRecord(
                        0, List.of(), List.of(), List.of(), List.of(), List.of(), null, 1, false, null));

        reattach(A, B);
        answerStop(holding(7, 1, 0), A);

        assertThat(effects.all(Expel.class)).containsExactly(new Expel(A, ReasonCode.FOREIGN_STATE.of(1)));
    }

    @Test
    void shouldNeitherTakeOverNorWaitASecondTime() {
        reattach(A, B);
        machine.onMissing(A, UNREACHABLE, nowNs);
        machine.onMissing(B, UNREACHABLE, nowNs);

        reattach(A);

        assertThat(machine.phase()).isEqualTo(Phase.STOPPING);
    }

    @Test
    void shouldNotReturnToAGenerationThatItHasStopped() {
        reattach(A, B);
        interrupt();
        machine.onMissing(B, UNREACHABLE, nowNs);
        answerStop(StopReport.empty(), A);

        reattach(B);

        assertThat(machine.phase()).isEqualTo(Phase.STOPPING);
    }

    @ParameterizedTest
    @CsvSource({"1, false, false", "2, false, true", "1, true, true"})
    void shouldReplaceTheGenerationOnlyForADataChangeThatItLacks(long changeIn, boolean pending, boolean replaced) {
        machine.takeover().data(new DataPlace(5, changeIn), pending);

        reattach(A, B);

        assertThat(causes(Type.STOPPING)).isEqualTo(replaced ? List.of(ReasonCode.DATA_CHANGED.of()) : List.of());
    }

    @Test
    void shouldReplaceTheGenerationIfTheFeedMovesBeforeItsMembersAreBack() {
        machine.onFeedMoved(INTERRUPTION, nowNs);

        reattach(A, B);

        assertThat(causes(Type.STOPPING)).containsExactly(ReasonCode.FEED_MOVED.of());
    }

    @Test
    void shouldReplaceTheGenerationForAWorkerThatRegisteredBeforeItsMembers() {
        register(C);

        reattach(A, B);

        assertThat(causes(Type.STOPPING)).containsExactly(ReasonCode.LATE_WORKER_JOINS.of());
    }

    @Test
    void shouldTrainAgainIfTheRecoveredGenerationOnlySaves() {
        reattach(A, B);
        machine.departures().onSuspended(nowNs);
        answerStop(holding(7, 1, 0), A, B);
        restartCoordinator(recipe(), 6, 4);

        reattach(A, B);
        answerStop(holding(7, 2, 0), A, B);

        assertThat(causes(Type.STOPPING)).containsExactly(ReasonCode.SHUTDOWN_INTERRUPTED.of());
        assertThat(effects.journaledPlan.lastStep()).isEqualTo(100);
    }

    @ParameterizedTest
    @CsvSource({"99, true", "100, false"})
    void shouldReturnWorkToAFormerStragglerUnlessNoStepIsLeft(long step, boolean returned) {
        effects.journaledPlan = new GenerationPlanBuilder(List.of(A, B))
                .ranges(List.of(new LeafRange(0, 3), new LeafRange(3, 4)))
                .build();
        restartCoordinator(recipe().buckets(10, 10), 98, 4);
        reattach(A, B);

        send(
                A,
                new StepNotice.Computed(
                        1, step, 1, 3 * SECOND, 0, new LeafEffort(3 * SECOND, 3, 24, 192, 24, 3), List.of()));
        send(B, new StepNotice.Computed(1, step, 1, 3 * SECOND, 0, new LeafEffort(SECOND, 1, 8, 64, 8, 1), List.of()));

        assertThat(causes(Type.STOPPING)).isEqualTo(returned ? List.of(ReasonCode.WORK_RETURNED.of()) : List.of());
    }

    @Test
    void shouldHandOutTheRecordedRollbackOnce() {
        PendingRollback rollback = new PendingRollback(3, Reason.plain("a damaged shard"), List.of());

        machine.takeover().rollback(rollback);

        assertThat(machine.takeover().takeRollback()).contains(rollback);
        assertThat(machine.takeover().takeRollback()).isEmpty();
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void shouldNotTakeOverAgainFromMembersThatItHasExpelled(boolean bothReturned) {
        reattach(A);
        if (bothReturned) {
            reattach(B);
        } else {
            advanceTime(2, this::idle);
            answerStop(holding(7, 1, 0), A);
            enterPlannedGeneration();
        }
        advanceTime(60, member -> null);
        assertThat(machine.phase()).isEqualTo(Phase.WAITING);

        assertThat(advanceTime(60, member -> null)).isEqualTo(60);
    }

    @Test
    void shouldNotTakeTheBaseForANewStepIfTheLedgerEndsBeforeIt() {
        register(A, B);
        answerStop(holding(7, 1, 0), A, B);
        restartCoordinator(recipe().workers(2, 3), 6, 4);
        reattach(A, B);
        register(C);

        reportDecidedStep(7);

        assertThat(machine.phase()).isEqualTo(Phase.RUNNING);
    }

    @Test
    void shouldKeepADrainedMemberWhileAnotherHasNotReturned() {
        useSettings(recipe().workers(3).replicas(3));
        trainTo(7, A, B, C);
        restartCoordinator(recipe().workers(3).replicas(3), 6, 4);
        reattach(A, B);
        effects.clear();

        machine.departures().onLeaving(A, ReasonCode.SCALED_DOWN.of(), nowNs);

        assertThat(effects.log).isEmpty();
    }

    /** The heartbeat limit of 3.5 s grows by 1 s for each of the state's 12 GB. */
    @Test
    void shouldAllowForTheAllocationsOfAMemberThatMayBeInItsFirstStep() {
        restartCoordinator(recipe().buckets(1_000_000_000), 6, 4);
        reattach(A, B);

        assertThat(advanceTime(60, member -> member.equals(A) ? busy(Activity.COMPUTING) : null))
                .isEqualTo(15.5);
    }
}
