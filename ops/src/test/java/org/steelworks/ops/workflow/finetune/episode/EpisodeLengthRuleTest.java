package org.steelworks.ops.workflow.finetune.episode;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import org.junit.jupiter.api.Test;
import org.steelworks.ops.run.report.HeldOutEpisodes;

class EpisodeLengthRuleTest {
    private static HeldOutEpisodes.Played played(int turns, int sampled, int replied) {
        return new HeldOutEpisodes.Played("{\"turns\": " + turns + "}", sampled + replied, sampled);
    }

    private static int newTokens(int limit, int turns, HeldOutEpisodes.Played... episodes) {
        return EpisodeLengthRule.newTokens(new HeldOutEpisodes(300, limit, episodes.length, List.of(episodes)), turns);
    }

    @Test
    void anEpisodeHasRoomForTurnsThatTheStartingModelOmits() {
        // 4 turns of 20 tokens and 3 replies of 16 are 128 tokens.
        assertThat(newTokens(1024, 4, played(2, 40, 16), played(1, 20, 0))).isEqualTo(160 + 16);
        // An unseen reply counts like a turn.
        assertThat(newTokens(1024, 4, played(1, 20, 0))).isEqualTo(175 + 16);
        assertThat(newTokens(1024, 1, played(1, 20, 0), played(1, 400, 0))).isEqualTo(500 + 16);
        assertThat(newTokens(100, 4, played(1, 20, 0))).isEqualTo(100);
    }

    @Test
    void aStepIsTimedWithAllTurns() {
        List<HeldOutEpisodes.Played> episodes = List.of(played(2, 40, 16), played(1, 20, 0));
        assertThat(EpisodeLengthRule.typicalTokens(new HeldOutEpisodes(300, 1024, 2, episodes), 4))
                .isEqualTo(4 * 20 + 3 * 16);
        assertThat(EpisodeLengthRule.typicalTokens(new HeldOutEpisodes(300, 100, 2, episodes), 4))
                .isEqualTo(100);
    }

    @Test
    void theLimitsStayWithinTheContext() {
        assertThat(EpisodeLengthRule.promptTokens(200, 4096)).isEqualTo(316);
        assertThat(EpisodeLengthRule.promptTokens(200, 256)).isEqualTo(228);
        assertThat(EpisodeLengthRule.trialTokens(4, 4096)).isEqualTo(1024);
        assertThat(EpisodeLengthRule.trialTokens(16, 4096)).isEqualTo(2048);
        assertThat(EpisodeLengthRule.trialTokens(16, 28)).isEqualTo(28);
    }
}
