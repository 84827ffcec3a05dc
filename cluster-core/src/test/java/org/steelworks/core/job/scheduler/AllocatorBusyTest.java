package org.steelworks.core.job.scheduler;

import static org.assertj.core.api.Assertions.assertThat;
import static org.steelworks.core.job.scheduler.AllocatorFixture.A100;
import static org.steelworks.core.job.scheduler.AllocatorFixture.H100;
import static org.steelworks.core.job.scheduler.AllocatorFixture.ON_GPUS;
import static org.steelworks.core.job.scheduler.AllocatorFixture.SETTLING_MS;

import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.IntStream;
import org.jspecify.annotations.NullUnmarked;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.steelworks.core.id.JobId;
import org.steelworks.core.id.RunId;
import org.steelworks.core.job.Job;
import org.steelworks.core.job.JobEvent;
import org.steelworks.core.job.JobState;
import org.steelworks.core.job.RunCommand;
import org.steelworks.core.job.RunUpdate;
import org.steelworks.core.job.TestJob;
import org.steelworks.core.protocol.SlotProtocol;
import org.steelworks.core.reason.Reason;
import org.steelworks.core.reason.ReasonCode;
import org.steelworks.core.schedule.Policy;

/** Which workers the jobs get while other programs use the memory of some GPUs. */
@NullUnmarked
class AllocatorBusyTest {
    private AllocatorFixture cluster = new AllocatorFixture();

    private static TestJob training(int number, int min, int max) {
        return new TestJob("pretrain-000" + number).recipe(ON_GPUS).workers(min, max);
    }

    private Reason shortage(JobId job) {
        return cluster.allocator.shortage(cluster.table, cluster.table.find(job));
    }

    private List<RunCommand.Pool> latestPoolsOf(JobId job) {
        return cluster.commandsTo(job).stream()
                .filter(RunCommand.Slots.class::isInstance)
                .map(command -> ((RunCommand.Slots) command).pools())
                .reduce((earlier, later) -> later)
                .orElseThrow();
    }

    @Test
    void shouldKeepAJobOffABusyWorkerUntilItReturns() {
        cluster.setSlots(A100, A100);
        JobId job = cluster.start(training(1, 1, 2));

        cluster.setBusy(0, job);
        cluster.reconcile();
        assertThat(latestPoolsOf(job))
                .containsExactlyInAnyOrder(cluster.pool(A100, 0, 0), cluster.pool(A100, Integer.MAX_VALUE, 1));
        assertThat(shortage(job)).isEqualTo(Reason.NONE);

        cluster.setBusy(0);
        cluster.reconcile();
        assertThat(latestPoolsOf(job)).containsExactly(cluster.pool(A100, Integer.MAX_VALUE, 0, 1));
    }

    @ParameterizedTest
    @EnumSource(Policy.class)
    void shouldGiveTheWorkerToASmallerJobWhileAJobWaitsAndSaysWhy(Policy policy) {
        // A cluster that no machine can join fails the jobs whose kind it lacks.
        cluster = new AllocatorFixture(policy, false, Path.of("/jobs"));
        cluster.setSlots(A100);
        JobId large = cluster.start(training(1, 1, 1));
        JobId small = training(2, 1, 1).submitTo(cluster.table);
        cluster.reconcile();
        assertThat(cluster.table.find(small).state()).isEqualTo(JobState.QUEUED);

        cluster.setBusy(0, large);
        cluster.nowMs += SETTLING_MS;

        assertThat(cluster.reconcile()).containsExactly(cluster.kindChosen(small, A100), cluster.launched(small, 1, 1));
        assertThat(shortage(large).english())
                .isEqualTo("the job waits for the GPU memory of 1 busy worker, and continues by itself. node/w0: full");
    }

    /** In the queue, a job uses up neither its time limit, nor its token's workers, nor one of the three runs. */
    @ParameterizedTest
    @EnumSource(Policy.class)
    void shouldReturnJobsWithoutRoomToTheQueueUntilTheMemoryIsFree(Policy policy) {
        cluster = new AllocatorFixture(policy, true, Path.of("/jobs"));
        cluster.setSlots(A100, A100, A100);
        JobId[] large = IntStream.rangeClosed(1, 3)
                .mapToObj(number -> cluster.start(training(number, 1, 1)))
                .toArray(JobId[]::new);
        JobId small = training(4, 1, 1).submitTo(cluster.table);
        IntStream.range(0, 3).forEach(slot -> cluster.setBusy(slot, large));
        cluster.nowMs += SETTLING_MS;

        assertThat(completePauses()).containsExactlyInAnyOrder(large);
        assertThat(cluster.table.active()).extracting(Job::id).containsExactly(small);
        assertThat(shortage(large[0]).is(ReasonCode.WAITS_FOR_GPU_MEMORY)).isTrue();

        cluster.setBusy(0);
        assertThat(completePauses()).isEmpty();
        assertThat(cluster.table.active()).extracting(Job::id).containsExactlyInAnyOrder(small, large[0]);
        assertThat(cluster.reasonOf(large[1]).english()).doesNotContain("full");
    }

    @ParameterizedTest
    @EnumSource(Policy.class)
    void shouldQueueTheJobWithoutWorkersIfTwoNeedTheOnlyWorkerWithRoom(Policy policy) {
        cluster = new AllocatorFixture(policy, true, Path.of("/jobs"));
        cluster.setSlots(A100, A100);
        JobId first = cluster.start(training(1, 1, 1));
        JobId second = cluster.start(training(2, 1, 1));
        cluster.regroup(first, 0);
        cluster.regroup(second, 1);
        cluster.setBusy(0, first, second);
        assertThat(completePauses()).as("more workers may be about to join").isEmpty();
        assertThat(cluster.allocator.waitsForTime()).isTrue();
        cluster.nowMs += SETTLING_MS;

        assertThat(completePauses()).containsExactly(first);

        cluster.stop(second);
        assertThat(completePauses()).isEmpty();
        assertThat(cluster.table.find(first).state()).isEqualTo(JobState.STARTING);
    }

    /** Reconciles, and ends each run that is asked to pause. Returns their jobs. */
    private List<JobId> completePauses() {
        List<JobId> paused = new ArrayList<>();
        while (true) {
            cluster.reconcile();
            JobId job = cluster.runs.jobs().stream()
                    .filter(id -> cluster.runs.find(id).isPausing())
                    .findFirst()
                    .orElse(null);
            if (job == null) {
                return paused;
            }
            assertThat(paused).as("jobs that were paused already").doesNotContain(job);
            paused.add(job);
            cluster.table.apply(new JobEvent.Paused(
                    cluster.table.fence(),
                    cluster.nowMs,
                    job.value(),
                    0,
                    cluster.runs.find(job).pauseReason()));
            cluster.removeRun(job);
        }
    }

    @Test
    void shouldMoveAJobThatFitsAnywhereToTheBusyWorker() {
        cluster.setSlots(A100, A100);
        JobId small = cluster.start(training(1, 1, 1));
        cluster.regroup(small, 1);
        JobId large = cluster.start(training(2, 1, 1));

        cluster.setBusy(0, large);
        cluster.reconcile();

        assertThat(latestPoolsOf(small)).containsExactlyInAnyOrder(cluster.pool(A100, 1, 0), cluster.pool(A100, 0, 1));
        assertThat(latestPoolsOf(large)).containsExactlyInAnyOrder(cluster.pool(A100, 0, 0), cluster.pool(A100, 1, 1));
    }

    @Test
    void shouldNameTheBusyWorkerIfAnotherJobHasTheOnlyOneWithRoom() {
        cluster.setSlots(A100, A100);
        JobId first = cluster.start(training(1, 1, 1));
        cluster.regroup(first, 1);
        JobId second = cluster.start(training(2, 1, 1));

        cluster.setBusy(0, first, second);
        cluster.report(second, new RunUpdate.Waiting(ReasonCode.WAITS_FOR_WORKERS.of(0, 2, 1)));
        cluster.reconcile();

        assertThat(shortage(first)).isEqualTo(Reason.NONE);
        assertThat(shortage(second).is(ReasonCode.WAITS_FOR_GPU_MEMORY)).isTrue();
    }

    @Test
    void shouldMoveANewJobToAKindWithRoom() {
        cluster.setSlots(A100, H100, H100);
        JobId job = cluster.start(training(1, 1, 2));
        cluster.setBusy(1, job);
        cluster.setBusy(2, job);
        cluster.nowMs += SETTLING_MS;

        assertThat(cluster.reconcile()).contains(cluster.kindChosen(job, A100));
    }

    @Test
    void shouldStartNoChapterForMemory() {
        cluster.setSlots(A100);
        JobId job = cluster.start(
                training(1, 1, 1).recipe(ON_GPUS.replace("cluster: {", "cluster: {other_machines: chapter, ")));
        cluster.trainOn(job, A100);
        cluster.setSlots(A100, H100);
        cluster.setBusy(0, job);
        cluster.nowMs += SETTLING_MS;

        assertThat(cluster.reconcile()).isEmpty();
        assertThat(shortage(job).is(ReasonCode.WAITS_FOR_GPU_MEMORY)).isTrue();
        assertThat(cluster.allocator.waitsForOwnKind(cluster.table, cluster.table.find(job)))
                .isFalse();
    }

    @Test
    void shouldTellASlotThatAJobHasEndedUntilItKnows() {
        cluster.setSlots(A100);
        JobId job = cluster.start(training(1, 1, 1));
        cluster.setBusy(0, job);
        cluster.nowMs += SETTLING_MS;
        cluster.reconcile();
        assertThat(cluster.messagesTo(0)).isEmpty();

        cluster.stop(job);
        cluster.reconcile();
        assertThat(cluster.messagesTo(0)).containsExactly(new SlotProtocol.Forget(new RunId(job.value())));
        assertThat(cluster.allocator.waitsForTime()).isTrue();

        cluster.setBusy(0);
        cluster.reconcile();
        assertThat(cluster.allocator.waitsForTime()).isFalse();
    }
}
