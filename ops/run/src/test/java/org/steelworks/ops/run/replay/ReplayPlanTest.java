package org.steelworks.ops.run.replay;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.steelworks.core.generation.Chapter;
import org.steelworks.core.generation.Fingerprint;

class ReplayPlanTest {
    private static final Fingerprint ONE_THREAD = new Fingerprint(Map.of("threads", "1"));
    private static final Fingerprint TWO_THREADS = new Fingerprint(Map.of("threads", "2"));

    private static ReplayPlan.RetainedCheckpoint checkpoint(long step, Fingerprint fingerprint) {
        return new ReplayPlan.RetainedCheckpoint(step, fingerprint);
    }

    private static List<String> splitRanges(
            List<Chapter> chapters, long from, long to, ReplayPlan.RetainedCheckpoint... checkpoints) {
        return ReplayPlan.splitAtCheckpoints(ReplayPlan.chapters(chapters, from, to), List.of(checkpoints)).stream()
                .map(part ->
                        part.from() + "-" + part.to() + " by " + part.chapter().fingerprint())
                .toList();
    }

    @Test
    void shouldSplitAfterEachCheckpointInTheRange() {
        List<Chapter> chapters = List.of(Chapter.first(null));

        assertThat(splitRanges(
                        chapters,
                        5,
                        30,
                        checkpoint(4, ONE_THREAD),
                        checkpoint(10, ONE_THREAD),
                        checkpoint(20, ONE_THREAD),
                        checkpoint(30, ONE_THREAD),
                        checkpoint(40, ONE_THREAD)))
                .containsExactly("5-10 by " + ONE_THREAD, "11-20 by " + ONE_THREAD, "21-30 by " + ONE_THREAD);
        assertThat(splitRanges(chapters, 1, 30)).containsExactly("1-30 by null");
        assertThat(splitRanges(chapters, 7, 7, checkpoint(7, ONE_THREAD))).containsExactly("7-7 by " + ONE_THREAD);
    }

    @Test
    void shouldSplitAtChaptersAndIgnoreSupersededCheckpoints() {
        List<Chapter> chapters = List.of(Chapter.first(null), new Chapter(2, 10, TWO_THREADS, "threads was 1, now 2"));

        assertThat(splitRanges(
                        chapters,
                        1,
                        30,
                        checkpoint(5, ONE_THREAD),
                        checkpoint(10, ONE_THREAD),
                        checkpoint(15, ONE_THREAD),
                        checkpoint(20, TWO_THREADS)))
                .containsExactly(
                        "1-5 by " + ONE_THREAD,
                        "6-10 by " + ONE_THREAD,
                        "11-20 by " + TWO_THREADS,
                        "21-30 by " + TWO_THREADS);
    }
}
