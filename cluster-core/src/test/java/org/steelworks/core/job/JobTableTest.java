package org.steelworks.core.job;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.steelworks.core.id.JobId;

class JobTableTest {
    private static final JobId JOB = new JobId("pretrain-0001");

    private static JobTable tableWithOneJob() {
        JobTable table = new JobTable();
        table.apply(new JobEvent.SchedulerStarted(1, 0, "n", true));
        table.apply(new JobEvent.Submitted(
                1,
                5,
                "pretrain-0001",
                "key",
                "digest",
                "x",
                "pretrain",
                "",
                "/d",
                0,
                100,
                1,
                4,
                null,
                null,
                null,
                false,
                true));
        return table;
    }

    @Test
    void shouldIgnoreAndCountEventsOfAFencedScheduler() {
        JobTable table = tableWithOneJob();
        table.apply(new JobEvent.SchedulerStarted(2, 6, "m", true));

        table.apply(new JobEvent.Launched(1, 7, "pretrain-0001", 1, 2));

        assertThat(table.find(JOB).state()).isEqualTo(JobState.QUEUED);
        assertThat(table.fencedEvents()).isEqualTo(1);
        assertThat(table.fence()).isEqualTo(2);
    }

    @Test
    void shouldStayInStoppingStateWhenTheRunRestarts() {
        JobTable table = tableWithOneJob();
        table.apply(new JobEvent.Launched(1, 6, "pretrain-0001", 1, 2));
        table.apply(new JobEvent.Running(1, 7, "pretrain-0001", 1, 1, 0));
        table.apply(new JobEvent.StopAsked(1, 8, "pretrain-0001"));

        table.apply(new JobEvent.Launched(1, 9, "pretrain-0001", 2, 2));

        assertThat(table.find(JOB).state()).isEqualTo(JobState.STOPPING);
        assertThat(table.find(JOB).attempt()).isEqualTo(2);
    }

    @Test
    void shouldDeleteAJobAndItsKeyWithoutReusingItsNumber() {
        JobTable table = tableWithOneJob();

        table.apply(new JobEvent.Deleted(1, 6, "pretrain-0001"));

        assertThat(table.all()).isEmpty();
        assertThat(table.submission("key")).isNull();
        assertThat(table.nextId("pretrain", id -> false).value()).isEqualTo("pretrain-0002");
        assertThat(table.order(JOB))
                .as("a deleted job still works as a pagination cursor")
                .isEqualTo(1);
        assertThat(table.order(new JobId("none"))).isZero();
        table.apply(new JobEvent.Submitted(
                1,
                7,
                "pretrain-0002",
                "key",
                "digest",
                "x",
                "pretrain",
                "",
                "/d",
                0,
                100,
                1,
                4,
                null,
                null,
                null,
                false,
                true));
        assertThat(table.find(new JobId("pretrain-0002")).order()).isEqualTo(2);
    }

    @Test
    void shouldLowerTheMinimumWhenScaledBelowIt() {
        JobTable table = tableWithOneJob();

        table.apply(new JobEvent.Scaled(1, 6, "pretrain-0001", 1));

        assertThat(table.find(JOB).maxWorkers()).isEqualTo(1);
        assertThat(table.find(JOB).minWorkers()).isEqualTo(1);
        assertThat(table.nextId("prepare", id -> false).value()).isEqualTo("prepare-0002");
    }

    @Test
    void shouldCountWorkerHoursWithoutDowntimeAndBeyondDeletion() {
        long hour = 3_600_000;
        JobTable jobs = new JobTable();
        Stream.of(
                        new JobEvent.SchedulerStarted(1, 0, "n", true),
                        new JobEvent.Submitted(
                                1,
                                0,
                                "j",
                                null,
                                "d",
                                "n",
                                "pretrain",
                                "",
                                "/d",
                                0,
                                9,
                                1,
                                8,
                                new JobOwner("ada", 0, 0),
                                null,
                                null,
                                false,
                                true),
                        new JobEvent.Launched(1, hour, "j", 1, 4),
                        new JobEvent.Regrouped(1, 3 * hour, "j", 2, 1, 0),
                        new JobEvent.Alive(1, 4 * hour - JobEvent.Alive.INTERVAL_MS),
                        new JobEvent.SchedulerStarted(2, 50 * hour, "n", true),
                        new JobEvent.Stopped(2, 52 * hour, "j", 3),
                        new JobEvent.Deleted(2, 60 * hour, "j"))
                .forEach(jobs::apply);

        assertThat(jobs.workerHours().hoursByOwner(0, 99 * hour)).isEqualTo(Map.of("ada", 4.0 * 2 + 1 + 2));
        assertThat(jobs.workerHours().hoursByOwner(2 * hour, 51 * hour)).isEqualTo(Map.of("ada", 4.0 + 1 + 1));
        assertThat(jobs.ownersByFolder()).isEqualTo(Map.of("/d", "ada"));
    }
}
