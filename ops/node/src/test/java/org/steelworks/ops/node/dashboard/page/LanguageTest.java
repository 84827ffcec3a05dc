package org.steelworks.ops.node.dashboard.page;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.Locale;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.steelworks.core.html.Html;
import org.steelworks.core.job.JobState;
import org.steelworks.core.run.machine.RunNotice;
import org.steelworks.ops.node.status.Condition;
import org.steelworks.ops.node.status.WorkerView;

class LanguageTest {
    @Test
    void shouldHaveTheSameKeysInBothLanguages() {
        assertThat(Language.ZH.keys()).isEqualTo(Language.EN.keys());
        for (String key : Language.EN.keys()) {
            assertThat(countPlaceholders(Language.ZH.translate(key)))
                    .as(key)
                    .isEqualTo(countPlaceholders(Language.EN.translate(key)));
        }
    }

    private static long countPlaceholders(String text) {
        return text.chars().filter(c -> c == '{').count();
    }

    @ParameterizedTest
    @EnumSource(Language.class)
    void shouldTranslateEveryState(Language language) {
        Words words = new Words(language);
        for (JobState state : JobState.values()) {
            assertThat(words.badge(state, "good")).contains("class=\"badge");
        }
        for (WorkerView.State state : WorkerView.State.values()) {
            assertThat(words.badge(state)).contains("class=\"badge");
        }
        for (Condition state : Condition.values()) {
            assertThat(words.badge(state)).contains("class=\"badge");
        }
    }

    @Test
    void shouldLabelNamedRewardsAndTheMetricsOfEpisodes() {
        assertThat(new Words(Language.EN).metric("rewards_std")).isEqualTo("Reward: std");
        assertThat(new Words(Language.ZH).metric("rewards_std")).isEqualTo("奖励：std");
        assertThat(Language.EN.keys()).contains("metric.turns", "metric.tool_calls", "metric.tool_errors");
    }

    @Test
    void shouldTranslateEveryRunEvent() {
        for (RunNotice.Type type : RunNotice.Type.values()) {
            assertThat(Language.EN.keys()).contains("event." + type.name().toLowerCase(Locale.ROOT));
        }
    }

    @Test
    void shouldEscapeTextAndAttributes() {
        assertThat(new Html().element("a", "<script>\"&'", "href", "\"><img>").toString())
                .isEqualTo("<a href=\"&quot;&gt;&lt;img&gt;\">&lt;script&gt;&quot;&amp;&#39;</a>");
    }
}
