package org.steelworks.core.job.scheduler;

import static org.assertj.core.api.Assertions.assertThat;
import static org.steelworks.core.job.TestJob.FENCE;

import java.util.List;
import org.jspecify.annotations.NullUnmarked;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.steelworks.core.id.JobId;
import org.steelworks.core.job.JobEvent;
import org.steelworks.core.job.RunUpdate;
import org.steelworks.core.job.TestJob;
import org.steelworks.core.reason.ReasonCode;

/** Also covers {@link StartRule}. */
@NullUnmarked
class StartTrackerTest {
    private final AllocatorFixture cluster = new AllocatorFixture();
    private final StartTracker tracker = new StartTracker(cluster.runs, cluster.clock);
    private final JobId job =
            new TestJob("pretrain-0001").recipe(AllocatorFixture.ON_CPUS).submitTo(cluster.table);

    @BeforeEach
    void grantWorkers() {
        cluster.setCpus(4);
        cluster.table.apply(cluster.launched(job, 1, 4));
    }

    private JobEvent counted(int unfinished) {
        return new JobEvent.StartsCounted(FENCE, cluster.nowMs, job.value(), unfinished);
    }

    private List<JobEvent> journalPending() {
        List<JobEvent> events = tracker.pendingEvents(cluster.table);
        events.forEach(cluster.table::apply);
        return events;
    }

    @Test
    void shouldCountAStartOnceBeforeItsRunIsLaunched() {
        new TestJob("pretrain-0002").submitTo(cluster.table);

        assertThat(journalPending()).containsExactly(counted(1));
        assertThat(journalPending()).isEmpty();
    }

    @Test
    void shouldNotCountAStartWhileItsRunOnlyWaits() {
        cluster.table.apply(counted(1));
        assertThat(journalPending()).containsExactly(counted(2));
        cluster.reconcile();

        cluster.regroup(job);
        assertThat(journalPending()).containsExactly(counted(1));

        cluster.regroup(job, 0);
        assertThat(journalPending()).containsExactly(counted(2));
    }

    @Test
    void shouldNotCountAStartThatAnOrderlyShutdownInterrupts() {
        cluster.table.apply(counted(2));
        assertThat(journalPending()).containsExactly(counted(3));

        tracker.shuttingDown();

        assertThat(journalPending()).containsExactly(counted(2));
    }

    @Test
    void shouldCountFromZeroAfterARunHasMadeProgress() {
        cluster.table.apply(counted(2));
        journalPending();
        cluster.reconcile();

        cluster.report(job, new RunUpdate.Progress(1, 20, 5.5, 1, 1, 4, null));
        assertThat(journalPending()).containsExactly(counted(0));

        cluster.removeRun(job);
        assertThat(journalPending()).containsExactly(counted(1));
    }

    @Test
    void shouldFailAJobAfterThreeInterruptedStartsAndCountAnewWhenItIsResumed() {
        cluster.trainOn(job, AllocatorFixture.CPU);
        cluster.table.apply(counted(3));

        assertThat(journalPending())
                .containsExactly(JobEvent.Failed.of(
                        FENCE, cluster.nowMs, job.value(), 7, ReasonCode.STARTS_INTERRUPTED.of(3, job)));
        assertThat(journalPending()).isEmpty();

        cluster.resume(job, false);
        cluster.table.apply(cluster.launched(job, 2, 4));
        assertThat(journalPending()).containsExactly(counted(1));
    }

    @Test
    void shouldReadTheCountAgainAfterAnotherSchedulerHadTheJobs() {
        journalPending();
        cluster.table.apply(counted(2));

        tracker.onTakeover();

        assertThat(journalPending()).containsExactly(counted(3));
    }

    @Test
    void shouldHaveNothingToCountForADeletedJob() {
        journalPending();

        cluster.table.apply(new JobEvent.Deleted(FENCE, 0, job.value(), false, List.of()));

        assertThat(journalPending()).isEmpty();
    }
}
