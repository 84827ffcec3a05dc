package org.steelworks.core.run.machine;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.steelworks.core.device.DeviceHistory;
import org.steelworks.core.generation.AuditPlan;
import org.steelworks.core.generation.AuditPlan.Mode;
import org.steelworks.core.id.WorkerId;
import org.steelworks.core.reason.Reason;
import org.steelworks.core.reason.ReasonCode;
import org.steelworks.core.run.machine.AuditRecord.Span;
import org.steelworks.core.run.machine.CoordinatorMachine.Phase;
import org.steelworks.core.run.machine.RunNotice.Type;
import org.steelworks.core.step.StepMachine;

/** What a run does with the results of its audits; see docs/guides/faulty-devices.md. */
class AuditVerdictsTest extends AuditFixture {
    private static final WorkerId W1 = new WorkerId("n", 1);
    private static final Reason DISPUTE = ReasonCode.AUDIT_DISPUTED.of("n/w0, n/w1", 24);

    /** Lets {@code n/w1} fail the audit of step 32 and the two votes that follow. */
    private void outvoteSecondWorker() {
        reportAudit(32, mismatch(0, 1));
        for (int vote = 0; vote < 2; vote++) {
            assertThat(regroupAt(31)).isEqualTo(new AuditPlan(Mode.VOTE, 32, 8));
            assertThat(effects.all(PortCall.OnFinding.class)).isEmpty();
            reportAudit(32, outvoted(1));
        }
    }

    private void join(int slot) {
        members.add(member(slot, 1));
        machine.onRegistered(member(slot, 1), 0, nowNs);
    }

    @ParameterizedTest
    @CsvSource({"true, 8, 8", "false, 8, 7", "false, 100, 100"})
    void shouldVouchOnceForACleanAuditAndKeepTraining(boolean coversOwnStep, long step, long vouchedStep) {
        start(2, recipe().audits(new AuditSettings(8, coversOwnStep, true)));
        effects.clear();

        reportAudit(step, CLEAN);

        List<Span> unchecked = List.of(open(0, vouchedStep + 1), open(1, vouchedStep + 1));
        assertThat(effects.log)
                .containsExactly(
                        new PortCall.OnCleanAudit(vouchedStep),
                        new PortCall.StoreAudits(new AuditRecord(
                                step,
                                unchecked,
                                List.of(),
                                List.of(),
                                List.of(),
                                List.of(),
                                null,
                                0,
                                false,
                                DeviceHistory.EMPTY)),
                        new PortCall.PublishEvent(notice(Type.AUDITED, step, ReasonCode.AUDIT_CLEAN.of(2, step))));
        assertThat(machine.phase()).isEqualTo(Phase.RUNNING);
    }

    @Test
    void shouldCountACleanAuditOfAStepThatTheNextGenerationRepeats() {
        trainPastACleanAudit(3);
        reportAudit(32, CLEAN);
        lose(2);
        regroupAt(31);

        reportAudit(32, CLEAN);

        assertThat(causes(Type.AUDITED))
                .containsExactly(ReasonCode.AUDIT_CLEAN.of(3, 32), ReasonCode.AUDIT_CLEAN.of(2, 32));
    }

    @Test
    void shouldRecordTheStepsOfAWorkerThatMissedTheAuditAsUnverified() {
        trainPastACleanAudit(3);
        lose(2);
        regroupAt(31);

        reportAudit(32, CLEAN);

        assertThat(effects.audits.unverified()).containsExactly(span(2, 25, 31));
        assertThat(effects.events(Type.UNVERIFIED))
                .containsExactly(
                        RunNotice.of(Type.UNVERIFIED, 2, "n/w2", 31, ReasonCode.AUDIT_MISSED.of(25, 31, "n/w2")));
    }

    @Test
    void shouldMarkAMismatchAndVoteWithoutRaisingAnAlert() {
        trainPastACleanAudit(3);

        reportAudit(32, mismatch(1, 2));

        assertThat(effects.audits.disputed()).containsExactly(span(1, 25, 32), span(2, 25, 32));
        assertThat(effects.events).containsExactly(notice(Type.STOPPING, 30, ReasonCode.AUDIT_REPEATED.of(32)));
    }

    @Test
    void shouldRollBackToTheLastCleanAuditOfAWorkerThatIsRepeatedlyOutvoted() {
        trainPastACleanAudit(3);

        outvoteSecondWorker();

        Reason reason = ReasonCode.AUDIT_FAULTY.of(W1, 32, 24);
        assertRollsBack(new PendingRollback(24, reason, List.of()));
        assertThat(effects.audits.faulty()).containsExactly("n/w1");
        assertThat(effects.audits.superseded()).containsExactly(span(1, 25, 31));
        assertThat(effects.audits.disputed()).isEmpty();
        assertThat(effects.log).endsWith(new PortCall.OnFinding(W1, reason), new PortCall.StoreAudits(effects.audits));
    }

    @Test
    void shouldExcludeTheBlamedWorkerBeforeTheChapterAndRefuseItUntilItIsAdmitted() {
        trainPastACleanAudit(3);
        outvoteSecondWorker();

        machine.verdicts().excludeBlamedWorkers();
        assertThat(effects.all(PortCall.ExcludeFaulty.class))
                .containsExactly(new PortCall.ExcludeFaulty(member(1, 1), ReasonCode.AUDIT_FAULTY.of(W1, 32, 24)));
        machine.verdicts().onChapter(20, () -> {});
        machine.onRegistered(member(1, 2), 0, nowNs);
        assertThat(machine.isRegistered(member(1, 2))).isFalse();

        machine.verdicts().admit(W1);

        assertThat(effects.audits.faulty()).isEmpty();
        machine.onRegistered(member(1, 2), 0, nowNs);
        assertThat(machine.isRegistered(member(1, 2))).isTrue();
    }

    @Test
    void shouldStartWithoutWaitingForAWorkerThatTheStoredRecordRefuses() {
        useSettings(recipe().workers(3).audits(EVERY_8));
        machine.takeover()
                .audits(new AuditRecord(
                        0, List.of(), List.of(), List.of(), List.of(), List.of("n/w1"), null, 0, true, null));

        join(0);
        assertThat(machine.phase()).isEqualTo(Phase.WAITING);
        join(2);

        assertThat(machine.phase()).isEqualTo(Phase.STOPPING);
    }

    @Test
    void shouldContinueWithADisputeAfterTwoCleanVotes() {
        trainPastACleanAudit(3);
        reportAudit(32, mismatch(0, 1));
        for (int vote = 0; vote < 2; vote++) {
            assertThat(regroupAt(31).mode()).isEqualTo(Mode.VOTE);
            reportAudit(32, CLEAN);
        }

        assertThat(effects.events(Type.DISPUTED)).containsExactly(notice(Type.DISPUTED, 32, DISPUTE));
        assertThat(causes(Type.STOPPING)).endsWith(ReasonCode.TRAINING_RESUMES.of(31));
        assertThat(effects.all(PortCall.OnCleanAudit.class)).isEmpty();
        assertThat(machine.verdicts().wantsVoter()).isFalse();
        assertThat(regroupAt(31)).isEqualTo(new AuditPlan(Mode.PERIODIC, 40, 8));
        reportAudit(40, CLEAN);
        assertThat(causes(Type.DISPUTED)).hasSize(1);
        assertThat(machine.departures().caveat()).isEqualTo(DISPUTE);
    }

    @Test
    void shouldRaiseADisputeOnceIfTheRunShrinksBeforeItsVote() {
        trainPastACleanAudit(3);
        reportAudit(32, mismatch(0, 1));
        lose(2);
        assertThat(regroupAt(31)).isEqualTo(new AuditPlan(Mode.PERIODIC, 32, 8));

        reportAudit(32, CLEAN);
        reportAudit(40, CLEAN);

        assertThat(effects.events(Type.DISPUTED)).containsExactly(notice(Type.DISPUTED, 32, DISPUTE));
    }

    @Test
    void shouldContinueWithADisputeBetweenTwoWorkersIfNoVoterComes() {
        trainPastACleanAudit(2);

        reportAudit(32, mismatch(0, 1));

        assertThat(effects.events(Type.DISPUTED)).containsExactly(notice(Type.DISPUTED, 32, DISPUTE));
        assertThat(machine.verdicts().wantsVoter()).isTrue();
        assertThat(regroupAt(31)).isEqualTo(new AuditPlan(Mode.PERIODIC, 40, 8));
    }

    @Test
    void shouldWaitForAnExpectedVoterAndReleaseItAfterACleanVote() {
        trainPastACleanAudit(2);
        reportAudit(32, mismatch(0, 1));
        machine.verdicts().expectVoter(true);
        reportAllStoppedAt(31, 1);
        assertThat(machine.phase()).isEqualTo(Phase.STOPPING);

        join(2);
        assertThat(regroupAt(31)).isEqualTo(new AuditPlan(Mode.VOTE, 32, 8));
        reportAudit(32, CLEAN);

        assertThat(machine.verdicts().wantsVoter()).isFalse();
        assertThat(effects.audits.disputed()).containsExactly(span(0, 25, 32), span(1, 25, 32));
    }

    @ParameterizedTest
    @ValueSource(strings = {"no dispute", "stop", "lone worker", "voter gone"})
    void shouldNotWaitForAVoterThatCannotHelp(String circumstance) {
        trainPastACleanAudit(2);
        machine.verdicts().expectVoter(true);
        reportAudit(32, circumstance.equals("no dispute") ? CLEAN : mismatch(0, 1));
        switch (circumstance) {
            case "stop" -> machine.departures().onStopped(ReasonCode.STOP_REQUESTED.of(), nowNs);
            case "lone worker" -> lose(1);
            case "voter gone" -> machine.verdicts().expectVoter(false);
            default -> machine.onDataChanged(nowNs);
        }

        reportAllStoppedAt(31, 1);

        assertThat(machine.phase()).isEqualTo(Phase.JOURNALING);
    }

    @Test
    void shouldAuditAWorkerBeforeItLeaves() {
        start(3, recipe().replicas(3).audits(EVERY_8));
        decide(3);
        machine.departures().onLeaving(member(2, 1), ReasonCode.SCALED_DOWN.of(), nowNs);
        machine.onTick(nowNs);
        machine.onTick(nowNs);
        assertThat(causes(Type.STOPPING)).containsExactly(ReasonCode.AUDIT_DUE.of());
        assertThat(regroupAt(3)).isEqualTo(new AuditPlan(Mode.CHECK, 4, 8));
        machine.onTick(nowNs);
        assertThat(machine.isRegistered(member(2, 1))).isTrue();

        reportAudit(4, CLEAN);

        assertThat(effects.all(PortCall.OnCleanAudit.class)).containsExactly(new PortCall.OnCleanAudit(3));
        assertThat(effects.audits.lastCleanStep()).isEqualTo(4);
        assertThat(effects.events(Type.DISPUTED)).isEmpty();
        assertThat(effects.all(PortCall.Release.class))
                .containsExactly(new PortCall.Release(
                        member(2, 1), ReasonCode.SCALED_DOWN.of().english()));
    }

    @Test
    void shouldKeepALeavingWorkerForTheVote() {
        trainPastACleanAudit(3);
        machine.departures().onLeaving(member(1, 1), ReasonCode.SCALED_DOWN.of(), nowNs);

        outvoteSecondWorker();

        assertThat(effects.all(PortCall.Release.class)).isEmpty();
    }

    @Test
    void shouldReleaseAWaitingWorkerWhenNoStepIsLeftToAudit() {
        start(3, recipe().replicas(3).audits(EVERY_8));
        machine.departures().onLeaving(member(2, 1), ReasonCode.SCALED_DOWN.of(), nowNs);
        decide(100);

        machine.onTick(nowNs);

        assertThat(machine.isRegistered(member(2, 1))).isFalse();
    }

    @ParameterizedTest
    @ValueSource(strings = {"stop", "no workers", "full disk", "failed"})
    void shouldNotWaitForAnAuditThatCannotHappen(String circumstance) {
        start(2, recipe().lastStep(10_000).audits(EVERY_8));
        decide(StepMachine.MAX_UNRECORDED_STEPS);
        assertThat(machine.verdicts().canAudit()).isTrue();

        switch (circumstance) {
            case "stop" -> machine.departures().onStopped(ReasonCode.STOP_REQUESTED.of(), nowNs);
            case "no workers" -> List.of(0, 1).forEach(this::lose);
            case "full disk" -> machine.onStorageBlocked(DISK_FULL);
            default -> machine.departures().fail(Reason.plain("a fatal error"));
        }

        assertThat(machine.verdicts().canAudit()).isFalse();
    }
}
