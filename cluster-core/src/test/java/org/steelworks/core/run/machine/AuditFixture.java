package org.steelworks.core.run.machine;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import org.steelworks.core.generation.AuditResult;
import org.steelworks.core.protocol.StepNotice;
import org.steelworks.core.run.machine.AuditRecord.Span;
import org.steelworks.core.run.machine.CoordinatorMachine.Phase;

/** An audited run, and the results with which tests lead it to a verdict. */
abstract class AuditFixture extends TrainingFixture {
    static final AuditResult CLEAN = new AuditResult(List.of(), List.of(), 0, List.of());
    static final AuditSettings EVERY_8 = new AuditSettings(8, true, true);

    /** Two members disagree, and either may be wrong. */
    static AuditResult mismatch(int first, int second) {
        return new AuditResult(List.of(first, second), List.of(first, second), 0, List.of());
    }

    /** A member loses a vote on all three ranges that it has computed. */
    static AuditResult outvoted(int member) {
        return new AuditResult(List.of(member), List.of(member), 3, List.of());
    }

    static AuditResult otherWeights(Integer... members) {
        return new AuditResult(List.of(), List.of(), 0, List.of(members));
    }

    static Span span(int slot, long from, long to) {
        return new Span("n/w" + slot, from, to);
    }

    static Span open(int slot, long from) {
        return new Span("n/w" + slot, from, null);
    }

    void start(int workers) {
        start(workers, recipe().audits(EVERY_8));
    }

    /** Starts a run that passes its audit of step 24, and then decides step 31. */
    void trainPastACleanAudit(int workers) {
        start(workers);
        reportAudit(24, CLEAN);
        decide(31);
        effects.clear();
    }

    void reportAudit(long step, AuditResult result) {
        reportFromAll(new StepNotice.Audited(machine.generationNumber(), step, result, (step / 8 + 1) * 8));
    }

    void assertRollsBack(PendingRollback expected) {
        assertThat(machine.verdicts().pendingRollback()).isEqualTo(expected);
        assertThat(machine.phase()).isEqualTo(Phase.WAITING);
        assertThat(effects.audits.rollback())
                .isEqualTo(new AuditRecord.Rollback(
                        expected.lastGoodStep(), expected.reason().english()));
    }
}
