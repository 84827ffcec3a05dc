package org.steelworks.ops.node.dashboard;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.steelworks.core.id.JobId;
import org.steelworks.core.job.JobState;
import org.steelworks.core.job.JobView;
import org.steelworks.core.reason.Reason;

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
                null);
    }

    private static List<String> ids(List<JobView> all, Map<String, String> query) {
        return JobListSection.of(all, JobListSection.Options.of(new PageRequest(query))).rows().stream()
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
        assertThat(JobListSection.of(all, JobListSection.Options.of(new PageRequest(Map.of("q", "nothing"))))
                        .pageCount())
                .isEqualTo(1);
    }
}
