package org.steelworks.core.run.machine;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.steelworks.core.generation.AuditPlan;
import org.steelworks.core.generation.AuditPlan.Mode;
import org.steelworks.core.generation.AuditResult;
import org.steelworks.core.id.WorkerId;
import org.steelworks.core.protocol.StepNotice;
import org.steelworks.core.reason.Reason;
import org.steelworks.core.reason.ReasonCode;
import org.steelworks.core.run.machine.AuditRecord.Span;
import org.steelworks.core.run.machine.RunNotice.Type;

/** Replicas or replays that differ, and the findings of other jobs; see decision 38 and docs/reference/faulty-devices.md. */
class RollbackVerdictsTest extends AuditFixture {
    private static final Reason MISMATCH = Reason.plain("step 27 differs");
    private static final Reason FINDING = Reason.plain("another job found the device faulty");

    /** The last successful comparison was after step 20, so only a checkpoint before that step is trusted. */
    private final PendingRollback replicasDiffer = new PendingRollback(
            19, ReasonCode.WEIGHTS_DIFFER.of("n/w1", "n/w0", 5, 30, 20), List.of(member(1, 1), member(0, 1)));

    private void reportDifferingReplica(int primary) {
        machine.onNotice(member(1, 1), new StepNotice.Differs(machine.generationNumber(), 30, 5, primary), nowNs);
    }

    private void doubtStepsAfter(long lastGoodStep) {
        machine.verdicts()
                .onDoubt(
                        new PendingRollback(lastGoodStep, FINDING, List.of()),
                        List.of("n/w1", "x/w0"),
                        30,
                        List.of(new WorkerId("n", 1)),
                        nowNs);
    }

    @ParameterizedTest
    @CsvSource({"2, 8", "3, -1"})
    void shouldRollBackDifferingReplicasAtOnceIfNoVoteIsPossible(int workers, long every) {
        start(workers, recipe().audits(new AuditSettings(every, true, true)));
        decide(30);

        reportDifferingReplica(0);

        assertRollsBack(replicasDiffer);
    }

    @Test
    void shouldRollBackDifferingReplicasAtOnceIfNoStepIsLeftForAVote() {
        start(3, recipe().lastStep(30).audits(EVERY_8));
        decide(30);

        reportDifferingReplica(0);

        assertRollsBack(replicasDiffer);
    }

    /** The next generation would not find the difference again, because the wrong copy has left. */
    @ParameterizedTest
    @CsvSource({"2, 8", "3, -1"})
    void shouldRollBackDifferingReplicasThatAreReportedWhileTheGenerationStops(int workers, long every) {
        start(workers, recipe().audits(new AuditSettings(every, true, true)));
        decide(30);
        lose(1);

        reportDifferingReplica(0);
        reportDifferingReplica(0);
        journalPlanAt(31);

        assertRollsBack(replicasDiffer);
        assertThat(causes(Type.DIFFERS)).containsExactly(replicasDiffer.reason());
    }

    @Test
    void shouldNotSaveDifferingReplicasForAStop() {
        trainPastACleanAudit(2);
        machine.departures().onStopped(ReasonCode.STOP_REQUESTED.of(), nowNs);

        reportDifferingReplica(0);
        reportAllStoppedAt(31, 1);
        machine.changes().onJournaled(2, nowNs);

        assertRollsBack(replicasDiffer);
    }

    @Test
    void shouldIgnoreAReportAboutAPrimaryThatIsNoMember() {
        trainPastACleanAudit(2);

        reportDifferingReplica(2);

        assertThat(effects.log).isEmpty();
    }

    @Test
    void shouldRollBackDifferingReplicasEvenAfterACleanVote() {
        trainPastACleanAudit(3);
        reportDifferingReplica(0);
        assertThat(causes(Type.STOPPING)).containsExactly(replicasDiffer.reason());
        assertThat(effects.audits.trustAt(20).isDoubtful()).isTrue();
        reportAudit(32, CLEAN);
        assertThat(regroupAt(31)).isEqualTo(new AuditPlan(Mode.VOTE, 32, 8));

        reportAudit(32, CLEAN);

        assertRollsBack(replicasDiffer);
        assertThat(effects.all(PortCall.OnCleanAudit.class)).isEmpty();
    }

    @Test
    void shouldReturnToTheEarlierStepIfTheVoteOnDifferingReplicasBlamesAWorker() {
        trainPastACleanAudit(3);
        reportDifferingReplica(0);

        for (int vote = 0; vote < 2; vote++) {
            regroupAt(31);
            reportAudit(32, new AuditResult(List.of(1), List.of(1), 3, List.of(1)));
        }

        assertRollsBack(new PendingRollback(19, ReasonCode.AUDIT_FAULTY.of("n/w1", 32, 19), List.of()));
        assertThat(effects.audits.superseded()).containsExactly(span(1, 20, 31));
    }

    @ParameterizedTest
    @CsvSource({"32, 20", "8, 0"})
    void shouldRollBackBeyondOneComparisonIfAnAuditFindsDifferentWeights(long step, long lastGoodStep) {
        start(4);
        decide(step - 1);

        reportAudit(step, otherWeights(1, 3));

        Reason reason = ReasonCode.AUDIT_WEIGHTS_DIFFER.of("n/w1, n/w3", step - 1);
        assertRollsBack(new PendingRollback(lastGoodStep, reason, List.of(member(1, 1), member(3, 1))));
        assertThat(effects.events(Type.DIFFERS))
                .containsExactly(RunNotice.of(Type.DIFFERS, 1, "n/w1", step - 2, reason));
        assertThat(effects.audits.lastCleanStep()).isZero();
    }

    @Test
    void shouldSupersedeTheUnauditedStepsIfAReplayDiffersInARunThatHasHadThreeWorkers() {
        trainPastACleanAudit(3);

        assertThat(machine.verdicts().onReplayMismatch(MISMATCH, nowNs)).isTrue();
        assertThat(machine.verdicts().onReplayMismatch(Reason.plain("step 28 differs"), nowNs))
                .isTrue();

        Reason reason = ReasonCode.AUDIT_REPLAY_DIFFERS.of(MISMATCH, 24);
        assertRollsBack(new PendingRollback(24, reason, List.of()));
        assertThat(effects.events).containsExactly(notice(Type.DISPUTED, 24, reason));
    }

    @Test
    void shouldReturnToTheEarlierStepIfAReplayDiffersDuringAVote() {
        trainPastACleanAudit(3);
        reportDifferingReplica(0);

        machine.verdicts().onReplayMismatch(MISMATCH, nowNs);

        assertRollsBack(new PendingRollback(19, ReasonCode.AUDIT_REPLAY_DIFFERS.of(MISMATCH, 19), List.of()));
    }

    @ParameterizedTest
    @CsvSource({"false, 8, true", "true, -1, true", "true, 8, false"})
    void shouldNotRepairAReplayWithoutAQuorumAuditsAndRepeatableSteps(
            boolean hadQuorum, long every, boolean repeatable) {
        useSettings(recipe().audits(new AuditSettings(every, true, repeatable)));
        machine.takeover()
                .audits(new AuditRecord(
                        0, List.of(), List.of(), List.of(), List.of(), List.of(), null, 0, hadQuorum, null));
        startRun(member(0, 1), member(1, 1));
        effects.clear();

        assertThat(machine.verdicts().onReplayMismatch(MISMATCH, nowNs)).isFalse();

        assertThat(effects.log).isEmpty();
    }

    @Test
    void shouldNotRepairAReplayAfterTheRunHasEnded() {
        trainPastACleanAudit(3);
        machine.departures().fail(Reason.plain("a fatal error"));

        assertThat(machine.verdicts().onReplayMismatch(MISMATCH, nowNs)).isFalse();
    }

    @Test
    void shouldSupersedeTheStepsThatAnotherJobsFindingConcerns() {
        trainPastACleanAudit(3);

        doubtStepsAfter(26);

        assertRollsBack(new PendingRollback(26, FINDING, List.of()));
        assertThat(effects.audits.superseded()).containsExactly(span(1, 27, 30), new Span("x/w0", 27, 30L));
        assertThat(effects.audits.faulty()).containsExactly("n/w1");
    }

    @ParameterizedTest
    @ValueSource(longs = {18, 19, 20})
    void shouldChooseTheEarlierRollbackIfAFindingArrivesDuringAVote(long lastGoodStep) {
        trainPastACleanAudit(3);
        reportDifferingReplica(0);

        doubtStepsAfter(lastGoodStep);

        assertRollsBack(lastGoodStep > 19 ? replicasDiffer : new PendingRollback(lastGoodStep, FINDING, List.of()));
    }

    @Test
    void shouldPublishNoCheckpointAndSendNoPlanOfSuspectState() {
        trainPastACleanAudit(3);
        machine.onDataChanged(nowNs);
        reportAllStoppedAt(31, 1);

        doubtStepsAfter(26);
        effects.clear();
        reportPart(member(0, 1), 30);
        machine.changes().onJournaled(2, nowNs);

        assertThat(effects.log).isEmpty();
    }

    @Test
    void shouldRestartTheSuspectsAndReleaseTheOthersWhenTheChapterBegins() {
        start(3, recipe());
        decide(30);
        reportDifferingReplica(0);
        effects.clear();

        machine.verdicts().onChapter(10, () -> {});

        assertThat(effects.calls).containsExactly("expel 0", "expel 1", "release 2");
        assertThat(machine.verdicts().pendingRollback()).isNull();
        assertThat(machine.lastAcceptedStep()).isEqualTo(10);
        assertThat(effects.audits.rollback()).isNull();
    }

    @Test
    void shouldEndAtTheChaptersStepIfAStopWasRequestedDuringTheRollback() {
        trainPastACleanAudit(3);
        doubtStepsAfter(26);
        machine.departures().onStopped(ReasonCode.STOP_REQUESTED.of(), nowNs);

        machine.verdicts().onChapter(20, () -> {});

        assertThat(effects.all(PortCall.Ended.class)).containsExactly(new PortCall.Ended(20, false));
    }

    @Test
    void shouldBeginAChapterWithoutARollbackOnlyWhileNoWorkerIsRegistered() {
        machine.verdicts().onChapter(10, () -> {});
        assertThat(machine.lastAcceptedStep()).isEqualTo(10);

        machine.onRegistered(member(0, 1), 0, nowNs);

        assertThatThrownBy(() -> machine.verdicts().onChapter(5, () -> {})).isInstanceOf(IllegalStateException.class);
    }

    @Test
    void shouldBeginNoChapterAfterTheRunHasEnded() {
        machine.departures().fail(Reason.plain("a fatal error"));

        assertThatThrownBy(() -> machine.verdicts().onChapter(5, () -> {})).isInstanceOf(IllegalStateException.class);
    }
}
