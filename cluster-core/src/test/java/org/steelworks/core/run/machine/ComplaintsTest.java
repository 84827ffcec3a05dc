package org.steelworks.core.run.machine;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.steelworks.core.protocol.StepNotice;

class ComplaintsTest {
    private static final long MS = 1_000_000;

    private final Complaints complaints = new Complaints();

    private void complain(int member, long step, long atMs, Integer... missing) {
        complaints.received(member, new StepNotice.Overdue(1, step, List.of(missing)), atMs * MS);
    }

    /** Member 0 misses member 2, which ends the generation. Returns the member to exclude. */
    private Optional<Integer> failRound(long step) {
        complain(0, step, 0, 2);
        complaints.endRound();
        complaints.clear();
        return complaints.verdict(3).excluded();
    }

    @Test
    void shouldCollectFor300MillisecondsFromTheFirstComplaint() {
        assertThat(complaints.isCollectionOver(1000 * MS)).isFalse();

        complain(0, 7, 1000, 2);
        complain(1, 8, 1200, 0);

        assertThat(complaints.isCollectionOver(1300 * MS - 1)).isFalse();
        assertThat(complaints.isCollectionOver(1300 * MS)).isTrue();
        assertThat(complaints.step()).isEqualTo(7);
        assertThat(complaints.sinceNs()).isEqualTo(1000 * MS);
    }

    @Test
    void shouldNotCountAPauseOfTheCoordinator() {
        complain(0, 7, 1000, 2);

        complaints.onPause(5000 * MS);

        assertThat(complaints.isCollectionOver(6299 * MS)).isFalse();
        assertThat(complaints.isCollectionOver(6300 * MS)).isTrue();
    }

    @Test
    void shouldBlameAMemberThatAllOthersMissButCountEachComplainerOnce() {
        complain(0, 7, 0, 1);
        complain(0, 7, 0, 1);
        assertThat(complaints.missedByAll(3)).isEmpty();

        complain(2, 7, 0, 1);
        assertThat(complaints.missedByAll(3)).contains(1);
        complaints.endRound();
        complaints.clear();

        assertThat(complaints.missedByAll(3)).isEmpty();
        assertThat(complaints.verdict(3).excluded()).contains(1);
    }

    @Test
    void shouldBlameOneEndOfABrokenLinkInTheSecondRoundOfTheSameStep() {
        assertThat(failRound(7)).isEmpty();
        assertThat(failRound(8)).isEmpty();
        assertThat(failRound(8)).contains(2);
    }

    @ParameterizedTest
    @CsvSource({"6, true", "7, false", "8, false"})
    void shouldDropComplaintsOnceTheirStepIsDecided(long decidedStep, boolean remains) {
        complain(0, 7, 0, 2);

        complaints.decided(decidedStep);

        assertThat(complaints.isCollectionOver(300 * MS)).isEqualTo(remains);
    }

    @ParameterizedTest
    @CsvSource({"7, true", "8, false"})
    void shouldCountRoundsUntilALaterStepIsDecided(long decidedStep, boolean blames) {
        failRound(7);

        complaints.decided(decidedStep);

        assertThat(failRound(7).isPresent()).isEqualTo(blames);
    }
}
