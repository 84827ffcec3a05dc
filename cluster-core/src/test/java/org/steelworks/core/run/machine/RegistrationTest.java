package org.steelworks.core.run.machine;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;
import org.steelworks.core.generation.Base;
import org.steelworks.core.generation.LeafEffort;
import org.steelworks.core.generation.Member;
import org.steelworks.core.generation.StopReport;
import org.steelworks.core.generation.ValidationLosses;
import org.steelworks.core.progress.Activity;
import org.steelworks.core.protocol.StepNotice;
import org.steelworks.core.reason.Reason;
import org.steelworks.core.reason.ReasonCode;
import org.steelworks.core.run.machine.CoordinatorMachine.Phase;
import org.steelworks.core.run.machine.PortCall.ExcludeFaulty;
import org.steelworks.core.run.machine.PortCall.Release;
import org.steelworks.core.run.machine.PortCall.Stop;
import org.steelworks.core.run.machine.RunNotice.Type;

/** Tests which workers a run admits, and when they become members. */
class RegistrationTest extends RecoveryFixture {
    private void refuse(Member faulty) {
        machine.takeover()
                .audits(new AuditRecord(
                        0,
                        List.of(),
                        List.of(),
                        List.of(),
                        List.of(),
                        List.of(faulty.worker().toString()),
                        null,
                        0,
                        false,
                        null));
        effects.clear();
    }

    /** Runs a second generation that consists of A, starts at step 7, and knows that a leaf takes 1 s. */
    private void trainAloneWithTimedLeaves(int maxWorkers) {
        useSettings(recipe().workers(1, maxWorkers));
        trainTo(7, A);
        send(
                A,
                new StepNotice.Computed(
                        1, 7, 1, 4 * SECOND, 0, new LeafEffort(4 * SECOND, 4, 32, 256, 32, 4), List.of()));
        nowNs = 50 * SECOND;
        interrupt();
        answerStop(holding(7, 1, 0), A);
        enterPlannedGeneration();
        effects.clear();
    }

    /** Forms a second generation, in which B and C receive the state of step 7 from A. */
    private void planTwoTransfers() {
        useSettings(recipe().workers(1, 3).replicas(3));
        trainTo(7, A);
        interrupt();
        register(B, C);
        answerStop(StopReport.empty(), B, C);
        answerStop(holding(7, 1, 0), A);
        journalPlan();
        effects.clear();
    }

    @Test
    void shouldStartOnceTheMinimumOfWorkersHasRegistered() {
        useSettings(recipe().workers(2, 3));

        register(A);
        assertThat(advanceTime(60, this::idle)).isEqualTo(60);
        register(B);

        assertThat(effects.log)
                .containsExactly(
                        event(Type.JOINED, 0, A, -1, ReasonCode.REGISTERED.of()),
                        event(Type.JOINED, 0, B, -1, ReasonCode.REGISTERED.of()),
                        new Stop(A, 0),
                        new Stop(B, 0));
    }

    @Test
    void shouldNeedAndUseNoMoreWorkersThanLeaves() {
        useSettings(recipe().workers(4).leaves(2));

        register(A, B);
        assertThat(machine.phase()).isEqualTo(Phase.STOPPING);
        startRun(A, B, C);

        assertThat(plannedMembers()).containsExactly(A, B);
    }

    @Test
    void shouldRefuseAFaultyWorkerAndStartWithoutIt() {
        useSettings(recipe().workers(3));
        refuse(C);
        Reason reason = ReasonCode.FOUND_FAULTY.of(C.worker());

        register(C);
        assertThat(effects.log).containsExactly(event(Type.FAULTY, 0, C, -1, reason), new ExcludeFaulty(C, reason));
        assertThat(machine.isRegistered(C)).isFalse();

        register(A);
        assertThat(machine.phase()).isEqualTo(Phase.WAITING);
        register(B, C);
        assertThat(effects.all(Stop.class)).containsExactly(new Stop(A, 0), new Stop(B, 0));
    }

    @Test
    void shouldWaitSilentlyIfItsOnlyWorkerIsFaulty() {
        useSettings(recipe().workers(1));
        refuse(A);

        advanceTime(1, this::idle);

        assertThat(effects.log).isEmpty();
    }

    @Test
    void shouldCountEachRegistrationAndRemovalOnce() {
        register(A, A);
        assertThat(machine.isRegistered(A)).isTrue();
        assertThat(machine.membershipChanges()).isEqualTo(1);

        machine.onExited(A, KILLED, nowNs);
        machine.onExited(A, KILLED, nowNs);
        assertThat(machine.isRegistered(A)).isFalse();
        assertThat(machine.membershipChanges()).isEqualTo(2);
    }

    @Test
    void shouldTreatARepeatedRegistrationOnlyAsASignOfLife() {
        trainTo(7, A, B);
        members.remove(B);

        for (int i = 0; i < 5; i++) {
            advanceTime(2, member -> busy(Activity.COMPUTING));
            reattach(B);
        }

        assertThat(effects.log).isEmpty();
    }

    @Test
    void shouldNotRepeatStopForARepeatedRegistration() {
        reach(Phase.STOPPING);

        register(A);

        assertThat(effects.log).isEmpty();
    }

    @Test
    void shouldReplaceTheEarlierProcessOfAWorkerThatRegistersAgain() {
        trainTo(7, A, B);
        Reason restart = ReasonCode.WORKER_RESTARTED.of();

        register(restarted(B));

        assertThat(effects.log)
                .containsExactly(
                        event(Type.LOST, 1, B, 6, restart),
                        event(Type.STOPPING, 1, 6, ReasonCode.WORKER_LOST.of(B.worker(), restart)),
                        new Stop(A, 1),
                        event(Type.JOINED, 1, restarted(B), 6, ReasonCode.REGISTERED.of()),
                        new Stop(restarted(B), 1));
        assertThat(machine.possibleHolders()).isEmpty();
    }

    @Test
    void shouldReleaseAWorkerThatRegistersAfterTheEnd() {
        reach(Phase.ENDED);

        register(C);

        assertThat(effects.log).containsExactly(new Release(C, "the run has ended"));
        assertThat(machine.isRegistered(C)).isFalse();
    }

    @Test
    void shouldLetAWorkerJoinAfterTheStepInProgress() {
        useSettings(recipe().workers(2, 3));
        trainTo(7, A, B);

        register(C);
        reportDecidedStep(7);
        assertThat(machine.phase()).isEqualTo(Phase.RUNNING);
        reportStable(7, 7);
        answerStop(holding(8, 1, 0), A, B);
        answerStop(StopReport.empty(), C);

        assertThat(causes(Type.STOPPING)).containsExactly(ReasonCode.WORKER_JOINS.of(C.worker()));
        assertThat(plannedMembers()).containsExactly(A, B, C);
    }

    @Test
    void shouldKeepTheGenerationIfTheJoinerIsLostBeforeTheStepEnds() {
        useSettings(recipe().workers(2, 3));
        trainTo(7, A, B);

        register(C);
        machine.onExited(C, KILLED, nowNs);
        reportStable(7, 7);

        assertThat(machine.phase()).isEqualTo(Phase.RUNNING);
    }

    @ParameterizedTest
    @EnumSource(names = {"FINDING_BASE", "JOURNALING", "FORMING"})
    void shouldLetAWorkerJoinThatRegisteredWhileAGenerationWasFormed(Phase phase) {
        useSettings(recipe().workers(2, 3));
        reach(phase);

        register(C);
        assertThat(machine.phase()).isEqualTo(phase);
        machine.changes().onBaseFound(Base.initial(), BASE_REASON, nowNs);
        machine.changes().onJournaled(1, nowNs);
        reportReady(A, B);

        assertThat(causes(Type.STOPPING)).containsExactly(ReasonCode.LATE_WORKER_JOINS.of());
    }

    /** The limit is the recipe's maximum, or a member limit at or below the generation's size. */
    @ParameterizedTest
    @CsvSource({"2, 9", "4, 2", "4, 1"})
    void shouldUseASpareOnlyInAnotherMembersPlaceAtTheLimit(int maxWorkers, int memberLimit) {
        useSettings(recipe().workers(2, maxWorkers));
        trainTo(7, C, D);
        machine.limitMembers(memberLimit);

        register(A, B);
        reportStable(7, 7);
        assertThat(machine.phase()).isEqualTo(Phase.RUNNING);
        machine.onExited(C, KILLED, nowNs);
        answerStop(StopReport.empty(), A, B);
        answerStop(holding(8, 1, 0), D);

        assertThat(plannedMembers()).containsExactly(A, D);
    }

    @Test
    void shouldApplyTheMemberLimitToTheFirstGeneration() {
        useSettings(recipe().workers(2, 4));
        machine.limitMembers(3);

        startRun(A, B, C, D);

        assertThat(plannedMembers()).containsExactly(A, B, C);
    }

    /** A second worker saves two of four leaves. */
    @ParameterizedTest
    @CsvSource({"1999, true", "2000, false"})
    void shouldRepeatAGenerationsFirstStepIfTheJoinerSavesMoreThanWasSpent(long spentMs, boolean repeats) {
        trainAloneWithTimedLeaves(4);
        nowNs += spentMs * MILLISECOND;

        register(B);

        assertThat(causes(Type.STOPPING))
                .isEqualTo(repeats ? List.of(ReasonCode.WORKER_JOINS.of(B.worker())) : List.of());
    }

    /** Four workers would save three leaves. */
    @ParameterizedTest
    @CsvSource({"2, RUNNING", "4, STOPPING"})
    void shouldCountOnlyTheSparesThatFitIntoTheGeneration(int maxWorkers, Phase expected) {
        trainAloneWithTimedLeaves(maxWorkers);
        nowNs += 2500 * MILLISECOND;

        register(B, C, D);

        assertThat(machine.phase()).isEqualTo(expected);
    }

    @Test
    void shouldNotRepeatALaterStepForAJoiner() {
        trainAloneWithTimedLeaves(4);
        reportStable(7, 7);

        register(B);

        assertThat(machine.phase()).isEqualTo(Phase.RUNNING);
    }

    @Test
    void shouldRebalanceOnceAllReceiversHaveTheirState() {
        planTwoTransfers();
        reportReady(A, B, C);

        send(B, new StepNotice.Settled(2));
        send(B, new StepNotice.Settled(2));
        assertThat(machine.phase()).isEqualTo(Phase.RUNNING);
        send(C, new StepNotice.Settled(2));

        assertThat(causes(Type.STOPPING)).containsExactly(ReasonCode.STATE_COPIED.of());
    }

    @Test
    void shouldNotRebalanceBeforeAllMembersAreReadyOrAfterOneHasFinished() {
        planTwoTransfers();

        send(B, new StepNotice.Settled(2));
        send(C, new StepNotice.Settled(2));
        reportReady(A, B, C);
        finish(A, null, ValidationLosses.NONE);
        send(C, new StepNotice.Settled(2));

        assertThat(machine.phase()).isEqualTo(Phase.RUNNING);
    }

    @Test
    void shouldNotLetAWorkerJoinOnceAllMembersHaveFinished() {
        useSettings(recipe().workers(2, 3));
        trainTo(99, A, B);
        send(A, new StepNotice.Stable(1, 99, steps(99, 99)));
        register(C);
        finishLastStep();

        reportDecidedStep(100);

        assertThat(machine.phase()).isEqualTo(Phase.ENDING);
    }
}
