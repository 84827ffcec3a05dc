package org.steelworks.ops.node.dashboard;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.steelworks.core.id.JobId;
import org.steelworks.core.job.JobState;
import org.steelworks.core.job.JobView;
import org.steelworks.core.reason.Reason;
import org.steelworks.ops.node.dashboard.experiment.ChartPanels;
import org.steelworks.ops.node.dashboard.job.RunPage;
import org.steelworks.ops.node.dashboard.page.Language;
import org.steelworks.ops.node.http.RunCurves;
import org.steelworks.ops.node.http.ShownRecipe;
import org.steelworks.ops.node.metrics.OperatorCounts;
import org.steelworks.ops.node.status.ClusterSnapshot;
import org.steelworks.ops.node.status.RunEvent;
import org.steelworks.ops.run.files.Completions;

class PreprocessingPageTest {
    private static final ClusterSnapshot EMPTY_CLUSTER = new ClusterSnapshot(
            0, 0, List.of(), List.of(), List.of(), List.of(), List.of(), List.of(), Map.of(), List.of(), List.of());

    private static JobView job(JobState state, JobView.Cleaning progress) {
        return new JobView(
                new JobId("prepare-0001"),
                "texts",
                "prepare",
                state,
                Reason.plain(""),
                0,
                57,
                1234,
                null,
                null,
                0,
                0,
                "/d",
                1,
                2,
                progress,
                null,
                0,
                null,
                null,
                false,
                JobView.Results.NONE,
                null,
                null);
    }

    @Test
    void shouldShowPreprocessingProgressAndNodeEvents() {
        RunEvent lost = new RunEvent(
                5, "prepare-0001", "node_lost", null, "10.0.0.2:7702", null, Reason.plain("it left"), null);

        String page = RunPage.render(
                Language.EN,
                job(JobState.RUNNING, new JobView.Cleaning(1_250_000, 10_000_000, 4321, 4000, 3, 61.0)),
                EMPTY_CLUSTER,
                ChartPanels.Run.of(job(JobState.SUCCEEDED, null), new RunCurves()),
                List.of(lost),
                List.of(new OperatorCounts.Count("text_length_filter", 4321, 4000, 0, 2.0)),
                ShownRecipe.of(Map.of("prepare.in", "[\"s3://ann:canary@store/<texts>\"]")),
                SampleRequests.ADMIN,
                Completions.NONE,
                Optional.empty(),
                null);

        assertThat(page)
                .contains("prepare.in: ", "(left out)@store/&lt;texts&gt;")
                .doesNotContain("canary");
        assertThat(page)
                .contains(
                        "57", "of 1\u202f234", "1.3 MB", "of 10.0 MB", "1:01", "4\u202f321", "4\u202f000 of them kept")
                .contains("text_length_filter", ">321<", ">2\u202f161<")
                .contains("Data node lost", "10.0.0.2:7702", "it left", "/api/v1/jobs/prepare-0001/stop")
                .doesNotContain("data-chart");
    }

    @ParameterizedTest
    @EnumSource
    void shouldShowTheWorkUnitCountsOfAFinishedJob(Language language) {
        String page = RunPage.render(
                language,
                job(JobState.SUCCEEDED, null),
                EMPTY_CLUSTER,
                ChartPanels.Run.of(job(JobState.SUCCEEDED, null), new RunCurves()),
                List.of(),
                List.of(),
                ShownRecipe.of(Map.of()),
                SampleRequests.ADMIN,
                Completions.NONE,
                Optional.empty(),
                null);

        assertThat(page).contains("57", "1\u202f234", "–");
    }
}
