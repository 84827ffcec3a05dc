package org.steelworks.core.job;

import static org.assertj.core.api.Assertions.assertThat;
import static org.steelworks.core.job.AllocatorFixture.A100;
import static org.steelworks.core.job.AllocatorFixture.H100;
import static org.steelworks.core.job.AllocatorFixture.ON_GPUS;
import static org.steelworks.core.job.AllocatorFixture.SETTLING_MS;

import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.steelworks.core.id.JobId;
import org.steelworks.core.id.RunId;
import org.steelworks.core.protocol.SlotProtocol;
import org.steelworks.core.reason.Reason;
import org.steelworks.core.reason.ReasonCode;
import org.steelworks.core.schedule.Policy;

/** Which workers the jobs get while other programs use the memory of some GPUs. */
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
