package org.steelworks.core.run.machine;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.BitSet;
import java.util.List;
import java.util.function.Function;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.MethodSource;
import org.steelworks.core.digest.Digest128;
import org.steelworks.core.generation.AuditResult;
import org.steelworks.core.generation.Base;
import org.steelworks.core.generation.Decision;
import org.steelworks.core.generation.GenerationPlan;
import org.steelworks.core.generation.Member;
import org.steelworks.core.generation.StopReport;
import org.steelworks.core.progress.Activity;
import org.steelworks.core.progress.Progress;
import org.steelworks.core.protocol.StepNotice;
import org.steelworks.core.reason.Reason;
import org.steelworks.core.reason.ReasonCode;
import org.steelworks.core.run.machine.CoordinatorMachine.Phase;
import org.steelworks.core.run.machine.PortCall.Acknowledge;
import org.steelworks.core.run.machine.PortCall.Expel;
import org.steelworks.core.run.machine.PortCall.ExpelIfSilent;
import org.steelworks.core.run.machine.PortCall.SendPlan;
import org.steelworks.core.run.machine.PortCall.Stop;
import org.steelworks.core.run.machine.RunNotice.Type;
import org.steelworks.core.step.StepMachine;

/** Tests the messages with which a coordinator stops one generation and forms the next. */
class GenerationChangeTest extends RecoveryFixture {
    /** Notices of generation 1 that have an effect while that generation runs. */
    static Stream<StepNotice> noticesOfTheFirstGeneration() {
        return Stream.of(
                new StepNotice.Ready(1),
                new StepNotice.Stable(1, 8, steps(7, 7)),
                new StepNotice.Overdue(1, 8, List.of(1)),
                new StepNotice.Settled(1),
                new StepNotice.Failed(1, "no samples"),
                new StepNotice.Differs(1, 7, 0, 1),
                new StepNotice.NonFinite(1, 8, new Digest128(1, 1), "loss", List.of(0)));
    }

    @ParameterizedTest
    @MethodSource("noticesOfTheFirstGeneration")
    void shouldDropTheNoticeOfAnOlderGeneration(StepNotice notice) {
        trainTo(7, A, B);
        interrupt();
        answerStop(holding(7, 1, 0), A, B);
        enterPlannedGeneration();
        effects.clear();

        send(A, notice);

        assertThat(effects.log).isEmpty();
        assertThat(machine.phase()).isEqualTo(Phase.RUNNING);
    }

    @ParameterizedTest
    @MethodSource("noticesOfTheFirstGeneration")
    void shouldDropTheNoticeOfASpareOrOfAStoppedGeneration(StepNotice notice) {
        trainTo(7, A, B, C);

        send(C, notice);
        assertThat(effects.log).isEmpty();

        interrupt();
        effects.clear();
        // RollbackVerdictsTest covers a member's late report of differing replicas.
        send(notice instanceof StepNotice.Differs ? C : A, notice);
        assertThat(effects.log).isEmpty();
    }

    @Test
    void shouldRepeatStopEvery200MsUntilItIsAnswered() {
        trainTo(7, A, B);
        tickAfter(SECOND);
        interrupt();
        answerStop(holding(7, 1, 0), A);
        effects.clear();

        for (int round = 0; round < 2; round++) {
            tickAfter(200 * MILLISECOND - 1);
            assertThat(effects.log).isEmpty();
            tickAfter(1);
            assertThat(effects.log).containsExactly(new Stop(B, 1));
            effects.clear();
        }
    }

    @Test
    void shouldIgnoreAStopReportThatAnswersNoOpenRequest() {
        trainTo(7, A, B);
        machine.changes().onStopReport(B, 1, holding(7, 1, 0), nowNs);
        assertThat(effects.log).isEmpty();
        interrupt();
        answerStop(holding(7, 1, 0), A);
        effects.clear();

        machine.changes().onStopReport(B, 0, holding(7, 1, 0), nowNs);
        machine.changes().onStopReport(B, 2, holding(7, 1, 0), nowNs);
        answerStop(holding(7, 1, 0), C);

        assertThat(effects.log).isEmpty();
    }

    @Test
    void shouldExpelAWorkerThatDoesNotAnswerWithinTheHeartbeatLimit() {
        trainTo(7, A, B);
        tickAfter(100 * SECOND);
        interrupt();
        answerStop(holding(7, 1, 0), A);

        advanceTime(3.5, this::idle);
        tickAfter(119);
        assertThat(machine.phase()).isEqualTo(Phase.STOPPING);
        // The limit grows by 1 ns for each of the state's 120 bytes.
        tickAfter(1);

        assertThat(effects.all(ExpelIfSilent.class))
                .containsExactly(new ExpelIfSilent(B, ReasonCode.NO_STOP_ANSWER.of(3500)));
        assertThat(machine.phase()).isEqualTo(Phase.JOURNALING);
        assertThat(plannedMembers()).containsExactly(A);
    }

    @Test
    void shouldGiveASilentWorkerOneSecondToAnswer() {
        trainTo(7, A, B);
        members.remove(B);
        advanceTime(3, member -> busy(Activity.COMPUTING));
        interrupt();
        answerStop(holding(7, 1, 0), A);

        assertThat(advanceTime(60, this::idle)).isEqualTo(1);
        assertThat(effects.all(ExpelIfSilent.class))
                .containsExactly(new ExpelIfSilent(B, ReasonCode.NO_STOP_ANSWER.of(1000)));
    }

    @Test
    void shouldCountAStopReportAsASignOfLife() {
        trainTo(7, A, B);
        Function<Member, Progress> onlyA = member -> member.equals(A) ? busy(Activity.COMPUTING) : null;
        advanceTime(3, onlyA);
        interrupt();
        answerStop(holding(7, 1, 0), A, B);
        journalPlan();

        assertThat(advanceTime(3, onlyA)).isEqualTo(3);
    }

    @Test
    void shouldExpelAWorkerWhoseStateIsFromAnUnknownGeneration() {
        trainTo(7, A, B);
        interrupt();

        answerStop(holding(50, 2, 0), B);
        answerStop(holding(7, 1, 0), A);

        assertThat(effects.all(Expel.class)).containsExactly(new Expel(B, ReasonCode.FOREIGN_STATE.of(2)));
        assertThat(plannedMembers()).containsExactly(A);
    }

    @Test
    void shouldExpelAReturningWorkerThatDecidedAStepDifferently() {
        trainTo(7, A, B);
        machine.onMissing(B, UNREACHABLE, nowNs);
        answerStop(holding(7, 1, 0), A);
        enterPlannedGeneration();
        interrupt();
        register(B);
        Decision other = new Decision(8, true, 8, 1, 1, 1, 1, new Digest128(2, 2), null, null, null, List.of());
        BitSet all = holding(8, 1, 0).held();

        answerStop(new StopReport(8, 8, 1, 8, 1, all, all, 1, other, List.of()), B);
        answerStop(stopReportAt(8, 2, 7), A);

        assertThat(effects.all(Expel.class)).containsExactly(new Expel(B, ReasonCode.FOREIGN_STATE.of(1)));
        assertThat(plannedMembers()).containsExactly(A);
        assertThat(effects.journaledPlan.decision()).isEqualTo(decision(8));
    }

    @Test
    void shouldSendAPlanOnlyOnceItIsDurable() {
        trainTo(7, A, B);
        interrupt();
        answerStop(holding(7, 1, 0), A, B);
        advanceTime(1, this::idle);
        assertThat(effects.all(SendPlan.class)).isEmpty();
        assertThat(machine.plan().generation().number()).isEqualTo(1);
        GenerationPlan plan = effects.journaledPlan;
        effects.clear();

        journalPlan();
        machine.changes().onJournaled(2, nowNs);

        Reason reason = effects.events.get(0).cause();
        assertThat(reason.summary()).isEqualTo(INTERRUPTION);
        assertThat(plan.reason()).isEqualTo(reason.english());
        assertThat(effects.log)
                .containsExactly(event(Type.GENERATION, 2, 7, reason), new SendPlan(A, plan), new SendPlan(B, plan));
        assertThat(machine.plan()).isSameAs(plan);
    }

    @Test
    void shouldNeverSendAPlanThatWasAbandonedWhileItWasJournalled() {
        reach(Phase.JOURNALING);
        machine.onExited(B, KILLED, nowNs);
        answerStop(StopReport.empty(), A);
        findBase(Base.initial());
        effects.clear();

        machine.changes().onJournaled(1, nowNs);
        assertThat(effects.log).isEmpty();
        machine.changes().onJournaled(2, nowNs);

        assertThat(effects.all(SendPlan.class)).containsExactly(new SendPlan(A, effects.journaledPlan));
    }

    @Test
    void shouldIgnoreABaseThatIsFoundAfterAnotherStopBegan() {
        reach(Phase.FINDING_BASE);
        machine.onExited(B, KILLED, nowNs);
        effects.clear();

        machine.changes().onBaseFound(Base.initial(), BASE_REASON, nowNs);

        assertThat(effects.log).isEmpty();
        assertThat(machine.phase()).isEqualTo(Phase.STOPPING);
    }

    @Test
    void shouldRepeatThePlanUntilEachMemberIsReady() {
        trainTo(7, A, B);
        interrupt();
        answerStop(holding(7, 1, 0), A, B);
        journalPlan();
        effects.clear();

        reportReady(A);
        tickAfter(199 * MILLISECOND);
        reportReady(A);
        tickAfter(MILLISECOND);
        reportReady(B, B);
        tickAfter(200 * MILLISECOND);

        assertThat(effects.log)
                .containsExactly(
                        new Acknowledge(A, 6),
                        new Acknowledge(A, 6),
                        new SendPlan(B, machine.plan()),
                        new Acknowledge(B, 6),
                        event(Type.READY, 2, 7, ReasonCode.ALL_READY.of()),
                        new Acknowledge(B, 6));
    }

    @Test
    void shouldReportALongLoadWhileAGenerationForms() {
        reach(Phase.FORMING);

        advanceTime(30, member -> busy(Activity.LOADING));

        assertThat(causes(Type.WORKING)).containsExactly(ReasonCode.WORKING.of(30, Activity.LOADING.reason()));
    }

    @Test
    void shouldIgnoreAComplaintBeforeAllMembersAreReady() {
        reach(Phase.FORMING);

        send(A, new StepNotice.Overdue(1, 1, List.of(1)));

        assertThat(effects.log).isEmpty();
    }

    @ParameterizedTest
    @EnumSource
    void shouldStopForAMovedFeedOnlyIfMembersHaveTheOldAddress(Phase phase) {
        reach(phase);

        machine.onFeedMoved(INTERRUPTION, nowNs);

        boolean stops = phase == Phase.FORMING || phase == Phase.RUNNING;
        assertThat(causes(Type.STOPPING)).isEqualTo(stops ? List.of(INTERRUPTION) : List.of());
    }

    @ParameterizedTest
    @EnumSource
    void shouldStopForChangedDataOnlyWhileItTrains(Phase phase) {
        reach(phase);

        machine.onDataChanged(nowNs);

        assertThat(causes(Type.STOPPING))
                .isEqualTo(phase == Phase.RUNNING ? List.of(ReasonCode.DATA_CHANGED.of()) : List.of());
    }

    @Test
    void shouldJournalAPlanOnceItsEarlierStepsAreOnDiskOrTheDiskIsFull() {
        startRun(A, B);
        interrupt();
        answerStop(stopReportAt(7, 1), A, B);
        GenerationPlan plan = effects.journaledPlan;

        machine.onRecorded(5, nowNs);
        assertThat(machine.changes().mayJournal(plan)).isFalse();
        machine.onStorageBlocked(DISK_FULL);
        assertThat(machine.changes().mayJournal(plan)).isTrue();
        machine.onStorageBlocked(Reason.NONE);
        machine.onRecorded(6, nowNs);
        assertThat(machine.changes().mayJournal(plan)).isTrue();
    }

    @Test
    void shouldNotJournalAPlanWhoseMembersCanHoldNoMoreDecisions() {
        useSettings(recipe().lastStep(10_000));
        startRun(A, B);
        machine.onStorageBlocked(DISK_FULL);
        interrupt();

        answerStop(stopReportAt(StepMachine.MAX_UNRECORDED_STEPS, 1), A, B);

        assertThat(machine.changes().mayJournal(effects.journaledPlan)).isFalse();
    }

    @Test
    void shouldPlanTheNextGenerationOnceAnExpectedVoterIsNotComing() {
        useSettings(recipe().audits(new AuditSettings(8, true, true)));
        trainTo(7, A, B);
        machine.verdicts().expectVoter(true);
        send(A, new StepNotice.Audited(1, 8, new AuditResult(List.of(0, 1), List.of(0, 1), 0, List.of()), 16));
        answerStop(holding(7, 1, 0), A, B);
        assertThat(advanceTime(10, this::idle)).isEqualTo(10);

        machine.verdicts().expectVoter(false);
        tickAfter(0);

        assertThat(machine.phase()).isEqualTo(Phase.JOURNALING);
    }
}
