package org.steelworks.ops.run.replay;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.steelworks.core.generation.Chapter;
import org.steelworks.core.generation.Fingerprint;
import org.steelworks.ops.run.replay.ReplayPlan.Part;

class VerifyTrackerTest {
    private static final Fingerprint ONE = new Fingerprint(Map.of("libtorch", "1"));
    private static final Fingerprint TWO = new Fingerprint(Map.of("libtorch", "2"));
    private static final Chapter FIRST = Chapter.first(ONE);
    private static final Part A = new Part(FIRST, 1, 10, 20);
    private static final Part B = new Part(FIRST, 11, 20, 20);
    private static final Part C = new Part(new Chapter(2, 20, TWO, "libtorch was 1, now 2"), 21, 25, Long.MAX_VALUE);

    private static VerifiedPart verdict(Part part, String difference) {
        return new VerifiedPart(part.from(), part.to(), part.from() - 1, difference, List.of(), null);
    }

    @Test
    void shouldGiveThePartOfALostProcessToAnother() {
        VerifyTracker book = new VerifyTracker(List.of(A, B), List.of());

        assertThat(book.deal("p", ONE)).contains(A);
        assertThat(book.deal("p", ONE)).isEmpty();
        assertThat(book.deal("q", ONE)).contains(B);
        book.computed("p", 4);
        assertThat(book.done()).isEqualTo(4);
        book.lost("p");
        assertThat(book.done()).isZero();
        assertThat(book.verified("p", verdict(A, null)))
                .as("it is not the dead one's")
                .isFalse();
        assertThat(book.verified("q", verdict(B, null))).isTrue();
        assertThat(book.decided()).isFalse();
        assertThat(book.deal("q", ONE)).contains(A);
        assertThat(book.verified("q", verdict(A, null))).isTrue();

        assertThat(book.decided()).isTrue();
        assertThat(book.done()).isEqualTo(book.total()).isEqualTo(20);
        assertThat(book.verdicts()).extracting(VerifiedPart::from).containsExactly(1L, 11L);
    }

    @Test
    void shouldGiveAProcessChaptersOfAnyThreadCount() {
        Part part = new Part(Chapter.first(new Fingerprint(Map.of("threads", "1"))), 1, 10, 10);

        assertThat(new VerifyTracker(List.of(part), List.of()).deal("p", new Fingerprint(Map.of("threads", "2"))))
                .contains(part);
    }

    @Test
    void shouldLookForTheFirstDifferenceAlone() {
        VerifyTracker book = new VerifyTracker(List.of(A, B, new Part(FIRST, 21, 30, 40)), List.of());
        book.deal("p", ONE);
        book.deal("q", ONE);

        book.verified("q", verdict(B, "step 12"));

        assertThat(book.deal("q", ONE)).as("what is behind it").isEmpty();
        assertThat(book.decided()).as("an earlier step may differ").isFalse();
        book.verified("p", verdict(A, "step 3"));
        assertThat(book.decided()).isTrue();
        assertThat(book.firstDifference()).map(VerifiedPart::difference).contains("step 3");
    }

    @Test
    void shouldGivePartsOnlyToMachinesThatComputeTheirBits() {
        VerifyTracker book = new VerifyTracker(List.of(A, C), List.of());

        assertThat(book.useless(new Fingerprint(Map.of("libtorch", "3")))).isPresent();
        assertThat(book.useless(TWO)).isEmpty();
        assertThat(book.deal("two", TWO)).contains(C);
        assertThat(book.useless(TWO)).as("its part may be lost").isEmpty();
        book.verified("two", verdict(C, null));
        assertThat(book.useless(TWO)).hasValueSatisfying(why -> assertThat(why).contains("libtorch"));

        book.passOver("nobody computes them");

        assertThat(book.decided()).isTrue();
        assertThat(book.verdicts().get(0).base()).isNull();
        assertThat(book.verdicts().get(0).notes()).singleElement().asString().contains("chapter 1", "nobody");
    }

    @Test
    void shouldWaitForAMachineThatHasComputedPartOfAChapter() {
        VerifyTracker book = new VerifyTracker(List.of(A, B), List.of());
        book.deal("p", ONE);
        book.verified("p", verdict(A, null));

        book.passOver("the other machine computes other bits");

        assertThat(book.decided()).isFalse();
        assertThat(book.deal("again", ONE)).contains(B);
    }

    @Test
    void shouldKeepWhatWasVerifiedBeforeButLookAgainAtDifferences() {
        VerifyTracker book = new VerifyTracker(List.of(A, B), List.of(verdict(A, null), verdict(B, "step 12")));

        assertThat(book.done()).isEqualTo(10);
        assertThat(book.deal("p", ONE)).contains(B);
    }
}
