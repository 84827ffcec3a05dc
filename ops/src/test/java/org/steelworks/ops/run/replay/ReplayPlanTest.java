package org.steelworks.ops.run.replay;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.steelworks.core.generation.Chapter;
import org.steelworks.core.generation.Fingerprint;

class ReplayPlanTest {
    private static final Fingerprint ONE = new Fingerprint(Map.of("threads", "1"));
    private static final Fingerprint TWO = new Fingerprint(Map.of("threads", "2"));

    private static ReplayPlan.RetainedCheckpoint kept(long step, Fingerprint fingerprint) {
        return new ReplayPlan.RetainedCheckpoint(step, fingerprint);
    }

    private static List<String> cut(List<Chapter> chapters, long from, long to, ReplayPlan.RetainedCheckpoint... kept) {
        return ReplayPlan.splitAtCheckpoints(ReplayPlan.chapters(chapters, from, to), List.of(kept)).stream()
                .map(part ->
                        part.from() + "-" + part.to() + " by " + part.chapter().fingerprint())
                .toList();
    }

    @Test
    void shouldSplitAfterEachCheckpointInTheRange() {
        List<Chapter> chapters = List.of(Chapter.first(null));

        assertThat(cut(chapters, 5, 30, kept(4, ONE), kept(10, ONE), kept(20, ONE), kept(30, ONE), kept(40, ONE)))
                .containsExactly("5-10 by " + ONE, "11-20 by " + ONE, "21-30 by " + ONE);
        assertThat(cut(chapters, 1, 30)).containsExactly("1-30 by null");
        assertThat(cut(chapters, 7, 7, kept(7, ONE))).containsExactly("7-7 by " + ONE);
    }

    @Test
    void shouldSplitAtChaptersAndIgnoreSupersededCheckpoints() {
        List<Chapter> chapters = List.of(Chapter.first(null), new Chapter(2, 10, TWO, "threads was 1, now 2"));

        assertThat(cut(chapters, 1, 30, kept(5, ONE), kept(10, ONE), kept(15, ONE), kept(20, TWO)))
                .containsExactly("1-5 by " + ONE, "6-10 by " + ONE, "11-20 by " + TWO, "21-30 by " + TWO);
    }
}
