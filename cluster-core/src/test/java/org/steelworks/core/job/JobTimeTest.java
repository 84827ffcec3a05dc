package org.steelworks.core.job;

import static org.assertj.core.api.Assertions.assertThat;
import static org.steelworks.core.job.TestJob.FENCE;

import org.junit.jupiter.api.Test;
import org.steelworks.core.id.JobId;
import org.steelworks.core.reason.Reason;
import org.steelworks.core.reason.ReasonCode;

/** Which time of the journal counts towards a job's limit of one day. */
class JobTimeTest {
    private static final String ID = "sft-0001";
    private static final long HOUR_MS = 3_600_000;

    private JobTable table = new JobTable();

    private void submit(TestJob job) {
        table.apply(new JobEvent.TimeLimited(FENCE, 0, job.submitTo(table).value(), 86_400));
    }

    private void launch(String job, long atMs) {
        table.apply(new JobEvent.Launched(FENCE, atMs, job, 1, 1));
    }

    private long usedMs(String job, long nowMs) {
        return table.time(new JobId(job)).at(nowMs).usedMs();
    }

    @Test
    void shouldLeaveOutTheQueuePausesAndStops() {
        submit(new TestJob(ID));
        launch(ID, HOUR_MS);
        table.apply(new JobEvent.Paused(FENCE, HOUR_MS + 100, ID, 3, Reason.plain("for another")));
        launch(ID, 2 * HOUR_MS);
        table.apply(new JobEvent.Stopped(FENCE, 2 * HOUR_MS + 20, ID, 4));
        table.apply(new JobEvent.Resumed(FENCE, 3 * HOUR_MS, ID, false));
        table.apply(new JobEvent.TimeLimited(FENCE, 3 * HOUR_MS, ID, 90_000));
        launch(ID, 4 * HOUR_MS);

        assertThat(usedMs(ID, 4 * HOUR_MS + 3)).isEqualTo(123);
        assertThat(table.time(new JobId(ID)).limitSeconds()).isEqualTo(90_000);
    }

    @Test
    void shouldKeepTheTimeThroughASnapshotAndALongOutage() {
        submit(new TestJob(ID));
        launch(ID, 0);
        for (long atMs = 60_000; atMs <= HOUR_MS; atMs += 60_000) {
            table.apply(new JobEvent.TimeCounted(FENCE, atMs, ID));
        }
        table = JobTable.of(table.snapshot(new JobEvent.Alive(FENCE, HOUR_MS), 70));
        table.apply(new JobEvent.SchedulerStarted(FENCE + 1, 50 * HOUR_MS, "other", true, ""));
        table.apply(new JobEvent.TimeCounted(FENCE + 1, 50 * HOUR_MS, ID));

        assertThat(usedMs(ID, 50 * HOUR_MS + 7)).isEqualTo(HOUR_MS + 180_000 + 7);
    }

    @Test
    void shouldCountAPipelineOnlyWhileOneOfItsStagesRuns() {
        String pipeline = "pipeline-0001";
        submit(new TestJob(pipeline).dir("/p"));
        launch(pipeline, 0);
        new TestJob("sft-0002").dir("/p/1-sft").submitTo(table);
        new TestJob("dpo-0003").dir("/p/2-dpo").submitTo(table);
        new TestJob("sft-0004").dir("/pp/1-sft").submitTo(table);
        launch("sft-0004", 10);
        launch("sft-0002", 1000);
        table.takeChanged();
        table.apply(new JobEvent.Succeeded(FENCE, 1200, "sft-0002", 5, Reason.NONE));
        assertThat(table.takeChanged()).as("the witnesses get its time").contains(pipeline);
        launch("dpo-0003", 5000);

        assertThat(usedMs(pipeline, 5030)).isEqualTo(230);
        assertThat(table.time(new JobId("dpo-0003"))).isNull();
    }

    @Test
    void shouldKeepTheReasonUntilAResume() {
        Reason reason = ReasonCode.TIME_LIMIT.of("1d", ID);
        submit(new TestJob(ID));
        launch(ID, 0);
        table.apply(new JobEvent.TimeRanOut(FENCE, 1, ID, reason));
        launch(ID, 2);
        assertThat(table.find(new JobId(ID)))
                .extracting(Job::state, Job::reason)
                .containsExactly(JobState.STOPPING, reason.withDetail(ReasonCode.STOP_SAVES.of()));

        table.apply(new JobEvent.Stopped(FENCE, 3, ID, 4));
        assertThat(table.find(new JobId(ID)).reason()).isEqualTo(reason);

        table.apply(new JobEvent.Resumed(FENCE, 4, ID, false));
        table.apply(new JobEvent.Stopped(FENCE, 5, ID, 4));
        assertThat(table.find(new JobId(ID)).reason()).isEqualTo(ReasonCode.STOPPED.of());
    }
}
