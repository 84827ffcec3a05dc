package org.steelworks.core.run.machine;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.steelworks.core.generation.AuditPlan;
import org.steelworks.core.generation.AuditPlan.Mode;
import org.steelworks.core.generation.Base;
import org.steelworks.core.generation.StopReport;
import org.steelworks.core.protocol.StepNotice;
import org.steelworks.core.reason.Reason;
import org.steelworks.core.reason.ReasonCode;
import org.steelworks.core.run.machine.CoordinatorMachine.Phase;
import org.steelworks.core.run.machine.RunNotice.Type;

/** The result of an audit reaches the coordinator after it has begun to stop the generation. */
class LateAuditTest extends AuditFixture {
    private final PendingRollback weightsDiffer =
            new PendingRollback(20, ReasonCode.AUDIT_WEIGHTS_DIFFER.of("n/w1", 31), List.of(member(1, 1)));

    @Test
    void shouldCountACleanAuditWhileTheGenerationStops() {
        trainPastACleanAudit(2);
        interrupt();

        reportAudit(32, CLEAN);

        assertThat(effects.audits.lastCleanStep()).isEqualTo(32);
        assertThat(regroupAt(32)).isEqualTo(new AuditPlan(Mode.PERIODIC, 40, 8));
    }

    @Test
    void shouldRaiseALateMismatchOnceAndVoteOnIt() {
        trainPastACleanAudit(3);
        interrupt();

        reportAudit(32, mismatch(1, 2));

        assertThat(effects.audits.disputed()).containsExactly(span(1, 25, 32), span(2, 25, 32));
        assertThat(effects.events(Type.DISPUTED))
                .containsExactly(notice(Type.DISPUTED, 32, ReasonCode.AUDIT_DISPUTED.of("n/w1, n/w2", 24)));
        assertThat(regroupAt(31)).isEqualTo(new AuditPlan(Mode.VOTE, 32, 8));
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void shouldRollBackDifferentWeightsInsteadOfSavingThemForAStop(boolean alreadySaved) {
        trainPastACleanAudit(3);
        if (alreadySaved) {
            machine.onPublished(31, nowNs);
        }
        machine.departures().onStopped(ReasonCode.STOP_REQUESTED.of(), nowNs);

        reportAudit(32, otherWeights(1));
        reportAllStoppedAt(31, 1);
        machine.changes().onJournaled(2, nowNs);

        assertRollsBack(weightsDiffer);
        assertThat(causes(Type.DIFFERS)).containsExactly(weightsDiffer.reason());
        machine.verdicts().onChapter(20, () -> {});
        assertThat(effects.all(PortCall.Ended.class)).containsExactly(new PortCall.Ended(20, false));
    }

    @Test
    void shouldRollBackDifferentWeightsAlthoughTheirWorkerHasLeft() {
        trainPastACleanAudit(3);
        lose(1);

        reportAudit(32, otherWeights(1));
        journalPlanAt(31);

        assertRollsBack(weightsDiffer);
    }

    @Test
    void shouldVoteBeforeItRollsBackDifferentWeights() {
        trainPastACleanAudit(3);
        interrupt();

        reportAudit(32, otherWeights(1));
        assertThat(regroupAt(31)).isEqualTo(new AuditPlan(Mode.VOTE, 32, 8));
        reportAudit(32, CLEAN);

        assertRollsBack(weightsDiffer);
    }

    @Test
    void shouldKeepTheStoredRollbackOfAnEarlierCoordinator() {
        trainPastACleanAudit(3);
        machine.verdicts()
                .onDoubt(new PendingRollback(5, Reason.plain("a finding"), List.of()), List.of(), 30, List.of(), nowNs);
        restartCoordinator(recipe().workers(3).audits(EVERY_8), 30, 0);
        machine.takeover().audits(effects.audits);

        reportAudit(32, otherWeights(1));

        assertThat(effects.audits.rollback()).isEqualTo(new AuditRecord.Rollback(5, "a finding"));
    }

    @Test
    void shouldRepeatAnAuditWhoseResultArrivesAfterTheNextPlan() {
        trainPastACleanAudit(3);
        interrupt();
        reportAllStoppedAt(31, 1);

        reportFromAll(new StepNotice.Audited(1, 32, mismatch(0, 1), 40));
        machine.changes().onJournaled(2, nowNs);
        reportFromAll(new StepNotice.Audited(1, 32, CLEAN, 40));

        assertThat(machine.plan().audit()).isEqualTo(new AuditPlan(Mode.PERIODIC, 32, 8));
        assertThat(effects.audits.unchecked()).containsExactly(open(0, 25), open(1, 25), open(2, 25));
    }

    @Test
    void shouldAuditAtOnceOnResumeIfTheResultArrivedAfterTheRunHadEnded() {
        trainPastACleanAudit(3);
        machine.onPublished(31, nowNs);
        machine.departures().onStopped(ReasonCode.STOP_REQUESTED.of(), nowNs);
        reportAllStoppedAt(31, 1);
        assertThat(machine.phase()).isEqualTo(Phase.ENDED);
        effects.clear();

        reportAudit(32, mismatch(0, 1));

        assertThat(effects.log).isEmpty();
        assertThat(effects.audits.rollbackSteps(false)).containsExactly(24L);
        machine = new CoordinatorMachine(recipe().workers(3).audits(EVERY_8).build(), effects, 31, 31);
        machine.takeover().audits(effects.audits);
        members.forEach(member -> machine.onRegistered(member, 0, nowNs));
        members.forEach(member -> machine.changes().onStopReport(member, 0, StopReport.empty(), nowNs));
        machine.changes().onBaseFound(Base.checkpoint(31, 31, "step-31"), Reason.NONE, nowNs);
        machine.changes().onJournaled(1, nowNs);
        assertThat(machine.plan().audit()).isEqualTo(new AuditPlan(Mode.PERIODIC, 32, 8));
        assertThat(effects.audits.unchecked()).containsExactly(open(0, 25), open(1, 25), open(2, 25));
    }

    @Test
    void shouldIgnoreResultsAboutStateThatIsRolledBack() {
        trainPastACleanAudit(3);
        machine.verdicts()
                .onDoubt(
                        new PendingRollback(24, Reason.plain("a finding"), List.of()), List.of(), 30, List.of(), nowNs);
        effects.clear();
        reportAudit(32, CLEAN);
        assertThat(effects.log).isEmpty();

        machine.verdicts().onChapter(20, () -> {});
        effects.clear();
        reportAudit(32, CLEAN);

        assertThat(effects.log).isEmpty();
    }
}
