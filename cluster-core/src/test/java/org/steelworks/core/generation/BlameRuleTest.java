package org.steelworks.core.generation;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.steelworks.core.generation.BlameRule.TimeoutReport;
import org.steelworks.core.reason.ReasonCode;

class BlameRuleTest {
    @Test
    void shouldExcludeAMemberThatReachesNoPeer() {
        BlameRule rule =
                BlameRule.decide(3, List.of(new TimeoutReport(0, List.of(2)), new TimeoutReport(1, List.of(2))), 1);

        assertThat(rule.excluded()).contains(2);
        assertThat(rule.reason().english()).contains("member 2");
    }

    @Test
    void shouldRetryABrokenLinkBeforeExcludingOneEnd() {
        List<TimeoutReport> reports = List.of(new TimeoutReport(0, List.of(1)));

        assertThat(BlameRule.decide(2, reports, 1).excluded()).isEmpty();
        assertThat(BlameRule.decide(2, reports, BlameRule.REPAIR_ROUNDS).excluded())
                .contains(1);
    }

    @Test
    void shouldExcludeNobodyIfNoPeerIsReportedMissing() {
        assertThat(BlameRule.decide(4, List.of(new TimeoutReport(1, List.of())), 9)
                        .excluded())
                .isEmpty();
        assertThat(BlameRule.decide(4, List.of(new TimeoutReport(1, List.of(1))), 9)
                        .excluded())
                .isEmpty();
    }

    @Test
    void shouldExcludeTheFirstOfSeveralMembersThatAllOthersMiss() {
        List<TimeoutReport> reports = List.of(
                new TimeoutReport(0, List.of(2, 1)),
                new TimeoutReport(1, List.of(2)),
                new TimeoutReport(2, List.of(1)));

        assertThat(BlameRule.decide(3, reports, 9))
                .isEqualTo(new BlameRule(Optional.of(1), ReasonCode.BLAMED_BY_ALL.of(1)));
    }

    @Test
    void shouldRetryOnceAndThenExcludeTheMemberThatMostOthersMiss() {
        List<TimeoutReport> reports = List.of(new TimeoutReport(0, List.of(1, 3)), new TimeoutReport(2, List.of(1)));

        assertThat(BlameRule.decide(4, reports, 1))
                .isEqualTo(new BlameRule(Optional.empty(), ReasonCode.NOBODY_BLAMED.of()));
        assertThat(BlameRule.decide(4, reports, 2))
                .isEqualTo(new BlameRule(Optional.of(1), ReasonCode.LINK_BROKEN.of(2, 1)));
    }

    @Test
    void shouldExcludeTheLaterEndOfALinkThatIsBrokenInBothDirections() {
        List<TimeoutReport> reports = List.of(new TimeoutReport(0, List.of(2)), new TimeoutReport(2, List.of(0)));

        assertThat(BlameRule.decide(3, reports, 5))
                .isEqualTo(new BlameRule(Optional.of(2), ReasonCode.LINK_BROKEN.of(5, 2)));
    }
}
