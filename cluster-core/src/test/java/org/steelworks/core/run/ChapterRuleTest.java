package org.steelworks.core.run;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.steelworks.core.generation.Fingerprint;
import org.steelworks.core.spec.ClusterSpec.FingerprintMismatchPolicy;

class ChapterRuleTest {
    private static final Fingerprint TWO_THREADS = new Fingerprint(Map.of("threads", "2"));
    private static final Fingerprint FOUR_THREADS = new Fingerprint(Map.of("threads", "4"));
    private static final long LONG_WAIT_NS = ChapterRule.AUTOMATIC_WAIT_NS;

    @Test
    void shouldNotSwitchFingerprintUnlessRequested() {
        assertThat(ChapterRule.decide(false, FingerprintMismatchPolicy.WAIT, 0, List.of(TWO_THREADS), LONG_WAIT_NS))
                .isInstanceOf(ChapterRule.Stay.class)
                .extracting(ChapterRule.Decision::reason)
                .asString()
                .contains("--new-chapter");
        assertThat(ChapterRule.decide(true, FingerprintMismatchPolicy.CHAPTER, 0, List.of(), LONG_WAIT_NS))
                .isInstanceOf(ChapterRule.Stay.class);
    }

    @Test
    void shouldNotBeginAChapterWhileAMatchingWorkerExists() {
        for (boolean requested : new boolean[] {true, false}) {
            assertThat(ChapterRule.decide(
                            requested,
                            FingerprintMismatchPolicy.CHAPTER,
                            1,
                            List.of(TWO_THREADS, TWO_THREADS, TWO_THREADS),
                            LONG_WAIT_NS))
                    .isInstanceOf(ChapterRule.Stay.class);
        }
    }

    @Test
    void shouldWaitForMatchingWorkersToReturn() {
        assertThat(ChapterRule.decide(
                        true,
                        FingerprintMismatchPolicy.WAIT,
                        0,
                        List.of(TWO_THREADS),
                        ChapterRule.REQUESTED_WAIT_NS - 1))
                .isInstanceOf(ChapterRule.Stay.class);
        assertThat(ChapterRule.decide(
                        true, FingerprintMismatchPolicy.WAIT, 0, List.of(TWO_THREADS), ChapterRule.REQUESTED_WAIT_NS))
                .isInstanceOf(ChapterRule.Begin.class);
        assertThat(ChapterRule.decide(
                        false, FingerprintMismatchPolicy.CHAPTER, 0, List.of(TWO_THREADS), LONG_WAIT_NS - 1))
                .isInstanceOf(ChapterRule.Stay.class)
                .extracting(ChapterRule.Decision::reason)
                .asString()
                .contains("within 60 s");
        assertThat(ChapterRule.decide(false, FingerprintMismatchPolicy.CHAPTER, 0, List.of(TWO_THREADS), LONG_WAIT_NS))
                .isInstanceOf(ChapterRule.Begin.class);
    }

    @Test
    void shouldChooseTheMostCommonFingerprintAndTheFirstOnATie() {
        assertThat(chosenFingerprint(List.of(TWO_THREADS, FOUR_THREADS, FOUR_THREADS)))
                .isEqualTo(FOUR_THREADS);
        assertThat(chosenFingerprint(List.of(TWO_THREADS, FOUR_THREADS, FOUR_THREADS, TWO_THREADS)))
                .isEqualTo(TWO_THREADS);
    }

    private static Fingerprint chosenFingerprint(List<Fingerprint> workerFingerprints) {
        return ((ChapterRule.Begin)
                        ChapterRule.decide(true, FingerprintMismatchPolicy.WAIT, 0, workerFingerprints, LONG_WAIT_NS))
                .fingerprint();
    }
}
