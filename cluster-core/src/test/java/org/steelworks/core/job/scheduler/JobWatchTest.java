package org.steelworks.core.job.scheduler;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.Set;
import java.util.stream.IntStream;
import org.apache.pekko.actor.testkit.typed.javadsl.TestInbox;
import org.jspecify.annotations.NullUnmarked;
import org.junit.jupiter.api.Test;
import org.steelworks.core.id.JobId;
import org.steelworks.core.job.JobState;
import org.steelworks.core.job.JobView;
import org.steelworks.core.reason.Reason;

@NullUnmarked
class JobWatchTest {
    private static JobView view(JobId id) {
        return new JobView(
                id,
                "",
                "pretrain",
                JobState.STOPPED,
                Reason.NONE,
                0,
                0,
                0,
                null,
                null,
                0,
                0,
                "dir",
                0,
                0,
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

    @Test
    void shouldSendExistingJobsInPagesWithoutDelayingUpdates() {
        List<JobId> all =
                IntStream.range(0, 500).mapToObj(i -> new JobId("job-" + i)).toList();
        JobId submitted = new JobId("job-500");
        TestInbox<JobView> watcher = TestInbox.create();
        JobWatch watch = new JobWatch();

        watch.watchers(Set.of(watcher.getRef()), all, JobWatchTest::view);
        assertThat(watcher.getAllReceived()).extracting(JobView::id).isEqualTo(all.subList(0, 200));

        watch.changed(submitted);
        watch.watchers(Set.of(watcher.getRef()), all, JobWatchTest::view);
        watch.publish(JobWatchTest::view);
        assertThat(watcher.getAllReceived())
                .extracting(JobView::id)
                .hasSize(201)
                .containsAll(all.subList(200, 400))
                .endsWith(submitted);

        watch.publish(id -> id.equals(all.get(400)) ? null : view(id));
        watch.publish(JobWatchTest::view);
        assertThat(watcher.getAllReceived()).extracting(JobView::id).isEqualTo(all.subList(401, 500));
    }
}
