package org.steelworks.core.run.machine;

import org.steelworks.core.generation.GenerationPlan;
import org.steelworks.core.reason.Reason;
import org.steelworks.core.reason.ReasonCode;

/** What a user of a completed run's result must know: its skipped and its disputed steps. */
public final class RunCaveat {
    private RunCaveat() {}

    /** Returns an empty reason if there are no such steps. */
    public static Reason of(GenerationPlan lastPlan, AuditRecord audits, long steps) {
        long skipped = lastPlan == null ? 0 : lastPlan.countSkippedSteps();
        return Audits.dispute(audits).and(skipped == 0 ? Reason.NONE : ReasonCode.NON_FINITE_COUNT.of(skipped, steps));
    }
}
