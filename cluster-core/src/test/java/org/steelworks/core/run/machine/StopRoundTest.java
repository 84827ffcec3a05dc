package org.steelworks.core.run.machine;

import static org.assertj.core.api.Assertions.assertThat;
import static org.steelworks.core.run.machine.CoordinatorFixture.stopReportAt;
import static org.steelworks.core.run.machine.RecoveryFixture.A;
import static org.steelworks.core.run.machine.RecoveryFixture.B;
import static org.steelworks.core.run.machine.RecoveryFixture.C;
import static org.steelworks.core.run.machine.RecoveryFixture.D;
import static org.steelworks.core.run.machine.RecoveryFixture.loaded;

import java.util.BitSet;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.steelworks.core.digest.Digest128;
import org.steelworks.core.generation.Decision;
import org.steelworks.core.generation.Generation;
import org.steelworks.core.generation.Member;
import org.steelworks.core.generation.StopReport;
import org.steelworks.core.leaf.LeafRange;

class StopRoundTest {
    private final StopRound round = new StopRound();

    private void answer(Member member, StopReport report) {
        round.asked(member, 0);
        round.onReport(member, report);
    }

    /** Returns the report of a member that decided a step with another gradient than the fixture's. */
    private static StopReport otherGradientAt(long step, long generation) {
        Decision decision =
                new Decision(step, true, step, 1, 1, 1, 1, new Digest128(2, 2), null, null, null, List.of());
        return new StopReport(
                step, step, generation, step, generation, new BitSet(), new BitSet(), generation, decision, List.of());
    }

    @Test
    void shouldBeCompleteOnceEveryAskedMemberHasAnsweredOrIsGone() {
        assertThat(round.isComplete()).isFalse();
        List.of(C, B, A).forEach(member -> round.asked(member, 0));
        assertThat(round.isEmpty()).isTrue();

        round.onReport(B, StopReport.empty());
        assertThat(round.pendingMembers()).containsExactly(A, C);
        assertThat(round.isEmpty()).isFalse();

        round.onReport(C, StopReport.empty());
        round.remove(C);
        assertThat(round.isComplete()).isFalse();
        assertThat(round.isAsked(C)).isFalse();
        assertThat(round.isAsked(A)).isTrue();

        round.remove(A);
        assertThat(round.isComplete()).isTrue();
    }

    @Test
    void shouldForgetThePreviousRound() {
        answer(A, StopReport.empty());

        round.begin();

        assertThat(round.isAsked(A)).isFalse();
        assertThat(round.isEmpty()).isTrue();
    }

    @Test
    void shouldCountTheWaitFromTheFirstRequestOrFromALaterStart() {
        round.asked(A, 30);
        round.asked(A, 50);

        assertThat(round.waitedNs(A, 10, 100)).isEqualTo(70);
        assertThat(round.waitedNs(A, 60, 100)).isEqualTo(40);
    }

    @Test
    void shouldSpareAMemberOnlyIfItAndAnotherHaveAnswered() {
        answer(A, StopReport.empty());
        assertThat(round.canSpare(A)).isFalse();

        answer(B, StopReport.empty());
        round.asked(C, 0);
        assertThat(round.canSpare(A)).isTrue();
        assertThat(round.canSpare(C)).isFalse();
    }

    @Test
    void shouldFindOnlyOlderStateThatContradictsTheNewestDecision() {
        answer(A, otherGradientAt(7, 1));
        answer(B, stopReportAt(7, 3));
        answer(C, stopReportAt(7, 2));
        answer(D, loaded(5, 4));

        assertThat(round.divergedMembers()).containsExactly(A);
    }

    @Test
    void shouldNotChooseBetweenMembersOfOneGeneration() {
        answer(A, otherGradientAt(7, 3));
        answer(B, stopReportAt(7, 3));

        assertThat(round.divergedMembers()).isEmpty();
    }

    @Test
    void shouldPreferPreviousMembersAndThenWorkersWithState() {
        answer(A, StopReport.empty());
        answer(B, StopReport.empty());
        answer(C, loaded(0, 1));
        answer(D, StopReport.empty());
        Generation previous = new Generation(1, List.of(D), List.of(new LeafRange(0, 4)), List.of());

        assertThat(round.selectMembers(1, previous)).containsExactly(D);
        assertThat(round.selectMembers(2, previous)).containsExactly(C, D);
        assertThat(round.selectMembers(3, previous)).containsExactly(A, C, D);
        assertThat(round.selectMembers(9, previous)).containsExactly(A, B, C, D);
        assertThat(round.selectMembers(2, null)).containsExactly(A, C);
        assertThat(round.reports(List.of(C, A))).containsExactly(loaded(0, 1), StopReport.empty());
    }
}
