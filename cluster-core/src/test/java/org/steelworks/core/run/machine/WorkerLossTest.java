package org.steelworks.core.run.machine;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.steelworks.core.generation.Member;
import org.steelworks.core.generation.StopReport;
import org.steelworks.core.id.WorkerId;
import org.steelworks.core.progress.Activity;
import org.steelworks.core.progress.Progress;
import org.steelworks.core.protocol.StepNotice;
import org.steelworks.core.reason.Reason;
import org.steelworks.core.reason.ReasonCode;
import org.steelworks.core.run.machine.CoordinatorMachine.Phase;
import org.steelworks.core.run.machine.PortCall.Expel;
import org.steelworks.core.run.machine.PortCall.ExpelIfSilent;
import org.steelworks.core.run.machine.PortCall.Failed;
import org.steelworks.core.run.machine.PortCall.Stop;
import org.steelworks.core.run.machine.RunNotice.Type;

/** Tests how a run reacts to workers that exit, crash or fall silent. */
class WorkerLossTest extends RecoveryFixture {
    private static final Reason CRASH = Reason.plain("illegal address");

    /** Crashes a spare's successive processes. */
    private void crashSpare(int times) {
        for (int i = 0; i < times; i++) {
            Member process = new Member(D.worker(), machine.membershipChanges());
            register(process);
            machine.onCrashed(process, CRASH, nowNs);
        }
    }

    @Test
    void shouldStopTheSurvivorsAndTheSparesWhenAMemberExits() {
        trainTo(7, A, B, C);

        machine.onExited(B, KILLED, nowNs);

        assertThat(effects.log)
                .containsExactly(
                        event(Type.LOST, 1, B, 6, KILLED),
                        event(Type.STOPPING, 1, 6, ReasonCode.WORKER_LOST.of(B.worker(), KILLED)),
                        new Stop(A, 1),
                        new Stop(C, 1));
    }

    @ParameterizedTest
    @EnumSource(names = {"FINDING_BASE", "JOURNALING", "FORMING", "RUNNING", "ENDING"})
    void shouldFormAnotherGenerationForALostMemberButNotForALostSpare(Phase phase) {
        reach(phase);
        register(C);

        machine.onExited(C, KILLED, nowNs);
        assertThat(machine.phase()).isEqualTo(phase);
        machine.onMissing(A, UNREACHABLE, nowNs);

        assertThat(machine.phase()).isEqualTo(Phase.STOPPING);
        assertThat(causes(Type.STOPPING)).containsExactly(ReasonCode.WORKER_LOST.of(A.worker(), UNREACHABLE));
    }

    @ParameterizedTest
    @EnumSource(names = {"WAITING", "ENDED"})
    void shouldOnlyReportALossWhileNoGenerationRuns(Phase phase) {
        reach(phase);

        machine.onExited(A, KILLED, nowNs);

        assertThat(effects.log)
                .containsExactly(event(Type.LOST, machine.generationNumber(), A, machine.lastAcceptedStep(), KILLED));
    }

    @Test
    void shouldIgnoreTheLossOfAnUnknownOrEarlierProcess() {
        trainTo(7, A, restarted(B));

        machine.onExited(B, KILLED, nowNs);
        machine.onMissing(C, UNREACHABLE, nowNs);

        assertThat(effects.log).isEmpty();
        assertThat(machine.possibleHolders()).isEmpty();
    }

    @Test
    void shouldRemoveAMemberWhenALaterProcessOfItsWorkerExits() {
        trainTo(7, A, B);

        machine.onExited(restarted(B), KILLED, nowNs);

        assertThat(machine.isRegistered(B)).isFalse();
        assertThat(causes(Type.STOPPING)).containsExactly(ReasonCode.WORKER_LOST.of(B.worker(), KILLED));
    }

    @Test
    void shouldPlanWithoutWorkersThatAreLostDuringAStop() {
        useSettings(recipe().workers(3));
        trainTo(7, A, B, C);
        interrupt();
        answerStop(holding(7, 1, 0), A, B);

        machine.onExited(B, KILLED, nowNs);
        machine.onExited(C, KILLED, nowNs);

        assertThat(plannedMembers()).containsExactly(A);
        assertThat(causes(Type.STOPPING)).containsExactly(INTERRUPTION);
    }

    @Test
    void shouldWaitWithoutWorkersAndContinueWithASingleOne() {
        trainTo(7, A, B);
        Reason firstLoss = ReasonCode.WORKER_LOST.of(A.worker(), KILLED);
        machine.onExited(A, KILLED, nowNs);
        effects.clear();

        machine.onExited(B, KILLED, nowNs);
        assertThat(advanceTime(600, member -> null)).isEqualTo(600);
        register(C);

        assertThat(effects.log)
                .containsExactly(
                        event(Type.LOST, 1, B, 6, KILLED),
                        event(Type.WAITING, 1, 6, ReasonCode.NO_WORKER_LEFT.of(firstLoss)),
                        event(Type.JOINED, 1, C, 6, ReasonCode.REGISTERED.of()),
                        event(Type.STOPPING, 1, 6, firstLoss),
                        new Stop(C, 1));
    }

    @ParameterizedTest
    @ValueSource(longs = {7, 99})
    void shouldReportTheTimeFromALossToTheNextStep(long base) {
        trainTo(base, A, B);
        nowNs = 10 * SECOND;
        machine.onExited(B, KILLED, nowNs);
        answerStop(holding(base, 1, 0), A);
        enterPlannedGeneration();
        nowNs = 13 * SECOND;

        if (base + 1 == machine.plan().lastStep()) {
            finishLastStep();
        } else {
            reportStable(base, base);
        }

        assertThat(effects.events(Type.RECOVERED))
                .containsExactly(new RunNotice(Type.RECOVERED, 2, "", base + 1, ReasonCode.RECOVERED.of(), 3));
    }

    @ParameterizedTest
    @ValueSource(longs = {1, 7})
    void shouldFailAtTheThirdCrashInARowAndNameTheStep(long step) {
        trainTo(step, A, B);
        crashSpare(2);
        assertThat(machine.phase()).isEqualTo(Phase.RUNNING);

        crashSpare(1);
        answerStop(StopReport.empty(), A, B);

        assertThat(effects.all(Failed.class))
                .containsExactly(new Failed(ReasonCode.WORKERS_CRASH.of(3, step, D.worker(), CRASH)));
    }

    @Test
    void shouldNameStepOneIfWorkersCrashBeforeTheFirstGeneration() {
        reach(Phase.FINDING_BASE);

        crashSpare(3);

        assertThat(effects.all(Failed.class))
                .containsExactly(new Failed(ReasonCode.WORKERS_CRASH.of(3, 1, D.worker(), CRASH)));
    }

    @Test
    void shouldNotCountCrashesOfAWaitingRunOrOfUnregisteredWorkers() {
        crashSpare(3);
        reach(Phase.RUNNING);

        crashSpare(2);
        machine.onCrashed(C, CRASH, nowNs);

        assertThat(machine.phase()).isEqualTo(Phase.RUNNING);
    }

    @Test
    void shouldLeaveASilentMemberToItsNodeAndRememberItsState() {
        trainTo(7, A, B);
        Reason silence = ReasonCode.NO_HEARTBEAT.of(4);

        advanceTime(60, member -> member.equals(A) ? busy(Activity.COMPUTING) : null);

        assertThat(effects.log)
                .containsExactly(
                        event(Type.EXPELLED, 1, B, 6, silence),
                        new ExpelIfSilent(B, silence),
                        event(Type.STOPPING, 1, 6, ReasonCode.WORKER_LOST.of(B.worker(), silence)),
                        new Stop(A, 1));
        assertThat(machine.possibleHolders()).containsExactlyInAnyOrder(A.worker(), B.worker());
        assertThat(machine.changes().isStoppingWithoutTimeout()).isTrue();
    }

    @Test
    void shouldRestartAHungMemberAndNotWaitForItsState() {
        trainTo(7, A, B);

        advanceTime(
                60, member -> member.equals(A) ? busy(Activity.COMPUTING) : new Progress(Activity.COMPUTING, 1, 1, 0));

        assertThat(effects.all(Expel.class))
                .containsExactly(new Expel(B, ReasonCode.NO_PROGRESS.of(4, Activity.COMPUTING.reason())));
        assertThat(machine.isRegistered(B)).isFalse();
        assertThat(machine.possibleHolders()).isEmpty();
    }

    @ParameterizedTest
    @CsvSource({"499, WAITING", "500, RUNNING"})
    void shouldNotCountItsOwnPausesAsSilence(long tickMs, Phase expected) {
        trainTo(7, A, B);

        for (int i = 0; i < 40; i++) {
            tickAfter(tickMs * MILLISECOND);
        }

        assertThat(machine.phase()).isEqualTo(expected);
    }

    @Test
    void shouldCollectComplaintsForTheirFullTimeDespiteItsOwnPause() {
        trainTo(7, A, B);
        tickAfter(0);
        send(A, new StepNotice.Overdue(1, 8, List.of(1)));

        tickAfter(10 * SECOND);
        tickAfter(299 * MILLISECOND);
        assertThat(machine.phase()).isEqualTo(Phase.RUNNING);
        tickAfter(MILLISECOND);

        assertThat(causes(Type.STOPPING)).containsExactly(ReasonCode.STEP_LATE.of(8));
    }

    /** Giving up a step on a slow link may cost a worker its state. */
    @ParameterizedTest
    @CsvSource({"b, 1, RUNNING", "b, 2, STOPPING", "a, 1, STOPPING"})
    void shouldWaitForASlowLinkOnlyIfOneOfSeveralMachinesHasTheOnlyCopy(String node, int replicas, Phase expected) {
        useSettings(recipe().replicas(replicas));
        trainTo(7, A, new Member(new WorkerId(node, 1), 1));

        advanceTime(20, member -> Progress.NONE.plusReceived(nowNs));

        assertThat(machine.phase()).isEqualTo(expected);
    }

    @Test
    void shouldNotWaitForASlowLinkIfAnyOneOfThreeMachinesCanBeLost() {
        useSettings(recipe().workers(3).buckets(10, 10, 10));
        trainTo(7, A, B, C);

        advanceTime(20, member -> Progress.NONE.plusReceived(nowNs));

        assertThat(machine.phase()).isEqualTo(Phase.STOPPING);
    }
}
