package org.steelworks.ops.node.dashboard.overview;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.steelworks.core.id.JobId;
import org.steelworks.core.job.JobState;
import org.steelworks.core.job.JobView;
import org.steelworks.core.reason.Reason;
import org.steelworks.ops.node.dashboard.page.Language;
import org.steelworks.ops.node.dashboard.page.PageRequest;
import org.steelworks.ops.node.status.ClusterSnapshot;

class JobListSectionTest {
    private static JobView job(String id, JobState state, int priority, long changedMs) {
        return new JobView(
                new JobId(id),
                id,
                "pretrain",
                state,
                Reason.plain(""),
                priority,
                0,
                9,
                null,
                null,
                0,
                0,
                "/d",
                1,
                changedMs,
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

    private static JobView trained(
            String id, JobState state, long step, @Nullable Double loss, int workers, @Nullable String group) {
        return new JobView(
                new JobId(id),
                id,
                "pretrain",
                state,
                Reason.NONE,
                0,
                step,
                10,
                loss,
                loss == null ? null : 100.0 * workers,
                1,
                workers,
                "/d",
                1,
                step,
                null,
                null,
                0,
                null,
                group,
                false,
                JobView.Results.NONE,
                null,
                null);
    }

    private static ClusterSnapshot cluster(List<JobView> jobs) {
        return new ClusterSnapshot(
                9, 0, List.of(), List.of(), jobs, List.of(), List.of(), List.of(), Map.of(), List.of(), List.of());
    }

    private static List<String> ids(List<JobView> all, Map<String, String> query) {
        return JobListSection.of(cluster(all), JobListSection.Options.of(new PageRequest(query))).rows().stream()
                .flatMap(List::stream)
                .map(job -> job.id().value())
                .toList();
    }

    @Test
    void shouldListRunningJobsFirstAndQueuedJobsInStartOrder() {
        List<JobView> all = new ArrayList<>();
        all.add(job("old", JobState.SUCCEEDED, 0, 5));
        all.add(job("runs", JobState.RUNNING, 0, 6));
        for (int i = 1; i <= 60; i++) {
            all.add(job("waits-" + i, JobState.QUEUED, i == 60 ? 9 : 0, 7));
        }
        all.add(job("failed", JobState.FAILED, 0, 8));

        assertThat(ids(all, Map.of())).hasSize(25).startsWith("runs", "waits-60", "waits-1", "waits-2");
        assertThat(ids(all, Map.of("page", "3"))).endsWith("waits-59", "failed", "old");
        assertThat(ids(all, Map.of("page", "99"))).isEqualTo(ids(all, Map.of("page", "3")));
        assertThat(ids(all, Map.of("page", "-1"))).isEqualTo(ids(all, Map.of()));
        assertThat(ids(all, Map.of("state", "failed"))).containsExactly("failed");
        assertThat(ids(all, Map.of("q", " WAITS-5", "state", "queued"))).hasSize(11);
        assertThat(JobListSection.of(cluster(all), JobListSection.Options.of(new PageRequest(Map.of("q", "nothing"))))
                        .pageCount())
                .isEqualTo(1);
    }

    /** The jobs s1 to s3 are one row. It has done 12 of 30 steps, and has 4 workers now. */
    @ParameterizedTest
    @CsvSource({
        "'',       s1 s3 s2 b queued a nan",
        "unknown,  s1 s3 s2 b queued a nan",
        "--job,    s1 s3 s2 b queued a nan",
        "job,      a b s1 s2 s3 nan queued",
        "-job,     queued nan s3 s2 s1 b a",
        "state,    queued s1 s3 s2 b nan a",
        "done,     queued nan s3 s1 s2 b a",
        "-done,    a b s2 s1 s3 nan queued",
        "metric,   s2 s1 s3 a b queued nan",
        "-metric,  b s3 s1 s2 a queued nan",
        "-workers, a s2 s1 s3 b nan queued",
        "rate,     nan b s1 s3 s2 a queued",
        "-changed, a s2 s1 s3 b nan queued"
    })
    void shouldSortRowsByTheValuesTheyShowWithMissingValuesLast(String sort, String expected) {
        List<JobView> all = List.of(
                trained("s1", JobState.RUNNING, 2, 2.0, 2, "Lr"),
                trained("s2", JobState.SUCCEEDED, 9, 0.5, 4, "Lr"),
                trained("s3", JobState.RUNNING, 1, 9.0, 2, "Lr"),
                trained("a", JobState.SUCCEEDED, 10, 1.0, 5, null),
                trained("b", JobState.RUNNING, 5, 10.0, 3, null),
                trained("nan", JobState.FAILED, 3, Double.NaN, 1, null),
                trained("queued", JobState.QUEUED, 0, null, 0, null));

        assertThat(ids(all, Map.of("sort", sort))).containsExactly(expected.split(" "));
    }

    @Test
    void shouldSortAllPagesAndKeepTheFilter() {
        List<JobView> all = IntStream.rangeClosed(1, 30)
                .mapToObj(i -> job("j" + i, JobState.QUEUED, -i, 7))
                .toList();
        Map<String, String> query = Map.of("sort", "priority", "q", "j", "page", "2");

        assertThat(ids(all, query)).containsExactly("j5", "j4", "j3", "j2", "j1");
        assertThat(OverviewPage.render(Language.EN, cluster(all), new PageRequest(query)))
                .contains(
                        "href=\"?q=j&amp;sort=-priority#jobs\" aria-current=\"true\">Priority ↑",
                        "href=\"?q=j#jobs\">Activity",
                        "type=\"hidden\" name=\"sort\" value=\"priority\"");
    }
}
