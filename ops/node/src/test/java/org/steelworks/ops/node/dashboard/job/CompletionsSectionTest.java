package org.steelworks.ops.node.dashboard.job;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;
import org.steelworks.core.html.Html;
import org.steelworks.core.id.JobId;
import org.steelworks.core.reward.Transcript;
import org.steelworks.ops.node.dashboard.page.Language;
import org.steelworks.ops.node.dashboard.page.Words;
import org.steelworks.ops.run.files.Completions;

class CompletionsSectionTest {
    private static final Completions COMPLETIONS = new Completions(
            1200,
            Map.of("right", 2, "cut_off", 1),
            List.of(
                    new Completions.Completion(
                            7,
                            "1 + 1 = ?",
                            "two",
                            "#### 2",
                            Transcript.NONE,
                            "right",
                            1,
                            new TreeMap<>(),
                            0.707,
                            5,
                            false),
                    new Completions.Completion(
                            7,
                            "1 + 1 = ?",
                            "two",
                            "<b>well",
                            Transcript.NONE,
                            "cut_off",
                            0,
                            new TreeMap<>(),
                            -0.707,
                            16,
                            true)));

    private static String render(Language language, String verdict, Completions completions) {
        Html html = new Html();
        CompletionsSection.Options options =
                CompletionsSection.Options.of(Map.of("verdict", verdict, "answers_of", "x"));
        new CompletionsSection(html, new Words(language)).of(new JobId("train-0001"), options, completions);
        return html.toString();
    }

    @Test
    void shouldGroupCompletionsByPromptWithVerdictAndReward() {
        assertThat(render(Language.EN, "cut_off", COMPLETIONS))
                .containsOnlyOnce("1 + 1 = ?")
                .containsOnlyOnce("Reference answer")
                .containsOnlyOnce(">two<")
                .contains(
                        "#### 2",
                        "&lt;b&gt;well",
                        "Answers of step 1\u202f200",
                        "reward 1.00 · advantage 0.71 · 5 tokens")
                .contains("<option value=\"cut_off\" selected=\"\">Cut off (1)</option>", "No answer found (0)");
        assertThat(render(Language.ZH, "nonsense", COMPLETIONS))
                .contains("被截断", "奖励 1.00")
                .doesNotContain("selected");
    }

    @Test
    void shouldRenderNothingWithoutCompletions() {
        assertThat(render(Language.EN, "", Completions.NONE)).isEmpty();
    }
}
