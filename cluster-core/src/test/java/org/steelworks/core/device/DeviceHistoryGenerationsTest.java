package org.steelworks.core.device;

import static org.assertj.core.api.Assertions.assertThat;
import static org.steelworks.core.device.Histories.fork;
import static org.steelworks.core.device.Histories.history;
import static org.steelworks.core.device.Histories.work;
import static org.steelworks.core.device.Histories.workers;

import java.util.List;
import org.junit.jupiter.api.Test;
import org.steelworks.core.device.Histories.WorkBuilder;

/** How generations, replays and chapters change a history. */
class DeviceHistoryGenerationsTest {
    @Test
    void shouldContinueTheWorkOfStayingMembersAndEndThatOfTheOthers() {
        DeviceHistory next = history(work("a"), work("b")).onGeneration(2, workers("d", "a", "c"), 15, 1, 15, 300);

        assertThat(next)
                .isEqualTo(history(
                        work("a").generation(2),
                        work("b").steps(1, 15).during(100, 300),
                        work("c").from(16).since(300).generation(2),
                        work("d").from(16).since(300).generation(2)));
    }

    @Test
    void shouldBeginNewWorkWhenAWorkerHasAnotherCard() {
        DeviceHistory next = history(work("a").on("GPU-1"))
                .onGeneration(2, List.of(new Participant.OwnGpu("a", "GPU-2")), 15, 1, 15, 300);

        assertThat(next)
                .isEqualTo(history(
                        work("a").on("GPU-1").steps(1, 15).during(100, 300),
                        work("a").on("GPU-2").from(16).since(300).generation(2)));
    }

    @Test
    void shouldBeginNewWorkWhenAWorkerReturns() {
        WorkBuilder earlier = work("a").steps(1, 5).during(100, 200);

        assertThat(history(earlier).onGeneration(3, workers("a"), 15, 2, 15, 300))
                .isEqualTo(history(earlier, work("a").from(16).since(300).generation(3)));
    }

    @Test
    void shouldContinueAMembersWorkOnlyIfItCoversTheNextStep() {
        DeviceHistory joined = history(work("a").from(11));

        assertThat(joined.onGeneration(2, workers("a"), 10, 0, 12, 300))
                .isEqualTo(history(work("a").from(11).generation(2)));
        assertThat(joined.onGeneration(2, workers("a"), 9, 0, 9, 300))
                .isEqualTo(history(
                        work("a").steps(11, 9).during(100, 300),
                        work("a").from(10).since(300).generation(2)));
    }

    /** Returns the history after a generation 4 without members, which starts from step 15 at time 300. */
    private static DeviceHistory afterStateOf(long decidedIn, WorkBuilder work) {
        return history(work).onGeneration(4, workers(), 15, decidedIn, 15, 300);
    }

    private static WorkBuilder leftInGeneration2() {
        return work("a").steps(3, 8).during(100, 200).generation(2);
    }

    @Test
    void shouldCountTheMembersOfAnAbandonedGenerationWhoseStateReturns() {
        WorkBuilder extended = leftInGeneration2().steps(3, 15).during(100, 300);

        assertThat(afterStateOf(2, leftInGeneration2())).isEqualTo(history(extended));
        assertThat(afterStateOf(1, leftInGeneration2())).isEqualTo(history(extended));
        assertThat(afterStateOf(2, leftInGeneration2().recordedTo(18).foundBy("finder")))
                .isEqualTo(history(extended.recordedTo(18).foundBy("finder")));
    }

    @Test
    void shouldNotExtendWorkThatTheBaseDoesNotComeFrom() {
        WorkBuilder audited = leftInGeneration2().audited();
        WorkBuilder complete = leftInGeneration2().steps(3, 15);

        assertThat(afterStateOf(3, leftInGeneration2())).isEqualTo(history(leftInGeneration2()));
        assertThat(afterStateOf(0, leftInGeneration2())).isEqualTo(history(leftInGeneration2()));
        assertThat(afterStateOf(2, audited)).isEqualTo(history(audited));
        assertThat(afterStateOf(2, complete)).isEqualTo(history(complete));
    }

    @Test
    void shouldRememberWhoseResultsTheLedgerHasWhenTheRunReturnsToACheckpoint() {
        DeviceHistory before = history(
                work("a"),
                work("b").steps(1, 12).during(100, 200),
                work("c").steps(1, 10).during(100, 200),
                work("d").from(14),
                work("e").from(15));

        assertThat(before.onGeneration(2, workers(), 10, 0, 14, 300))
                .isEqualTo(history(
                        work("a").steps(1, 10).recordedTo(14).during(100, 300),
                        work("b").steps(1, 10).recordedTo(12).during(100, 200),
                        work("c").steps(1, 10).during(100, 200),
                        work("d").steps(14, 10).recordedTo(14).during(100, 300),
                        work("e").steps(15, 10).during(100, 300)));
    }

    @Test
    void shouldKeepResultsUnconfirmedThroughLaterGenerations() {
        DeviceHistory replaying = history(work("a").steps(11, 10).recordedTo(14).during(100, 200));

        assertThat(replaying.onGeneration(3, workers(), 16, 2, 16, 300)).isEqualTo(replaying);
    }

    @Test
    void shouldConfirmOnlyTheResultsThatTheReplayHasPassed() {
        WorkBuilder later = work("b").steps(1, 10).recordedTo(13).during(100, 200);
        DeviceHistory replaying = history(work("a").steps(1, 10).recordedTo(12).during(100, 200), later, work("c"));

        assertThat(List.of(replaying.awaitsConfirmation(11), replaying.awaitsConfirmation(12)))
                .containsExactly(false, true);
        assertThat(replaying.onConfirmed(12))
                .isEqualTo(history(work("a").steps(1, 10).during(100, 200), later, work("c")));
    }

    @Test
    void shouldEndOnlyTheOpenWorkWithTheRun() {
        WorkBuilder ended = work("b").steps(1, 25).recordedTo(30).during(100, 200);
        DeviceHistory before =
                history(work("a").from(3), ended, work("c").from(5).undated());

        assertThat(before.onEnd(20, 400))
                .isEqualTo(history(
                        work("a").steps(3, 20).during(100, 400),
                        ended,
                        work("c").steps(5, 20).undated()));
    }

    @Test
    void shouldForgetTheStepsThatAChapterSupersedes() {
        DeviceHistory before = history(
                work("a"),
                work("b").steps(2, 8).recordedTo(14).during(100, 200),
                work("c").steps(10, 12).during(100, 200),
                work("d").from(11).foundBy("finder"),
                work("e").steps(6, 5).recordedTo(14).during(100, 200));

        assertThat(before.onChapter(10, 400))
                .isEqualTo(history(
                        work("a").steps(1, 10).during(100, 400),
                        work("b").steps(2, 8).during(100, 200),
                        work("c").steps(10, 10).during(100, 200)));
    }

    @Test
    void shouldKeepTheStartThroughEveryChange() {
        DeviceHistory fork = fork(history(work("p").steps(1, 10).during(10, 20)));

        DeviceHistory changed = fork.onGeneration(1, workers("a"), 0, 0, 0, 100)
                .onCleanAudit(5, 200)
                .onConfirmed(5)
                .inJournalWith(0)
                .backdatedTo(fork)
                .onEnd(9, 300)
                .onChapter(0, 400);

        assertThat(changed).isEqualTo(fork);
    }

    @Test
    void shouldForgetOnlyTheGenerationsOfAnotherCluster() {
        DeviceHistory copied = history(work("a").generation(3), work("b").generation(4));

        assertThat(copied.inJournalWith(3))
                .isEqualTo(history(work("a").generation(3), work("b").generation(0)));
    }

    @Test
    void shouldLackOnlyTheGenerationsAfterItsNewest() {
        DeviceHistory history = history(work("a").generation(1), work("b").generation(3));

        assertThat(List.of(history.lacks(2), history.lacks(3), history.lacks(4)))
                .containsExactly(false, false, true);
    }

    @Test
    void shouldBackdateOnlyTheWorkThatBeganAfterTheEarlierHistory() {
        DeviceHistory earlier = history(work("a").since(100), work("b").since(150));
        DeviceHistory completed = history(
                work("a").since(100),
                work("b").steps(1, 5).recordedTo(7).during(150, 900),
                work("c").steps(6, 8).during(900, 900),
                work("d").from(9).since(900),
                work("e").steps(1, 2).undated());

        assertThat(completed.backdatedTo(earlier))
                .isEqualTo(history(
                        work("a").since(100),
                        work("b").steps(1, 5).recordedTo(7).during(150, 900),
                        work("c").steps(6, 8).during(150, 900),
                        work("d").from(9).since(150),
                        work("e").steps(1, 2).undated()));
        assertThat(history(work("a")).backdatedTo(DeviceHistory.EMPTY))
                .isEqualTo(history(work("a").since(0)));
    }

    @Test
    void shouldNameTheStepsBeforeTheTwoLatestDeparturesWithoutAnAudit() {
        DeviceHistory history = history(
                work("a").steps(3, 9).during(100, 200),
                work("b").steps(21, 25).during(100, 200),
                work("c").steps(21, 28).during(100, 200),
                work("d").steps(11, 15).during(100, 200),
                work("training").from(31),
                work("audited").steps(32, 35).during(100, 200).audited(),
                work("idle").steps(33, 32).during(100, 200),
                work("").steps(34, 35).undated());

        assertThat(history.stepsBeforeDepartures()).containsExactly(20L, 10L);
    }
}
