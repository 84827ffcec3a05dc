package org.steelworks.core.run.machine;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.function.Function;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.steelworks.core.device.Trust;
import org.steelworks.core.digest.Digest128;
import org.steelworks.core.generation.AuditPlan;
import org.steelworks.core.generation.AuditResult;
import org.steelworks.core.generation.Base;
import org.steelworks.core.generation.DataPlace;
import org.steelworks.core.generation.Decision;
import org.steelworks.core.generation.GenerationPlan;
import org.steelworks.core.generation.LeafEffort;
import org.steelworks.core.generation.Member;
import org.steelworks.core.generation.StableStep;
import org.steelworks.core.generation.StopReport;
import org.steelworks.core.id.RunId;
import org.steelworks.core.id.WorkerId;
import org.steelworks.core.progress.Activity;
import org.steelworks.core.progress.Progress;
import org.steelworks.core.protocol.StepNotice;
import org.steelworks.core.protocol.WorkerProtocol;
import org.steelworks.core.reason.Reason;
import org.steelworks.core.reason.ReasonCode;
import org.steelworks.core.run.machine.CoordinatorMachine.Phase;
import org.steelworks.core.testkit.Faults;

/** Tests individual decisions of the coordinator. The simulation covers event orderings. */
class CoordinatorMachineTest extends CoordinatorFixture {
    @Test
    @Faults(17)
    void shouldFailTheRunWhenWorkersKeepCrashingAtTheSameStep() {
        startRun(member(0, 1), member(1, 1));
        for (int incarnation = 2; incarnation <= 3; incarnation++) {
            machine.onCrashed(members.get(1), Reason.plain("illegal address in layer 3"), nowNs);
            members.set(1, member(1, incarnation));
            machine.onRegistered(members.get(1), 0, nowNs);
            formGeneration();
        }

        machine.onCrashed(members.get(0), Reason.plain("illegal address in layer 3"), nowNs);
        machine.changes().onStopReport(members.get(1), machine.generationNumber(), StopReport.empty(), nowNs);

        assertThat(effects.calls.get(effects.calls.size() - 1))
                .startsWith("failed: 3 workers crashed in a row at step 1")
                .endsWith("illegal address in layer 3");
    }

    @Test
    void shouldNotTreatKillsOrCrashesSeparatedByAStepAsACrashLoop() {
        startRun(member(0, 1), member(1, 1));
        for (int incarnation = 2; incarnation <= 8; incarnation++) {
            machine.onNotice(members.get(0), new StepNotice.Stable(machine.generationNumber(), 1, List.of()), nowNs);
            machine.onCrashed(members.get(1), Reason.plain("out of memory"), nowNs);
            members.set(1, member(1, incarnation));
            machine.onRegistered(members.get(1), 0, nowNs);
            formGeneration();
            machine.onExited(members.get(1), Reason.plain("was killed (signal 9)"), nowNs);
            members.set(1, member(1, incarnation + 100));
            machine.onRegistered(members.get(1), 0, nowNs);
            formGeneration();
        }

        assertThat(effects.calls).noneMatch(calls -> calls.startsWith("failed"));
    }

    @Test
    void shouldWaitForAGenerationToFormAsLongAsAMemberLoadsOrReceives() {
        members.addAll(List.of(member(0, 1), member(1, 1)));
        members.forEach(member -> machine.onRegistered(member, 0, nowNs));
        plan();

        assertThat(advanceTime(1800, member -> member.equals(members.get(0)) ? busy(Activity.LOADING) : idle(member)))
                .isEqualTo(1800);
        assertThat(advanceTime(1800, member -> Progress.NONE.plusReceived(nowNs)))
                .isEqualTo(1800);

        assertThat(advanceTime(60, this::idle)).isBetween(10.0, 10.5);
        assertThat(machine.phase()).isEqualTo(Phase.STOPPING);
        assertThat(effects.calls).noneMatch(calls -> calls.startsWith("expel"));
    }

    @Test
    void shouldExpelAMemberThatMissesHeartbeatsWhileOthersLoad() {
        members.addAll(List.of(member(0, 1), member(1, 1)));
        members.forEach(member -> machine.onRegistered(member, 0, nowNs));
        plan();

        assertThat(advanceTime(60, member -> member.equals(members.get(0)) ? busy(Activity.LOADING) : null))
                .isBetween(3.5, 3.75);
        assertThat(effects.calls).contains("expel if silent 1").doesNotContain("expel 0", "expel if silent 0");
    }

    @Test
    void shouldDoubleTheReadyTimeoutAndReportTheFifthFailedGeneration() {
        members.addAll(List.of(member(0, 1), member(1, 1)));
        members.forEach(member -> machine.onRegistered(member, 0, nowNs));

        List<Long> waits = new ArrayList<>();
        while (waits.size() < 6) {
            assertThat(eventReasons(RunNotice.Type.REPEATING)).isEmpty();
            plan();
            waits.add((long) advanceTime(1000, this::idle));
            if (machine.phase() == Phase.WAITING) {
                // The worker processes were restarted.
                members.replaceAll(member -> member(member.worker().slot(), member.incarnation() + 1));
                members.forEach(member -> machine.onRegistered(member, 0, nowNs));
            }
        }

        assertThat(waits).containsExactly(10L, 20L, 40L, 80L, 160L, 320L);
        assertThat(eventReasons(RunNotice.Type.REPEATING))
                .containsExactly(
                        "5 generations were formed without a new step, each for the same cause: these workers were not ready in time: [n/w0, n/w1]");
    }

    @Test
    void shouldExpelOnlyTheWorkerThatNeverEntersTheGeneration() {
        members.addAll(List.of(member(0, 1), member(1, 1)));
        members.forEach(member -> machine.onRegistered(member, 0, nowNs));

        for (int attempt = 0; attempt < 3; attempt++) {
            plan();
            advanceTime(1000, member -> {
                machine.onNotice(members.get(1), new StepNotice.Heartbeat(0, Progress.NONE, -1, List.of()), nowNs);
                return member.equals(members.get(0)) ? Progress.NONE : null;
            });
        }

        assertThat(effects.calls).filteredOn(calls -> calls.startsWith("expel")).containsExactly("expel 1");
    }

    @Test
    @Faults({18, 28})
    void shouldExpelAMemberThatIgnoresStopUnlessTheCoordinatorWasPaused() {
        startRun(member(0, 1), member(1, 1));
        machine.onNotice(members.get(0), new StepNotice.Overdue(machine.generationNumber(), 1, List.of(1)), nowNs);
        advanceTime(1, this::idle);
        assertThat(machine.phase()).isEqualTo(Phase.STOPPING);

        nowNs += 60 * SECOND;
        machine.onTick(nowNs);
        assertThat(effects.calls).noneMatch(calls -> calls.startsWith("expel"));

        machine.changes().onStopReport(members.get(0), machine.generationNumber(), StopReport.empty(), nowNs);
        assertThat(advanceTime(60, this::idle)).isBetween(3.5, 3.75);
        assertThat(effects.calls).contains("expel if silent 1").doesNotContain("expel 0");
    }

    @Test
    @Faults(18)
    void shouldDetectThatAllWorkersHang() {
        startRun(member(0, 1), member(1, 1));

        assertThat(advanceTime(60, member -> null)).isBetween(10.0, 10.25);
        assertThat(effects.calls).contains("expel if silent 0", "expel if silent 1");
    }

    @Test
    @Faults(18)
    void shouldUseAShorterHeartbeatTimeoutForLocalWorkers() {
        effects.local = true;
        machine = new CoordinatorMachine(settings(1), effects, 0, 0);
        startRun(member(0, 1));

        assertThat(advanceTime(60, member -> null)).isBetween(5.0, 5.25);
        assertThat(eventReasons(RunNotice.Type.EXPELLED)).containsExactly("no heartbeat for 5 s");
    }

    @Test
    @Faults(18)
    void shouldScaleTheHangTimeoutWithTheLongestKernelCall() {
        startRun(member(0, 1), member(1, 1));
        // Each kernel call takes 60 s, during which only the CPU time advances.
        advanceTime(600, member -> new Progress(Activity.COMPUTING, nowNs / (60 * SECOND), nowNs, 0));
        reportDecidedStep(1);
        assertThat(eventReasons(RunNotice.Type.WORKING))
                .first()
                .isEqualTo("no new step for 30 s; the workers are computing gradients");

        Progress blocked = busy(Activity.VALIDATING);
        assertThat(advanceTime(1000, member -> member.equals(members.get(1)) ? blocked : idle(member)))
                .isBetween(3 * 60.0, 4 * 60.0);
        assertThat(effects.calls).contains("expel 1").doesNotContain("expel 0");
        assertThat(eventReasons(RunNotice.Type.EXPELLED))
                .singleElement()
                .asString()
                .matches("no progress for \\d+ s while validating");
    }

    @Test
    void shouldDoubleTheKernelTimeoutAfterASuspectedHang() {
        startRun(member(0, 1), member(1, 1));
        Function<Member, Progress> hungKernel = member -> new Progress(Activity.COMPUTING, 1, nowNs, 0);
        assertThat(advanceTime(1000, member -> member.equals(members.get(1)) ? hungKernel.apply(member) : idle(member)))
                .isBetween(300.0, 301.0);

        members.remove(1);
        formGeneration();
        assertThat(advanceTime(1000, hungKernel)).isBetween(600.0, 601.0);
    }

    @Test
    void shouldCountReceivedBytesAsProgressUntilTheExchangeTimeIsKnown() {
        startRun(member(0, 1), member(1, 1));
        Function<Member, Progress> receiving = member -> Progress.NONE.plusReceived(nowNs);
        for (int step = 1; step <= 6; step++) {
            assertThat(advanceTime(100, receiving)).isEqualTo(100);
            reportDecidedStep(step);
        }

        assertThat(advanceTime(1000, receiving))
                .as("a link that has become much slower")
                .isBetween(300.0, 400.0);
        assertThat(eventReasons(RunNotice.Type.STOPPING)).last().isEqualTo("step 7 did not end in time");
    }

    @Test
    void shouldRequestALaterSaveIfAMemberReceivedTheRequestTooLate() {
        startRun(member(0, 1), member(1, 1));
        reportDecidedStep(7);
        advanceTime(3599, member -> busy(Activity.COMPUTING));
        assertThat(effects.calls).noneMatch(calls -> calls.startsWith("save"));
        advanceTime(2, member -> busy(Activity.COMPUTING));
        assertThat(effects.calls).contains("save 8");

        reportDecidedStep(9);
        List<StableStep> steps = LongStream.rangeClosed(1, 8)
                .mapToObj(step -> StableStep.unmeasured(decision(step)))
                .toList();
        machine.onNotice(members.get(0), new StepNotice.Stable(1, 9, steps), nowNs);
        machine.onNotice(members.get(0), new StepNotice.Heartbeat(1, Progress.NONE, 8, List.of()), nowNs);
        advanceTime(1, member -> busy(Activity.COMPUTING));
        long requestedStep =
                Long.parseLong(effects.calls.get(effects.calls.size() - 1).substring("save ".length()));
        assertThat(requestedStep).isGreaterThan(10);

        machine.saves()
                .onPart(
                        new WorkerProtocol.Saved(
                                new RunId("r"), members.get(0), 1, requestedStep, requestedStep, "f", 1, List.of()),
                        nowNs);
        assertThat(effects.calls).contains("part of " + requestedStep + ", timed");
        assertThat(eventReasons(RunNotice.Type.CHECKPOINT_FAILED)).isEmpty();
        assertThat(machine.generationNumber()).isOne();
    }

    @Test
    void shouldImmediatelyExpelAMemberThatAllOthersReportMissing() {
        machine = new CoordinatorMachine(settings(3), effects, 0, 0);
        startRun(member(0, 1), member(1, 1), member(2, 1));
        machine.onTick(nowNs);
        machine.onNotice(members.get(0), new StepNotice.Overdue(machine.generationNumber(), 1, List.of(1, 2)), nowNs);
        assertThat(machine.phase())
                .as("the faulty member is not identified yet")
                .isEqualTo(Phase.RUNNING);

        machine.onNotice(members.get(2), new StepNotice.Overdue(machine.generationNumber(), 1, List.of(1)), nowNs);

        assertThat(effects.calls).contains("expel 1");
        machine.changes().onStopReport(members.get(0), machine.generationNumber(), StopReport.empty(), nowNs);
        machine.changes().onStopReport(members.get(2), machine.generationNumber(), StopReport.empty(), nowNs);
        assertThat(machine.phase())
                .as("the expelled member's stop report is not awaited")
                .isNotEqualTo(Phase.STOPPING);
    }

    @Test
    void shouldWaitForMembersOfARecoveredPlanBeforeRollingBack() {
        startRun(member(0, 1), member(1, 1));
        GenerationPlan plan = machine.plan();
        Effects successorEffects = new Effects();
        CoordinatorMachine successor = new CoordinatorMachine(settings(2), successorEffects, 0, 0);
        successor.takeover().recover(plan, false);

        successor.onRegistered(member(2, 1), 0, nowNs);
        assertThat(successor.phase()).isEqualTo(Phase.WAITING);
        successor.onRegistered(member(0, 1), plan.generation().number(), nowNs);
        assertThat(successor.phase()).isEqualTo(Phase.WAITING);
        successor.onRegistered(member(1, 1), plan.generation().number(), nowNs);

        assertThat(successor.phase()).isEqualTo(Phase.RUNNING);
        assertThat(successorEffects.calls).doesNotContain("find base");
    }

    @Test
    void shouldAddDataAfterTheLastDecidedStepAndKeepAllMembers() {
        startRun(member(0, 1), member(1, 1));

        machine.onDataChanged(nowNs);
        reportAllStoppedAt(7, 1);

        assertThat(effects.dataChangePoint).isEqualTo(new DataPlace(7, 2));
        assertThat(effects.journaledPlan.data()).isEqualTo(effects.dataChangePoint);
        assertThat(effects.journaledPlan.generation().members()).isEqualTo(members);
        assertThat(effects.calls).noneMatch(calls -> calls.startsWith("expel"));
        machine.changes().onJournaled(2, nowNs);
        members.forEach(member -> machine.onNotice(member, new StepNotice.Ready(2), nowNs));
        assertThat(machine.phase())
                .as("the data change forms only one generation")
                .isEqualTo(Phase.RUNNING);
    }

    @Test
    void shouldAddDataThatArrivedWhileAGenerationWasForming() {
        startRun(member(0, 1), member(1, 1));
        machine.onDataChanged(nowNs);
        reportAllStoppedAt(7, 1);
        machine.onDataChanged(nowNs);
        machine.changes().onJournaled(2, nowNs);
        assertThat(effects.dataChangePoint).isEqualTo(new DataPlace(7, 2));
        members.forEach(member -> machine.onNotice(member, new StepNotice.Ready(2), nowNs));

        reportAllStoppedAt(9, 2);

        assertThat(effects.dataChangePoint).isEqualTo(new DataPlace(9, 3));
    }

    @Test
    void shouldNotResumeFromAStepComputedWithoutTheNewData() {
        startRun(member(0, 1), member(1, 1));
        machine.onDataChanged(nowNs);
        machine.changes().onStopReport(members.get(0), machine.generationNumber(), stopReportAt(7, 1), nowNs);
        machine.onExited(members.get(1), Reason.plain("cut off"), nowNs);
        machine.changes().onJournaled(2, nowNs);
        assertThat(effects.dataChangePoint).isEqualTo(new DataPlace(7, 2));

        // The member reconnects with an extra step that it decided but never reported.
        machine.onNotice(members.get(0), new StepNotice.Ready(2), nowNs);
        machine.onRegistered(members.get(1), 1, nowNs);
        machine.onNotice(members.get(0), new StepNotice.Stable(2, 8, List.of()), nowNs);
        machine.changes().onStopReport(members.get(0), machine.generationNumber(), stopReportAt(8, 2), nowNs);
        machine.changes().onStopReport(members.get(1), machine.generationNumber(), stopReportAt(9, 1), nowNs);

        assertThat(effects.journaledPlan.base().step()).isEqualTo(8);
    }

    @Test
    void shouldAdmitAWorkerBetweenStepsAndRebalanceOnceItHasItsState() {
        startRun(member(0, 1), member(1, 1));
        machine.onExited(members.get(1), Reason.plain("killed"), nowNs);
        machine.changes().onStopReport(members.get(0), machine.generationNumber(), stopReportAt(7, 1), nowNs);
        machine.changes().onJournaled(2, nowNs);
        machine.onNotice(members.get(0), new StepNotice.Ready(2), nowNs);
        members.set(1, member(1, 2));

        machine.onRegistered(members.get(1), 0, nowNs);
        machine.onNotice(members.get(0), new StepNotice.Stable(2, 7, List.of()), nowNs);
        assertThat(machine.phase()).isEqualTo(Phase.RUNNING);

        machine.onNotice(members.get(0), new StepNotice.Stable(2, 8, List.of()), nowNs);
        assertThat(machine.phase()).isEqualTo(Phase.STOPPING);

        machine.changes().onStopReport(members.get(0), 2, stopReportAt(8, 2), nowNs);
        machine.changes().onStopReport(members.get(1), 2, StopReport.empty(), nowNs);
        assertThat(effects.journaledPlan.generation().holders().get(0)).containsExactly(0, 1);
        machine.changes().onJournaled(3, nowNs);
        members.forEach(member -> machine.onNotice(member, new StepNotice.Ready(3), nowNs));
        assertThat(machine.phase()).isEqualTo(Phase.RUNNING);

        machine.onNotice(members.get(1), new StepNotice.Settled(3), nowNs);
        assertThat(machine.phase()).isEqualTo(Phase.STOPPING);
    }

    @Test
    void shouldRebalanceAlthoughAReplacedMemberReturnsAsASpare() {
        startRun(member(0, 1), member(1, 1));
        Member replaced = members.set(1, member(2, 1));
        machine.onMissing(replaced, Reason.plain("unreachable"), nowNs);
        machine.onRegistered(members.get(1), 0, nowNs);
        machine.changes().onStopReport(members.get(0), 1, stopReportAt(7, 1), nowNs);
        machine.changes().onStopReport(members.get(1), 1, StopReport.empty(), nowNs);
        assertThat(effects.journaledPlan.generation().members()).isEqualTo(members);

        machine.onRegistered(replaced, 0, nowNs);
        machine.changes().onJournaled(2, nowNs);
        members.forEach(member -> machine.onNotice(member, new StepNotice.Ready(2), nowNs));
        assertThat(machine.phase()).isEqualTo(Phase.RUNNING);

        machine.onNotice(members.get(1), new StepNotice.Settled(2), nowNs);
        assertThat(machine.phase()).isEqualTo(Phase.STOPPING);
    }

    @Test
    void shouldKeepDataChangesAfterACoordinatorRestart() {
        startRun(member(0, 1), member(1, 1));
        GenerationPlan plan = machine.plan();
        Effects successorEffects = new Effects();
        CoordinatorMachine successor = new CoordinatorMachine(settings(2), successorEffects, 7, 0);
        successor.takeover().recover(plan, false);
        successor.takeover().data(new DataPlace(7, 2), false);
        members.forEach(member -> successor.onRegistered(member, 0, nowNs));
        successor.changes().onStopReport(members.get(0), 1, stopReportAt(7, 1), nowNs);
        successor.changes().onStopReport(members.get(1), 1, stopReportAt(8, 1), nowNs);
        assertThat(successorEffects.journaledPlan.base().step())
                .as("the persisted data change point applies")
                .isEqualTo(7);
        assertThat(successorEffects.dataChangePoint)
                .as("the data change is not scheduled again")
                .isNull();

        Effects otherClusterEffects = new Effects();
        CoordinatorMachine otherClusterMachine = new CoordinatorMachine(settings(2), otherClusterEffects, 7, 0);
        otherClusterMachine.takeover().data(new DataPlace(5, 40), true);
        members.forEach(member -> otherClusterMachine.onRegistered(member, 0, nowNs));
        members.forEach(member -> otherClusterMachine.changes().onStopReport(member, 0, stopReportAt(8, 0), nowNs));
        assertThat(otherClusterEffects.journaledPlan.base().step())
                .as("generation numbers from another cluster's journal are ignored")
                .isEqualTo(8);
        assertThat(otherClusterEffects.dataChangePoint).isEqualTo(new DataPlace(8, 1));
    }

    @Test
    void shouldFormANewGenerationWhenTheFeedHasMoved() {
        startRun(member(0, 1), member(1, 1));
        GenerationPlan plan = machine.plan();
        Effects successorEffects = new Effects();
        CoordinatorMachine successor = new CoordinatorMachine(settings(2), successorEffects, 5, 0);
        successor.takeover().recover(plan, true);
        successor.takeover().data(DataPlace.NONE, false);
        members.forEach(member -> successor.onRegistered(member, 1, nowNs));
        assertThat(successor.phase()).isEqualTo(Phase.STOPPING);
        members.forEach(member -> successor.changes().onStopReport(member, 1, stopReportAt(7, 1), nowNs));

        assertThat(successorEffects.journaledPlan.base()).isEqualTo(new Base(7, 7, Base.Source.MEMBERS, ""));
        assertThat(successorEffects.journaledPlan.generation().members()).isEqualTo(members);
        assertThat(successorEffects.journaledPlan.reason()).contains("another node");
    }

    @Test
    void shouldAdmitAWorkerThatRegistersWithASuccessorBeforeTheMembers() {
        machine = new CoordinatorMachine(settings(1), effects, 0, 0);
        startRun(member(0, 1));
        Effects successorEffects = new Effects();
        CoordinatorMachine successor = new CoordinatorMachine(settings(2), successorEffects, 7, 0);
        successor.takeover().recover(machine.plan(), false);

        successor.onRegistered(member(1, 1), 0, nowNs);
        successor.onRegistered(member(0, 1), 1, nowNs);

        assertThat(successor.phase()).isEqualTo(Phase.STOPPING);
        successor.changes().onStopReport(member(0, 1), 1, stopReportAt(7, 1), nowNs);
        successor.changes().onStopReport(member(1, 1), 1, StopReport.empty(), nowNs);
        assertThat(successorEffects.journaledPlan.generation().members())
                .containsExactlyInAnyOrder(member(0, 1), member(1, 1));
    }

    @Test
    void shouldRecomputeStepsRecordedOnlyInLostFiles() {
        startRun(member(0, 1), member(1, 1));
        GenerationPlan plan = machine.plan();
        Effects successorEffects = new Effects();
        CoordinatorMachine successor = new CoordinatorMachine(settings(2), successorEffects, 5, 4);
        successor.takeover().recover(plan, false);
        members.forEach(member -> successor.onRegistered(member, 1, nowNs));
        assertThat(successor.phase()).isEqualTo(Phase.RUNNING);

        // The member has received acknowledgements for steps 6 and 7.
        List<StableStep> unacknowledged = List.of(StableStep.unmeasured(decision(8)));
        successor.onNotice(members.get(0), new StepNotice.Stable(1, 9, unacknowledged), nowNs);
        members.forEach(member -> successor.changes().onStopReport(member, 1, stopReportAt(9, 1, 8), nowNs));

        assertThat(successorEffects.calls).contains("find base");
        successor.changes().onBaseFound(Base.checkpoint(4, 4, "step-4"), Reason.plain("the newest checkpoint"), nowNs);
        assertThat(successorEffects.journaledPlan.reason())
                .contains("steps 6 to 7 were recorded in files that are gone");
        assertThat(successorEffects.journaledPlan.base().step()).isEqualTo(4);
    }

    private static Member memberOn(String node, long incarnation) {
        return new Member(new WorkerId(node, 0), incarnation);
    }

    /**
     * Records step 9, disconnects the only worker that holds its state, and registers a worker whose state is from step
     * 4.
     */
    private void disconnectOnlyStateHolder(Member holder, Member stale) {
        machine = new CoordinatorMachine(settings(1), effects, 0, 0);
        startRun(holder);
        List<StableStep> steps = LongStream.rangeClosed(1, 9)
                .mapToObj(step -> StableStep.unmeasured(decision(step)))
                .toList();
        machine.onNotice(holder, new StepNotice.Stable(1, 10, steps), nowNs);
        effects.calls.clear();
        advanceTime(60, member -> null);
        assertThat(effects.calls).containsExactly("expel if silent 0");
        assertThat(advanceTime(600, member -> null))
                .as("seconds without any worker")
                .isEqualTo(600);
        members.set(0, stale);
        machine.onRegistered(stale, 0, nowNs);
        reportAllStoppedAt(4, 1);
        assertThat(machine.phase()).isEqualTo(Phase.WAITING);
        assertThat(machine.blockedReason().english()).contains("120 s for a/w0").contains("step 9");
    }

    @Test
    @Faults(35)
    void shouldWaitForADisconnectedStateHolderAndLoseNoStep() {
        disconnectOnlyStateHolder(memberOn("a", 1), memberOn("b", 1));
        assertThat(advanceTime(100, this::idle)).isEqualTo(100);

        machine.onRegistered(memberOn("a", 1), 1, nowNs);
        machine.changes().onStopReport(memberOn("b", 1), 1, stopReportAt(4, 1), nowNs);
        machine.changes().onStopReport(memberOn("a", 1), 1, stopReportAt(10, 1), nowNs);

        assertThat(effects.journaledPlan.base().step()).isEqualTo(10);
        assertThat(effects.journaledPlan.base().source()).isEqualTo(Base.Source.MEMBERS);
    }

    @Test
    void shouldRollBackWhenTheStateHolderIsUnreachableForTwoMinutes() {
        disconnectOnlyStateHolder(memberOn("a", 1), memberOn("b", 1));

        assertThat(advanceTime(600, this::idle)).isEqualTo(120);
        reportAllStoppedAt(4, 1);

        assertThat(machine.phase()).isIn(Phase.JOURNALING, Phase.FINDING_BASE);
    }

    @Test
    void shouldStopWaitingForAStateHolderOnceItsStepIsPublished() {
        disconnectOnlyStateHolder(memberOn("a", 1), memberOn("b", 1));

        machine.onPublished(9, nowNs);

        assertThat(advanceTime(120, this::idle)).isLessThan(1);
        assertThat(machine.blockedReason()).isEqualTo(Reason.NONE);
    }

    @Test
    void shouldNotWaitForAStateHolderThatRestarted() {
        disconnectOnlyStateHolder(memberOn("a", 1), memberOn("b", 1));

        machine.onRegistered(memberOn("a", 2), 0, nowNs);
        machine.changes().onStopReport(memberOn("a", 2), 1, StopReport.empty(), nowNs);
        reportAllStoppedAt(4, 1);

        assertThat(machine.phase()).isIn(Phase.JOURNALING, Phase.FINDING_BASE);
    }

    @Test
    void shouldExpelAWorkerWithStateFromADivergentHistory() {
        startRun(member(0, 1), member(1, 1));
        machine.onDataChanged(nowNs);

        machine.changes().onStopReport(member(1, 1), 1, stopReportAt(50, 7), nowNs);
        machine.changes().onStopReport(member(0, 1), 1, stopReportAt(3, 1), nowNs);

        assertThat(effects.calls).contains("expel 1");
        assertThat(effects.journaledPlan.base().step()).isEqualTo(3);
    }

    @Test
    void shouldRetryASaveWithoutStoppingTheGenerationEvenIfTheRequestComesTooLate() {
        startRun(member(0, 1), member(1, 1));
        reportStableThrough(7);
        machine.saves().onFailed(7, Reason.plain("No space left on device"), nowNs);

        assertThat(advanceTime(5, member -> busy(Activity.COMPUTING))).isEqualTo(5);
        assertThat(effects.calls).last().asString().startsWith("save ");

        reportStableThrough(20);
        members.forEach(
                member -> machine.onNotice(member, new StepNotice.Heartbeat(1, Progress.NONE, 20, List.of()), nowNs));
        effects.calls.clear();
        advanceTime(5, member -> busy(Activity.COMPUTING));
        assertThat(effects.calls).isNotEmpty().allMatch(call -> call.startsWith("save "));
    }

    @Test
    void shouldNotBlameMembersThatCanHoldNoMoreUnrecordedSteps() {
        startRun(member(0, 1), member(1, 1));
        machine.onStorageBlocked(Reason.plain("No space left on device"));
        reportStableThrough(4095);

        assertThat(advanceTime(600, this::idle)).isEqualTo(600);
        assertThat(eventReasons(RunNotice.Type.WORKING)).isEmpty();

        machine.onStorageBlocked(Reason.NONE);
        machine.onRecorded(4095, nowNs);
        assertThat(advanceTime(600, this::idle))
                .as("a standstill is detected again")
                .isBetween(3.0, 4.0);
    }

    @Test
    void shouldNotKillAWorkerThatSendsHeartbeatsWhileStopDoesNotReachIt() {
        startRun(member(0, 1), member(1, 1));
        machine.onFeedMoved(Reason.plain("the feed moved"), nowNs);
        machine.changes().onStopReport(members.get(0), machine.generationNumber(), StopReport.empty(), nowNs);

        advanceTime(60, this::idle);

        assertThat(effects.calls).contains("expel if silent 1").doesNotContain("expel 1");
    }

    /** With leaves of 1 s, a second worker saves 2 s of a step. */
    @ParameterizedTest
    @CsvSource({"1, STOPPING", "3, RUNNING"})
    void shouldRepeatAStepForASpareOnlyIfThatIsFasterAndOnlyOnce(int spentSeconds, Phase expected) {
        startRun(member(0, 1), member(1, 1));
        StepNotice.Computed twoLeaves = new StepNotice.Computed(
                machine.generationNumber(),
                1,
                1,
                2 * SECOND,
                0,
                new LeafEffort(2 * SECOND, 2, 16, 128, 16, 2),
                List.of());
        members.forEach(member -> machine.onNotice(member, twoLeaves, nowNs));
        loseSecondMember();
        advanceTime(spentSeconds, member -> busy(Activity.COMPUTING));

        members.add(member(2, 1));
        machine.onRegistered(members.get(1), 0, nowNs);

        assertThat(machine.phase()).isEqualTo(expected);
        if (expected == Phase.STOPPING) {
            formGeneration();
            loseSecondMember();
            machine.onRegistered(member(3, 1), 0, nowNs);
            assertThat(machine.phase()).isEqualTo(Phase.RUNNING);
        }
    }

    private void loseSecondMember() {
        machine.onExited(members.remove(1), Reason.plain("killed"), nowNs);
        formGeneration();
    }

    @Test
    void shouldGiveAWorkerThatRegistersDuringAStopItsOwnTimeToAnswer() {
        startRun(member(0, 1), member(1, 1));
        machine.onFeedMoved(Reason.plain("the feed moved"), nowNs);
        machine.changes().onStopReport(members.get(0), machine.generationNumber(), StopReport.empty(), nowNs);
        advanceTime(3, this::idle);
        machine.onRegistered(member(2, 1), 0, nowNs);

        advanceTime(1, this::idle);

        assertThat(effects.calls).contains("stop 2", "expel if silent 1").doesNotContain("expel if silent 2");
    }

    @ParameterizedTest
    @CsvSource({"true, 99, 101", "false, 7, 9"})
    void shouldAllowALongSilenceOnlyUntilTheFirstStepOfAGeneration(boolean inFirstStep, int from, int to) {
        int[] eightBillionParameters = new int[8000];
        Arrays.fill(eightBillionParameters, 1_000_000);
        machine = new CoordinatorMachine(settings(2, eightBillionParameters), effects, 0, 0);
        startRun(member(0, 1), member(1, 1));
        reportDecidedStep(1);
        machine.onFeedMoved(Reason.plain("the feed moved"), nowNs);
        formGeneration();
        if (!inFirstStep) {
            reportDecidedStep(1);
        }

        double seconds = advanceTime(600, member -> member.equals(member(1, 1)) ? null : busy(Activity.COMPUTING));

        assertThat(effects.calls).contains("expel if silent 1");
        assertThat(seconds).isBetween((double) from, (double) to);
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void shouldMarkTheStepsOfAFailedAuditWhetherItPrecedesOrFollowsAStopRequest(boolean stopsFirst) {
        startAuditedRun(member(0, 1), member(1, 1));
        if (stopsFirst) {
            machine.departures().onStopped(ReasonCode.STOP_REQUESTED.of(), nowNs);
        }

        reportDisagreementOfFirstTwoMembers(8);
        machine.departures().onStopped(ReasonCode.STOP_REQUESTED.of(), nowNs);

        assertThat(effects.audits.trustAt(7).state()).isEqualTo(Trust.State.DOUBTFUL);
        assertThat(eventReasons(RunNotice.Type.DISPUTED))
                .singleElement()
                .asString()
                .contains("n/w0", "n/w1");
    }

    @Test
    void shouldHoldAVoteOnAnAuditThatFailedDuringAGenerationChange() {
        startAuditedRun(member(0, 1), member(1, 1), member(2, 1));
        machine.onFeedMoved(Reason.plain("the feed moved"), nowNs);

        reportDisagreementOfFirstTwoMembers(8);
        formGeneration();

        assertThat(machine.plan().audit().mode()).isEqualTo(AuditPlan.Mode.VOTE);
    }

    private void startAuditedRun(Member... workers) {
        machine = new CoordinatorMachine(
                settings(workers.length, new int[] {10}, new AuditSettings(8, true, true)), effects, 0, 0);
        startRun(workers);
    }

    private void reportDisagreementOfFirstTwoMembers(long step) {
        AuditResult result = new AuditResult(List.of(0, 1), List.of(0, 1), 0, List.of());
        StepNotice notice = new StepNotice.Audited(machine.generationNumber(), step, result, 2 * step);
        members.forEach(member -> machine.onNotice(member, notice, nowNs));
    }

    private void reportStableThrough(long last) {
        List<StableStep> steps = LongStream.rangeClosed(1, last)
                .mapToObj(step -> StableStep.unmeasured(
                        new Decision(step, true, step, 1, 1, 1, 1, new Digest128(1, 1), null, null, null, List.of())))
                .toList();
        machine.onNotice(members.get(0), new StepNotice.Stable(machine.generationNumber(), last + 1, steps), nowNs);
    }
}
