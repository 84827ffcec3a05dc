package org.steelworks.core.run.machine;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;
import org.steelworks.core.generation.Member;
import org.steelworks.core.id.WorkerId;
import org.steelworks.core.reason.ReasonCode;
import org.steelworks.core.testkit.Faults;

@Faults(21)
class StragglerRuleTest {
    private static final long MS = 1_000_000;

    private final StragglerRule rule = new StragglerRule();

    /** Reports the times of all three members and returns the last member's status change, or null if there is none. */
    private StragglerRule.StatusChange reportRound(long lastMemberMs) {
        assertThat(rule.onReport(member(0), 100 * MS, 3)).isNull();
        assertThat(rule.onReport(member(1), 120 * MS, 3)).isNull();
        return rule.onReport(member(2), lastMemberMs * MS, 3);
    }

    private static Member member(int slot) {
        return new Member(new WorkerId("node", slot), 1);
    }

    @Test
    void shouldReportAStragglerAndItsRecoveryAfterTwoReportsEach() {
        assertThat(reportRound(1000)).isNull();
        assertThat(reportRound(1000))
                .isEqualTo(new StragglerRule.StatusChange(true, ReasonCode.SLOW.of("1.00", "0.100", 10)));
        assertThat(reportRound(1000)).as("a straggler is reported only once").isNull();
        assertThat(reportRound(110)).isNull();
        assertThat(reportRound(110)).isEqualTo(new StragglerRule.StatusChange(false, ReasonCode.STEADY.of()));
    }

    @Test
    void shouldIgnoreSinglePausesSmallSlowdownsAndLoneMembers() {
        for (int i = 0; i < 5; i++) {
            assertThat(reportRound(1000)).isNull();
            assertThat(reportRound(250)).isNull();
        }
        StragglerRule alone = new StragglerRule();
        for (int i = 0; i < 5; i++) {
            assertThat(alone.onReport(member(0), 1000 * MS, 1)).isNull();
        }
    }
}
