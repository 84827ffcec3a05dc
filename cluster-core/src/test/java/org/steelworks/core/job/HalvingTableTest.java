package org.steelworks.core.job;

import static org.assertj.core.api.Assertions.assertThat;
import static org.steelworks.core.job.TestJob.FENCE;

import com.fasterxml.jackson.core.JsonProcessingException;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.steelworks.core.device.Trust;
import org.steelworks.core.halving.Contender;
import org.steelworks.core.halving.HalvingRule;
import org.steelworks.core.halving.SweepPoint;
import org.steelworks.core.id.JobId;
import org.steelworks.core.json.Mappers;
import org.steelworks.core.reason.Reason;
import org.steelworks.core.reason.ReasonCode;

/** Tests what the events of a job do to its place in a sweep with halving. */
class HalvingTableTest {
    private final JobTable table = new JobTable();

    private String submit(int index) {
        String id = table.nextId("sft", taken -> false).value();
        table.apply(new TestJob(id)
                .group("g")
                .submitted(FENCE, 0)
                .completed(false, null, new SweepPoint("k", 3, index, 3, index, 3)));
        return id;
    }

    private String reachRound(int index, double loss) {
        return halt(submit(index), loss);
    }

    private String halt(String id, double loss) {
        table.apply(new JobEvent.Launched(FENCE, 1, id, 1, 1));
        table.apply(new JobEvent.Paused(FENCE, 2, id, 25, ReasonCode.HALVING_ROUND.of(1, 1)));
        table.apply(new JobEvent.Scored(FENCE, 2, id, loss));
        return id;
    }

    private void stopAndDelete(String id) {
        table.apply(new JobEvent.Stopped(FENCE, 3, id, 0));
        table.apply(new JobEvent.Deleted(FENCE, 4, id, false, List.of()));
    }

    private Contender.Status status(String id) {
        return table.contests().find(new JobId(id)).status();
    }

    @Test
    void shouldDecideTheSameAfterASnapshot() throws JsonProcessingException {
        String best = reachRound(0, 0.1 + 0.2);
        reachRound(1, Contender.WORST);
        stopAndDelete(submit(2));
        HalvingRule.Decision decision = table.contests().decide();
        assertThat(decision.verdicts()).hasSize(2);
        assertThat(decision.verdicts().get(new JobId(best)).kept()).isTrue();

        String stored = Mappers.JSON.writeValueAsString(table.snapshot(new JobEvent.Alive(FENCE, 5), 9));
        JobTable restored = JobTable.of(Mappers.JSON.readValue(stored, TableSnapshot.class));
        assertThat(restored.records()).isEqualTo(table.records());
        assertThat(restored.contests().decide()).isEqualTo(decision);
    }

    @Test
    void shouldWaitForASubmissionThatWasWithdrawn() {
        reachRound(0, 1);
        reachRound(1, 2);
        table.apply(new JobEvent.Deleted(FENCE, 4, submit(2), false, List.of()));
        assertThat(table.contests().decide().verdicts()).isEmpty();
    }

    @Test
    void shouldWaitForAllPointsOfASweepThatReusesTheKeyOfADeletedOne() {
        List.of(submit(0), submit(1), submit(2)).forEach(this::stopAndDelete);
        reachRound(0, 1);
        reachRound(1, 2);
        assertThat(table.contests().decide().verdicts()).isEmpty();
        reachRound(2, 3);
        assertThat(table.contests().decide().verdicts()).hasSize(3);
    }

    @Test
    void shouldNotWaitForAPointThatIsDeletedAfterAnEarlierOneWasSubmittedAgain() {
        String first = submit(0);
        reachRound(1, 2);
        String last = submit(2);
        stopAndDelete(first);
        reachRound(0, 1);
        stopAndDelete(last);
        assertThat(table.contests().decide().verdicts()).hasSize(2);
    }

    @Test
    void shouldScoreAWaitingPointAgainOnceAFindingDoubtsItsSteps() {
        String doubted = reachRound(0, 9);
        String disputed = reachRound(1, 2);
        Trust finding = new Trust(Trust.State.DOUBTFUL, Reason.plain("wrong"), 3, false, List.of("gpu"));
        table.apply(new JobEvent.Assessed(FENCE, 3, doubted, finding));
        table.apply(new JobEvent.Assessed(
                FENCE, 3, disputed, new Trust(Trust.State.DOUBTFUL, Reason.plain("disputed"), 3, false, List.of())));
        reachRound(2, 3);
        assertThat(table.contests().decide().verdicts()).isEmpty();
        assertThat(table.contests().decide().waits()).hasSize(2).doesNotContainKey(new JobId(doubted));

        // A doubt that its run could not lift must not start the point for ever.
        halt(doubted, 1);
        table.apply(new JobEvent.Assessed(FENCE, 4, doubted, finding));
        assertThat(table.contests().decide().verdicts().get(new JobId(doubted)).kept())
                .isTrue();
    }

    @Test
    void shouldNotCountTheWaitAsRunningTimeAndLeaveTheRoundUndecidedForAPointWhoseTimeRanOut() {
        String waiting = submit(0);
        String late = submit(1);
        List.of(waiting, late).forEach(id -> table.apply(new JobEvent.TimeLimited(FENCE, 0, id, 1)));
        halt(waiting, 2);
        reachRound(2, 3);
        table.apply(new JobEvent.Launched(FENCE, 2, late, 1, 1));
        assertThat(table.contests().decide().verdicts()).isEmpty();

        table.apply(new JobEvent.TimeRanOut(FENCE, 1002, late, ReasonCode.TIME_LIMIT.of("1s", late)));
        table.apply(new JobEvent.Stopped(FENCE, 1002, late, 10));
        assertThat(table.contests().decide().verdicts()).isEmpty();
        assertThat(table.contests().decide().waits().values()).containsOnly(ReasonCode.HALVING_UNDECIDED.of(late));

        table.apply(new JobEvent.Resumed(FENCE, 1002, late, false));
        halt(late, 1);
        assertThat(table.contests().decide().verdicts().get(new JobId(late)).reason())
                .hasToString("kept in round 1 of 1: its setting ranked 1 of 3, and the sweep kept 1");
        assertThat(table.time(new JobId(waiting)).at(1002).usedMs()).isEqualTo(1);
    }

    @Test
    void shouldTakeAPointOutForAFailureButNotForAStopOrTheEndOfItsNode() {
        String interrupted = reachRound(0, 1);
        String stopping = submit(1);
        String failed = submit(2);
        table.apply(new JobEvent.Interrupted(FENCE, 3, interrupted));
        table.apply(new JobEvent.Launched(FENCE, 3, stopping, 1, 1));
        table.apply(new JobEvent.StopAsked(FENCE, 4, stopping));
        table.apply(JobEvent.Failed.of(FENCE, 4, failed, 0, ReasonCode.NO_SLOTS.of()));
        table.apply(new JobEvent.Resumed(FENCE, 5, failed, false));

        assertThat(List.of(status(interrupted), status(stopping), status(failed)))
                .containsExactly(Contender.Status.WAITING, Contender.Status.TRAINING, Contender.Status.FAILED);
        assertThat(table.contests().decide().verdicts()).isEmpty();

        // Journals of 0.5.0 have verdicts that did not wait for a stopped point.
        table.apply(new JobEvent.Judged(FENCE, 6, interrupted, true, Reason.NONE));
        assertThat(status(stopping)).isEqualTo(Contender.Status.LEFT);
    }

    @Test
    void shouldLetAStoppedPointLeaveASweepThatLacksPoints() {
        String only = reachRound(0, 1);
        table.apply(new JobEvent.StopAsked(FENCE, 4, only));

        assertThat(status(only)).isEqualTo(Contender.Status.LEFT);
    }
}
