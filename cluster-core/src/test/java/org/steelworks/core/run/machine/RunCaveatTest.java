package org.steelworks.core.run.machine;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import org.junit.jupiter.api.Test;
import org.steelworks.core.generation.Base;
import org.steelworks.core.generation.GenerationPlan;
import org.steelworks.core.reason.Reason;
import org.steelworks.core.reason.ReasonCode;
import org.steelworks.core.run.machine.AuditRecord.Span;

class RunCaveatTest {
    private static GenerationPlan planAfterSkipping(long steps) {
        return new GenerationPlanBuilder(GenerationPlanBuilder.members("a/w0"))
                .base(new Base(50, 50 - steps, Base.Source.MEMBERS, ""))
                .build();
    }

    @Test
    void shouldBeEmptyForAHealthyRun() {
        assertThat(RunCaveat.of(null, AuditRecord.EMPTY, 100)).isEqualTo(Reason.NONE);
        assertThat(RunCaveat.of(planAfterSkipping(0), AuditRecord.EMPTY, 100)).isEqualTo(Reason.NONE);
    }

    @Test
    void shouldNameDisputedAndSkippedSteps() {
        List<Span> disputed = List.of(new Span("a/w0", 12, 16L), new Span("b/w0", 9, 16L));
        AuditRecord audits =
                new AuditRecord(8, List.of(), List.of(), disputed, List.of(), List.of(), null, 0, false, null);

        assertThat(RunCaveat.of(planAfterSkipping(2), audits, 100))
                .isEqualTo(ReasonCode.AUDIT_DISPUTED.of("a/w0, b/w0", 8).and(ReasonCode.NON_FINITE_COUNT.of(2, 100)));
    }
}
