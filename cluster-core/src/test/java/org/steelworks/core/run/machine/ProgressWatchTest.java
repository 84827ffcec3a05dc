package org.steelworks.core.run.machine;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.steelworks.core.generation.Member;
import org.steelworks.core.id.WorkerId;
import org.steelworks.core.progress.Activity;
import org.steelworks.core.progress.Progress;
import org.steelworks.core.protocol.StepNotice;
import org.steelworks.core.reason.Reason;
import org.steelworks.core.reason.ReasonCode;
import org.steelworks.core.run.machine.RunNotice.Type;
import org.steelworks.core.step.StepMachine;

/** The limits and events come from docs/internals/liveness.md. */
class ProgressWatchTest extends TrainingFixture {
    private static final Reason STEP_7_LATE = ReasonCode.STEP_LATE.of(7);

    /** Decides step 6 at 100 s, which ends the longer limits of the first steps. */
    private void trainToStep6(int workers) {
        nowNs = 90 * SECOND;
        start(workers, recipe().lastStep(10_000));
        nowNs = 100 * SECOND;
        decide(6);
        effects.clear();
    }

    private double work(double seconds) {
        return advanceTime(seconds, member -> busy(Activity.COMPUTING));
    }

    private void complain(int slot, Integer... missing) {
        machine.onNotice(
                member(slot, 1), new StepNotice.Overdue(machine.generationNumber(), 7, List.of(missing)), nowNs);
    }

    private void heartbeat(Member member, long generation, Progress progress, List<Integer> missing) {
        machine.onNotice(member, new StepNotice.Heartbeat(generation, progress, -1, missing), nowNs);
    }

    /** Runs {@code messages} four times a second until the phase changes, and returns the elapsed seconds. */
    private double secondsUntilChange(Runnable messages) {
        return advanceTime(60, member -> {
            messages.run();
            return null;
        });
    }

    private void assertRecoversAfter(double seconds) {
        regroupAt(6);
        decide(6);
        nowNs = 200 * SECOND;
        decide(7);
        decide(8);
        assertThat(effects.events(Type.RECOVERED))
                .containsExactly(new RunNotice(Type.RECOVERED, 2, "", 7, ReasonCode.RECOVERED.of(), seconds));
    }

    @Test
    void shouldReplaceAllDeadWorkersAndMeasureTheRecoveryFromTheirLastMessage() {
        trainToStep6(4);

        advanceTime(60, member -> member.worker().slot() < 2 ? busy(Activity.COMPUTING) : null);

        Reason silence = ReasonCode.NO_HEARTBEAT.of(4);
        assertThat(effects.all(PortCall.ExpelIfSilent.class))
                .containsExactly(
                        new PortCall.ExpelIfSilent(member(2, 1), silence),
                        new PortCall.ExpelIfSilent(member(3, 1), silence));
        assertThat(causes(Type.STOPPING)).containsExactly(ReasonCode.WORKER_LOST.of("n/w2", silence));
        members.subList(2, 4).clear();
        assertRecoversAfter(100);
    }

    @Test
    void shouldMeasureTheRecoveryFromTheFirstOfSeveralFaults() {
        start(3, recipe());
        decide(6);
        lose(2);
        regroupAt(6);
        nowNs = 5 * SECOND;
        lose(1);
        regroupAt(6);
        nowNs = 8 * SECOND;

        decide(7);

        assertThat(effects.events(Type.RECOVERED))
                .extracting(RunNotice::recoverySeconds)
                .containsExactly(8.0);
    }

    @Test
    void shouldStopWaitingForAMissingWorkerOnceAStepIsDecidedWithoutIt() {
        trainToStep6(3);
        machine.onMissing(members.remove(2), UNREACHABLE, nowNs);
        regroupAt(6);
        assertThat(machine.possibleHolders()).contains(new WorkerId("n", 2));

        decide(7);

        assertThat(machine.possibleHolders()).isEmpty();
    }

    @Test
    void shouldSayWhatTheBusiestWorkerDoesAfter30SecondsAndThenEveryMinute() {
        trainToStep6(2);

        advanceTime(150, member -> busy(member.worker().slot() == 1 ? Activity.VALIDATING : Activity.IDLE));

        assertThat(effects.events)
                .containsExactlyElementsOf(Stream.of(30, 90, 150)
                        .map(seconds ->
                                notice(Type.WORKING, 6, ReasonCode.WORKING.of(seconds, Activity.VALIDATING.reason())))
                        .toList());
    }

    @Test
    void shouldReportAStateTransferFromTheStartOfItsGeneration() {
        trainToStep6(2);
        work(20);
        machine.onDataChanged(nowNs);
        journalPlanAt(7);

        advanceTime(45, member -> Progress.NONE.plusReceived(nowNs));

        assertThat(effects.events(Type.WORKING))
                .containsExactly(
                        notice(Type.WORKING, 7, ReasonCode.WORKING.of(30, ReasonCode.ACTIVITY_TRANSFERRING.of())));
    }

    @Test
    void shouldCountEachDecidedStepOnceTowardsTheFirstFive() {
        start(2, recipe());
        LongStream.rangeClosed(1, 4).forEach(this::decide);

        assertThat(advanceTime(60, this::idle)).isEqualTo(20);
    }

    @Test
    void shouldNotCallWorkersBusyThatAllWait() {
        start(2, recipe());

        assertThat(advanceTime(60, this::idle)).isEqualTo(40);

        assertThat(effects.events(Type.WORKING)).isEmpty();
    }

    @ParameterizedTest
    @CsvSource({"true, true, SAVING", "true, false, VALIDATING", "false, true, VALIDATING"})
    void shouldReportSavingOnlyWhileTheLastCheckpointIsPublished(
            boolean finished, boolean publishing, Activity expected) {
        start(2, recipe().lastStep(6));
        decide(6);
        if (finished) {
            finishLastStep();
        }
        if (publishing) {
            members.forEach(member -> reportPart(member, 6));
        }

        advanceTime(30, member -> busy(Activity.VALIDATING));

        assertThat(causes(Type.WORKING)).containsExactly(ReasonCode.WORKING.of(30, expected.reason()));
    }

    @Test
    void shouldNeitherBlameNorReportMembersThatWaitForTheDisk() {
        trainToStep6(2);
        decide(StepMachine.MAX_UNRECORDED_STEPS);
        machine.onStorageBlocked(DISK_FULL);

        assertThat(advanceTime(100, this::idle)).isEqualTo(100);

        assertThat(effects.events).isEmpty();
    }

    @Test
    void shouldReportEachMachineWithoutTcpOnce() {
        Member remote = new Member(new WorkerId("r", 0), 1);
        useSettings(recipe().workers(3));
        startRun(member(0, 1), remote, new Member(new WorkerId("r", 1), 1));
        Reason blocked = Reason.plain("connection refused");

        machine.onNotice(remote, new StepNotice.WithoutTcp(0, 0, blocked), nowNs);
        machine.onNotice(member(0, 1), new StepNotice.WithoutTcp(1, 1, blocked), nowNs);
        machine.onNotice(member(0, 1), new StepNotice.WithoutTcp(1, 2, blocked), nowNs);

        assertThat(effects.events(Type.NETWORK)).containsExactly(RunNotice.of(Type.NETWORK, 1, "r/w0", 0, blocked));
    }

    @Test
    void shouldExpelAtOnceAMemberThatAllOthersMiss() {
        trainToStep6(3);
        complain(0, 1);
        nowNs += SECOND / 10;

        complain(2, 1);

        Reason overdue = ReasonCode.STEP_OVERDUE.of(7).withDetail(ReasonCode.DATA_MISSING.of(List.of(1)));
        assertThat(effects.events)
                .containsExactly(
                        RunNotice.of(Type.OVERDUE, 1, "n/w0", 5, overdue),
                        RunNotice.of(Type.OVERDUE, 1, "n/w2", 5, overdue),
                        RunNotice.of(Type.EXPELLED, 1, "n/w1", 5, ReasonCode.FRAMES_MISSING.of(7)),
                        notice(Type.STOPPING, 5, STEP_7_LATE));
        members.remove(1);
        assertRecoversAfter(100);
        assertThat(causes(Type.EXPELLED)).hasSize(1);
    }

    @Test
    void shouldExpelOneEndOfABrokenLinkOnlyAfterASecondRound() {
        trainToStep6(2);
        complain(0, 1);
        assertThat(work(60)).isEqualTo(0.5);
        regroupAt(6);
        assertThat(causes(Type.GENERATION).get(0).details()).contains(ReasonCode.NOBODY_BLAMED.of());
        assertThat(work(2)).as("the complaint has ended with its generation").isEqualTo(2);

        complain(0, 1);
        work(60);
        reportAllStoppedAt(6, 2);

        assertThat(effects.all(PortCall.Expel.class))
                .containsExactly(new PortCall.Expel(member(1, 1), ReasonCode.LINK_BROKEN.of(2, 1)));
    }

    @Test
    void shouldBlameNobodyInAChangeThatNoTimeoutCaused() {
        trainToStep6(2);
        complain(0, 1);
        work(60);
        regroupAt(6);

        machine.onDataChanged(nowNs);
        regroupAt(6);

        assertThat(causes(Type.GENERATION).get(1).details()).doesNotContain(ReasonCode.NOBODY_BLAMED.of());
    }

    @Test
    void shouldBlameNobodyElseIfAWorkerDoesNotAnswerStop() {
        trainToStep6(3);
        complain(0, 1);
        work(60);
        regroupAt(6);
        complain(0, 1);
        work(60);

        members.remove(2);
        reportAllStoppedAt(6, 2);
        work(60);

        assertThat(effects.events(Type.EXPELLED)).extracting(RunNotice::worker).containsExactly("n/w2");
    }

    @Test
    void shouldForgetAComplaintWhenItsStepIsDecided() {
        trainToStep6(2);
        complain(0, 1);

        decide(7);

        assertThat(work(2)).isEqualTo(2);
    }

    @Test
    void shouldNotCountItsOwnPauseTowardsTheCollectionOfComplaints() {
        trainToStep6(2);
        machine.onTick(nowNs);
        complain(0, 1);

        nowNs += 20 * SECOND;

        assertThat(work(60)).isEqualTo(0.5);
    }

    @Test
    void shouldFindTheCauseOfAStandstillInTheMembersHeartbeats() {
        trainToStep6(3);

        double seconds = secondsUntilChange(() -> {
            members.forEach(member ->
                    heartbeat(member, 1, Progress.NONE, member.worker().slot() == 2 ? List.of() : List.of(2)));
            heartbeat(member(0, 1), 0, Progress.NONE, List.of());
        });

        assertThat(seconds).isEqualTo(3.5);
        assertThat(effects.all(PortCall.Expel.class))
                .containsExactly(new PortCall.Expel(member(2, 1), ReasonCode.FRAMES_MISSING.of(7)));
        assertThat(causes(Type.STOPPING)).containsExactly(STEP_7_LATE);
        members.remove(2);
        assertRecoversAfter(100);
    }

    @Test
    void shouldNotCountASpareWorkersLoadingAsProgress() {
        trainToStep6(3);
        members.add(member(3, 1));
        machine.onRegistered(member(3, 1), 0, nowNs);

        assertThat(advanceTime(60, member -> member.worker().slot() == 3 ? busy(Activity.LOADING) : Progress.NONE))
                .isEqualTo(3.5);
    }

    @Test
    void shouldLetTheHeartbeatLimitDecideIfAMemberIsSilentDuringAStandstill() {
        trainToStep6(2);
        advanceTime(2, this::idle);

        advanceTime(60, member -> member.worker().slot() == 0 ? Progress.NONE : null);

        assertThat(causes(Type.STOPPING))
                .containsExactly(ReasonCode.WORKER_LOST.of("n/w1", ReasonCode.NO_HEARTBEAT.of(4)));
    }

    @Test
    void shouldLetTheHeartbeatLimitDecideIfAMemberIsSilentWhileAGenerationForms() {
        trainToStep6(2);
        machine.onDataChanged(nowNs);
        journalPlanAt(6);
        advanceTime(8, this::idle);

        advanceTime(60, member -> member.worker().slot() == 0 ? Progress.NONE : null);

        assertThat(causes(Type.STOPPING)).endsWith(ReasonCode.WORKER_LOST.of("n/w1", ReasonCode.NO_HEARTBEAT.of(4)));
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void shouldExpelMembersThatAreNotReadyThreeTimesButPreferThoseThatNeverEntered(boolean allEntered) {
        trainToStep6(3);
        work(1);
        machine.onDataChanged(nowNs);

        for (int attempt = 0; attempt < 3; attempt++) {
            assertThat(effects.events(Type.EXPELLED)).isEmpty();
            journalPlanAt(6);
            long generation = machine.generationNumber();
            machine.onNotice(member(0, 1), new StepNotice.Ready(generation), nowNs);
            double seconds = secondsUntilChange(() -> members.forEach(member -> heartbeat(
                    member, allEntered || member.worker().slot() < 2 ? generation : 1, Progress.NONE, List.of())));
            assertThat(seconds).isEqualTo(10);
        }

        assertThat(causes(Type.STOPPING)).endsWith(ReasonCode.NOT_READY.of(List.of("n/w1", "n/w2")));
        assertThat(effects.all(PortCall.Expel.class))
                .containsExactlyElementsOf(members.subList(allEntered ? 1 : 2, 3).stream()
                        .map(member -> new PortCall.Expel(member, ReasonCode.NEVER_READY.of(10)))
                        .toList());
    }

    @Test
    void shouldReportFiveGenerationsForTheSameCauseOnlyIfNoStepLiesBetweenThem() {
        trainToStep6(2);
        for (long step : new long[] {6, 6, 7, 7, 7, 7, 7}) {
            assertThat(effects.events(Type.REPEATING)).isEmpty();
            decide(step);
            machine.onDataChanged(nowNs);
            regroupAt(step);
        }

        assertThat(effects.events(Type.REPEATING))
                .containsExactly(notice(Type.REPEATING, 7, ReasonCode.REPEATING.of(5, ReasonCode.DATA_CHANGED.of())));
    }

    @Test
    void shouldRequestATimedCheckpointAsFarAheadAsTheRecentStepRate() {
        start(2, recipe().saveEveryNs(10 * SECOND));
        decide(20);
        work(9.5);
        decide(23);

        work(0.5);

        assertThat(effects.all(PortCall.Save.class))
                .extracting(PortCall.Save::step)
                .containsExactly(27L, 27L);
    }
}
