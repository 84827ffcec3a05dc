package org.steelworks.ops.node.dashboard;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.steelworks.core.id.JobId;
import org.steelworks.core.job.JobState;
import org.steelworks.core.job.JobView;
import org.steelworks.core.reason.Reason;
import org.steelworks.ops.node.dashboard.evaluation.ComparisonCache;
import org.steelworks.ops.node.dashboard.evaluation.ComparisonOptions;
import org.steelworks.ops.node.dashboard.evaluation.ComparisonPage;
import org.steelworks.ops.node.dashboard.job.RunPage;
import org.steelworks.ops.node.dashboard.page.Language;
import org.steelworks.ops.node.dashboard.page.PageRequest;
import org.steelworks.ops.node.status.ClusterSnapshot;
import org.steelworks.ops.run.replay.VerifiedPart;

class EvaluationPageTest {
    private static final ClusterSnapshot EMPTY_CLUSTER = new ClusterSnapshot(
            0, 0, List.of(), List.of(), List.of(), List.of(), List.of(), List.of(), Map.of(), List.of(), List.of());

    private static JobView job(String id) {
        return new JobView(
                new JobId(id),
                "exams",
                "eval",
                JobState.SUCCEEDED,
                Reason.plain(""),
                0,
                1234,
                1234,
                null,
                null,
                0,
                0,
                "/d",
                1,
                2,
                null,
                null,
                0,
                null,
                null,
                false,
                JobView.Results.NONE,
                null,
                null);
    }

    @ParameterizedTest
    @EnumSource
    void shouldShowHowManyQuestionsAreAnsweredAndTheScores(Language language) {
        String page = RunPage.renderEvaluation(
                language,
                job("eval-0001"),
                EMPTY_CLUSTER,
                List.of(),
                Map.of("cmmlu_arts", Map.of("acc", 0.25)),
                PageRequest.EMPTY);

        assertThat(page).contains("1\u202f234", "cmmlu_arts", "acc", "0.2500").doesNotContain("data-chart");
    }

    @ParameterizedTest
    @EnumSource
    void shouldShowVerifiedStepRangesAndMismatches(Language language) {
        String difference = "step 12 does not repeat the ledger: gradient digest was ab, now cd";
        String page = RunPage.renderVerification(
                language,
                job("verify-0001"),
                EMPTY_CLUSTER,
                List.of(),
                List.of(
                        new VerifiedPart(1, 10, 0L, null, List.of(), null),
                        new VerifiedPart(11, 20, 10L, difference, List.of(), null),
                        new VerifiedPart(21, 30, null, null, List.of("nobody computes them"), null)),
                PageRequest.EMPTY);

        assertThat(page)
                .contains("1 – 10", "11 – 20", "ab", "cd")
                .contains(language == Language.ZH ? "第 12 步与步骤账本不一致" : "Step 12 does not repeat the ledger");
        if (language == Language.ZH) {
            assertThat(page).doesNotContain("does not repeat");
        }
    }

    @Test
    void shouldSayThatResultsWereRemoved() {
        ClusterSnapshot snapshot = new ClusterSnapshot(
                0,
                0,
                List.of(),
                List.of(),
                List.of(job("eval-0001"), job("eval-0002")),
                List.of(),
                List.of(),
                List.of(),
                Map.of(),
                List.of(),
                List.of());
        ComparisonOptions options = ComparisonOptions.of(Map.of("with", "eval-0002", "page", "-3", "show", "nothing"));

        String page = ComparisonPage.render(Language.EN, job("eval-0001"), snapshot, options, new ComparisonCache());

        assertThat(page).contains("The results of eval-0001 are no longer in its folder");
    }
}
