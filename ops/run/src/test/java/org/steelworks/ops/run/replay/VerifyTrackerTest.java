package org.steelworks.ops.run.replay;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.steelworks.core.generation.Chapter;
import org.steelworks.core.generation.Fingerprint;
import org.steelworks.ops.run.replay.ReplayPlan.Part;

class VerifyTrackerTest {
    private static final Fingerprint LIBTORCH_1 = new Fingerprint(Map.of("libtorch", "1"));
    private static final Fingerprint LIBTORCH_2 = new Fingerprint(Map.of("libtorch", "2"));
    private static final Chapter FIRST_CHAPTER = Chapter.first(LIBTORCH_1);
    private static final Part A = new Part(FIRST_CHAPTER, 1, 10, 20);
    private static final Part B = new Part(FIRST_CHAPTER, 11, 20, 20);
    private static final Part C =
            new Part(new Chapter(2, 20, LIBTORCH_2, "libtorch was 1, now 2"), 21, 25, Long.MAX_VALUE);

    private static VerifiedPart verdict(Part part, String difference) {
        return new VerifiedPart(part.from(), part.to(), part.from() - 1, difference, List.of(), null);
    }

    @Test
    void shouldReassignTheStepRangeOfALostProcess() {
        VerifyTracker tracker = new VerifyTracker(List.of(A, B), List.of());

        assertThat(tracker.assign("p", LIBTORCH_1)).contains(A);
        assertThat(tracker.assign("p", LIBTORCH_1)).isEmpty();
        assertThat(tracker.assign("q", LIBTORCH_1)).contains(B);
        tracker.computed("p", 4);
        assertThat(tracker.completedSteps()).isEqualTo(4);
        tracker.onProcessLost("p");
        assertThat(tracker.completedSteps()).isZero();
        assertThat(tracker.verified("p", verdict(A, null)))
                .as("a result from a lost process is ignored")
                .isFalse();
        assertThat(tracker.verified("q", verdict(B, null))).isTrue();
        assertThat(tracker.isComplete()).isFalse();
        assertThat(tracker.assign("q", LIBTORCH_1)).contains(A);
        assertThat(tracker.verified("q", verdict(A, null))).isTrue();

        assertThat(tracker.isComplete()).isTrue();
        assertThat(tracker.completedSteps()).isEqualTo(tracker.totalSteps()).isEqualTo(20);
        assertThat(tracker.verdicts()).extracting(VerifiedPart::from).containsExactly(1L, 11L);
    }

    @Test
    void shouldIgnoreThreadCountWhenMatchingFingerprints() {
        Part part = new Part(Chapter.first(new Fingerprint(Map.of("threads", "1"))), 1, 10, 10);

        assertThat(new VerifyTracker(List.of(part), List.of()).assign("p", new Fingerprint(Map.of("threads", "2"))))
                .contains(part);
    }

    @Test
    void shouldSearchOnlyForTheFirstMismatch() {
        VerifyTracker tracker = new VerifyTracker(List.of(A, B, new Part(FIRST_CHAPTER, 21, 30, 40)), List.of());
        tracker.assign("p", LIBTORCH_1);
        tracker.assign("q", LIBTORCH_1);

        tracker.verified("q", verdict(B, "step 12"));

        assertThat(tracker.assign("q", LIBTORCH_1))
                .as("steps after a mismatch are not assigned")
                .isEmpty();
        assertThat(tracker.isComplete()).as("an earlier step may differ").isFalse();
        tracker.verified("p", verdict(A, "step 3"));
        assertThat(tracker.isComplete()).isTrue();
        assertThat(tracker.firstDifference()).map(VerifiedPart::difference).contains("step 3");
    }

    @Test
    void shouldAssignPartsOnlyToMatchingFingerprints() {
        VerifyTracker tracker = new VerifyTracker(List.of(A, C), List.of());

        assertThat(tracker.incompatibility(new Fingerprint(Map.of("libtorch", "3"))))
                .isPresent();
        assertThat(tracker.incompatibility(LIBTORCH_2)).isEmpty();
        assertThat(tracker.assign("two", LIBTORCH_2)).contains(C);
        assertThat(tracker.incompatibility(LIBTORCH_2))
                .as("still needed in case its range must be reassigned")
                .isEmpty();
        tracker.verified("two", verdict(C, null));
        assertThat(tracker.incompatibility(LIBTORCH_2))
                .hasValueSatisfying(reason -> assertThat(reason).contains("libtorch"));

        tracker.skipUnmatchedChapters("nobody computes them");

        assertThat(tracker.isComplete()).isTrue();
        assertThat(tracker.verdicts().get(0).base()).isNull();
        assertThat(tracker.verdicts().get(0).notes()).singleElement().asString().contains("chapter 1", "nobody");
    }

    @Test
    void shouldNotSkipAPartlyVerifiedChapter() {
        VerifyTracker tracker = new VerifyTracker(List.of(A, B), List.of());
        tracker.assign("p", LIBTORCH_1);
        tracker.verified("p", verdict(A, null));

        tracker.skipUnmatchedChapters("the other machine computes other bits");

        assertThat(tracker.isComplete()).isFalse();
        assertThat(tracker.assign("again", LIBTORCH_1)).contains(B);
    }

    @Test
    void shouldKeepVerifiedPartsButRecheckMismatches() {
        VerifyTracker tracker = new VerifyTracker(List.of(A, B), List.of(verdict(A, null), verdict(B, "step 12")));

        assertThat(tracker.completedSteps()).isEqualTo(10);
        assertThat(tracker.assign("p", LIBTORCH_1)).contains(B);
    }
}
