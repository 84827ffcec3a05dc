package org.steelworks.core.job.scheduler;

import static org.assertj.core.api.Assertions.assertThat;
import static org.steelworks.core.job.TestJob.FENCE;
import static org.steelworks.core.job.scheduler.AllocatorFixture.A100;
import static org.steelworks.core.job.scheduler.AllocatorFixture.CPU;
import static org.steelworks.core.job.scheduler.AllocatorFixture.GPU_EVALUATION;
import static org.steelworks.core.job.scheduler.AllocatorFixture.ON_CPUS;
import static org.steelworks.core.job.scheduler.AllocatorFixture.SETTLING_MS;

import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.NullUnmarked;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.steelworks.core.generation.Arithmetic;
import org.steelworks.core.id.JobId;
import org.steelworks.core.job.JobEvent;
import org.steelworks.core.job.JobOwner;
import org.steelworks.core.job.JobScheduler;
import org.steelworks.core.job.Recipes;
import org.steelworks.core.job.RunCommand;
import org.steelworks.core.job.RunUpdate;
import org.steelworks.core.job.TestJob;
import org.steelworks.core.reason.Reason;
import org.steelworks.core.reason.ReasonCode;
import org.steelworks.core.schedule.Policy;

/** How many workers the jobs get, on a cluster with one kind of device. */
@NullUnmarked
class AllocatorTest {
    private AllocatorFixture cluster = new AllocatorFixture();

    private static TestJob training(int number, int min, int max) {
        return new TestJob("pretrain-000" + number).recipe(ON_CPUS).workers(min, max);
    }

    private static TestJob other(String id, String recipe) {
        return new TestJob(id).recipe(recipe).workers(0, 0);
    }

    private JobId submit(TestJob job) {
        return job.submitTo(cluster.table);
    }

    private int workersOf(JobId job) {
        return cluster.table.find(job).workers();
    }

    // ---- starts

    @Test
    void shouldJournalTheKindAndTheNextAttemptOfAJobThatStarts() {
        cluster.setCpus(4);
        JobId job = submit(training(1, 1, 3));

        assertThat(cluster.reconcile()).containsExactly(cluster.kindChosen(job, CPU), cluster.launched(job, 1, 3));
        assertThat(cluster.commandsTo(job))
                .containsExactly(new RunCommand.Slots(
                        List.of(cluster.pool(CPU, Integer.MAX_VALUE, 0, 1, 2, 3)), false, Optional.empty()));
        assertThat(cluster.allocator.waitsForTime()).isFalse();

        cluster.stop(job);
        assertThat(cluster.reconcile()).isEmpty();
        cluster.resume(job, false);
        assertThat(cluster.reconcile()).containsExactly(cluster.launched(job, 2, 3));

        cluster.stop(job);
        cluster.table.apply(new JobEvent.Deleted(FENCE, 0, job.value(), false, List.of()));
        assertThat(cluster.reconcile()).isEmpty();
    }

    @Test
    void shouldGrantNoMoreWorkersThanAJobHasLeavesOrItsOwnerMayHave() {
        cluster.setCpus(9);

        assertThat(workersOf(cluster.start(training(1, 7, 8)))).isEqualTo(6);
        assertThat(workersOf(cluster.start(training(2, 1, 8).owner(new JobOwner("ada", 1, 2)))))
                .isEqualTo(2);
    }

    @Test
    void shouldReadARevisedRecipeAgain() {
        cluster.setCpus(9);
        JobId job = cluster.start(training(1, 1, 8));

        cluster.table.apply(
                new JobEvent.Revised(FENCE, 0, job.value(), Recipes.TRAINING, "/moved", 1, 8, Arithmetic.NEWEST));

        assertThat(cluster.reconcile()).containsExactly(cluster.narrowed(job, 4));
    }

    @Test
    void shouldStartAJobWithAnUnreadableRecipeSoThatItReportsTheError() {
        cluster.setCpus(4);
        JobId job = submit(training(1, 1, 3).recipe("kind: ["));

        assertThat(cluster.decide()).containsExactly(cluster.kindChosen(job, CPU), cluster.launched(job, 1, 3));
    }

    @Test
    void shouldJournalWhoIsFirstAndWhoOvertookWhom() {
        cluster.setCpus(4);
        cluster.start(training(1, 3, 3));
        JobId first = submit(training(2, 2, 2));
        submit(training(3, 2, 2));
        JobId small = submit(training(4, 1, 1));

        assertThat(cluster.reconcile())
                .containsExactly(
                        cluster.kindChosen(small, CPU),
                        cluster.launched(small, 1, 1),
                        new JobEvent.Overtook(
                                FENCE, cluster.nowMs, small.value(), List.of("pretrain-0002", "pretrain-0003")),
                        cluster.placed(first));
    }

    @Test
    void shouldPauseAnOvertakerOnceTheOvertakenJobFits() {
        cluster.setCpus(4);
        JobId oldest = cluster.start(training(1, 3, 3));
        submit(training(2, 4, 4));
        JobId overtaker = cluster.start(training(3, 1, 1));

        cluster.stop(oldest);
        cluster.reconcile();

        assertThat(cluster.commandsTo(overtaker)).containsExactly(new RunCommand.Pause());
    }

    @Test
    void shouldGiveSlotsOnlyToJobsThatComputeOnThemAndNotCountAPipelineAsARun() {
        cluster.setCpus(1);
        submit(other("pipeline-0001", "kind: pipeline\nstages: [{kind: prepare, prepare: {in: [raw]}}]\n"));
        JobId prepare = submit(other("prepare-0002", "kind: prepare\nprepare: {in: [raw]}\n"));
        JobId evaluation = submit(other("eval-0003", Recipes.EVALUATION));
        submit(other("eval-0004", Recipes.EVALUATION));
        JobId fifth = submit(other("eval-0005", Recipes.EVALUATION));

        assertThat(cluster.reconcile()).contains(cluster.launched(prepare, 1, 0), cluster.launched(evaluation, 1, 0));
        assertThat(cluster.table.active()).hasSize(4);
        assertThat(cluster.reasonOf(fifth)).isEqualTo(ReasonCode.TOO_MANY_RUNS.of(3));
        assertThat(cluster.commandsTo(prepare)).isEmpty();
        assertThat(cluster.commandsTo(evaluation)).singleElement().isInstanceOf(RunCommand.Slots.class);
    }

    // ---- resizing

    @Test
    void shouldTellARunItsGrantOnlyOnceThatIsJournalled() {
        cluster.setCpus(4);
        JobId job = cluster.start(training(1, 1, 2));
        cluster.table.apply(new JobEvent.Limited(FENCE, 0, job.value(), 3));

        assertThat(cluster.decide()).containsExactly(cluster.widened(job, 3));
        assertThat(cluster.commandsTo(job)).isEmpty();

        cluster.reconcile();
        assertThat(cluster.commandsTo(job)).containsExactly(new RunCommand.Scale(3));
    }

    @Test
    void shouldGrantAWorkerOnlyAfterItsRunHasReleasedIt() {
        cluster.setCpus(3);
        JobId large = cluster.start(training(1, 1, 3));
        cluster.trainOn(large, CPU);
        cluster.regroup(large, 0, 1, 2);
        JobId small = submit(training(2, 1, 1));

        assertThat(cluster.reconcile()).containsExactly(cluster.narrowed(large, 2), cluster.placed(small));
        assertThat(cluster.reasonOf(small)).isEqualTo(ReasonCode.ROOM_IS_MADE.of(large));
        assertThat(cluster.reasonOf(large)).isEqualTo(ReasonCode.SHARES_WORKERS.of(2, small));

        cluster.regroup(large, 0, 1);
        assertThat(cluster.reconcile()).contains(cluster.launched(small, 1, 1));
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void shouldTakeTheMembersOfATrainingRunFromTheJournalAfterAFailover(boolean hasTrained) {
        cluster.setCpus(3);
        JobId large = cluster.start(training(1, 1, 2));
        cluster.table.apply(new JobEvent.Regrouped(FENCE, 0, large.value(), 1, 3, 0));
        if (hasTrained) {
            cluster.trainOn(large, CPU);
        }
        cluster.removeRun(large);
        JobId small = submit(training(2, 1, 1));

        assertThat(cluster.decide()).endsWith(hasTrained ? cluster.placed(small) : cluster.launched(small, 1, 1));
    }

    @Test
    void shouldShrinkARunToTheWorkersThatItCanUse() {
        cluster.setCpus(4);
        JobId job = cluster.start(training(1, 3, 4));

        cluster.report(job, new RunUpdate.Limits(2, true));

        assertThat(cluster.reconcile()).containsExactly(cluster.narrowed(job, 2));
    }

    @Test
    void shouldLetARunThatHasShrunkGrowAfterTheWorkersWereFreeForFiveSeconds() {
        cluster.setCpus(3);
        JobId large = cluster.start(training(1, 1, 3));
        cluster.runs.find(large).hold().onProgress(1, 1, 3, cluster.nowMs);
        JobId small = cluster.start(training(2, 1, 1));
        cluster.nowMs += 60_000;
        cluster.stop(small);

        assertThat(cluster.reconcile()).isEmpty();
        cluster.nowMs += 4999;
        assertThat(cluster.reconcile()).isEmpty();
        assertThat(cluster.allocator.waitsForTime()).isTrue();

        cluster.nowMs++;
        assertThat(cluster.reconcile()).containsExactly(cluster.widened(large, 3));
        assertThat(cluster.allocator.waitsForTime()).isFalse();
    }

    @Test
    void shouldTakeTheGpusAndThePlaceOfAnIdleEvaluationUntilItHasWork() {
        cluster.setSlots(A100, A100, A100);
        JobId idle = cluster.start(other("eval-0001", GPU_EVALUATION));
        assertThat(workersOf(idle)).isEqualTo(2);
        cluster.start(other("eval-0002", Recipes.EVALUATION));
        cluster.start(other("eval-0003", Recipes.EVALUATION));
        JobId fourth = submit(other("eval-0004", Recipes.EVALUATION));

        cluster.report(idle, new RunUpdate.Limits(0, true));
        assertThat(cluster.reconcile()).contains(cluster.narrowed(idle, 0), cluster.launched(fourth, 1, 0));
        assertThat(cluster.commandsTo(idle)).contains(new RunCommand.Scale(0));

        cluster.report(idle, RunUpdate.Limits.NONE);
        assertThat(cluster.reconcile()).containsExactly(cluster.widened(idle, 2));
    }

    @Test
    void shouldNotStartAnEvaluationOnGpusWithoutAGpu() {
        cluster.setCpus(2);
        JobId job = submit(other("eval-0001", GPU_EVALUATION));

        assertThat(cluster.reconcile()).isEmpty();
        assertThat(cluster.reasonOf(job)).isEqualTo(ReasonCode.TOO_FEW_GPUS.of(1, 0));
    }

    // ---- pauses

    @Test
    void shouldAskARunOnceToPauseAndJournalNothingForIt() {
        cluster.setCpus(2);
        JobId low = cluster.start(training(1, 2, 2));
        JobId urgent = submit(training(2, 1, 1).priority(5));

        assertThat(cluster.decide()).containsExactly(cluster.placed(urgent));
        assertThat(cluster.allocator.waitsForTime()).isTrue();
        cluster.reconcile();

        assertThat(cluster.commandsTo(low)).containsExactly(new RunCommand.Pause());
        assertThat(cluster.runs.find(low).pauseReason()).isEqualTo(ReasonCode.PAUSED_FOR_PRIORITY.of(urgent, 5));
    }

    @ParameterizedTest
    @ValueSource(strings = {"exempt", "cannot save", "stopping", "ended"})
    void shouldNotPauseARunThatIs(String condition) {
        cluster.setCpus(2);
        JobId low = cluster.start(training(1, 2, 2));
        switch (condition) {
            case "exempt" -> cluster.table.apply(new JobEvent.Exempted(FENCE, 0, low.value(), true));
            case "cannot save" -> cluster.report(low, new RunUpdate.Limits(6, false));
            case "stopping" -> cluster.table.apply(new JobEvent.StopAsked(FENCE, 0, low.value()));
            default -> cluster.report(low, new RunUpdate.Finished(20));
        }
        JobId urgent = submit(training(2, 1, 1).priority(5));

        assertThat(cluster.reconcile()).containsExactly(cluster.placed(urgent));
        assertThat(cluster.commandsTo(low)).isEmpty();
    }

    @Test
    void shouldPassOnTheWorkersAndThePlaceOfARunThatOnlyWaitsForItsFiles() {
        cluster.setCpus(2);
        JobId finishing = cluster.start(training(1, 2, 2));
        cluster.start(other("eval-0002", Recipes.EVALUATION));
        cluster.start(other("eval-0003", Recipes.EVALUATION));
        JobId next = submit(training(4, 2, 2));

        cluster.report(finishing, new RunUpdate.Released());

        assertThat(cluster.reconcile()).containsExactly(cluster.kindChosen(next, CPU), cluster.launched(next, 1, 2));
        assertThat(cluster.commandsTo(finishing)).isEmpty();
    }

    @ParameterizedTest
    @ValueSource(longs = {SETTLING_MS, -SETTLING_MS})
    void shouldWaitTenSecondsForLostWorkersAlsoIfTheClockIsSetBack(long laterMs) {
        cluster.setCpus(5);
        JobId high = cluster.start(training(1, 1, 4).priority(5));
        JobId low = cluster.start(training(2, 1, 1));
        cluster.trainOn(high, CPU);
        cluster.nowMs += 60_000;
        cluster.setCpus(1);

        cluster.nowMs += laterMs - Long.signum(laterMs);
        cluster.allocator.onCounted(new JobScheduler.WorkersCounted(Map.of(CPU, 1)));
        assertThat(cluster.reconcile()).isEmpty();
        assertThat(cluster.commandsTo(low)).doesNotContain(new RunCommand.Pause());
        assertThat(cluster.allocator.waitsForTime()).isTrue();

        cluster.nowMs += Long.signum(laterMs);
        cluster.reconcile();
        assertThat(cluster.commandsTo(low)).contains(new RunCommand.Pause());
    }

    @Test
    void shouldNotShrinkARunOrSayThatItSharesWhileLostWorkersMayReturn() {
        cluster.setCpus(4);
        JobId large = cluster.start(training(1, 1, 3));
        cluster.start(training(2, 1, 1));
        cluster.trainOn(large, CPU);
        cluster.setCpus(3);
        JobId queued = submit(training(3, 5, 5));

        assertThat(cluster.reconcile()).isEmpty();
        assertThat(cluster.reasonOf(large)).isEqualTo(Reason.NONE);
        assertThat(cluster.reasonOf(queued)).isEqualTo(ReasonCode.CLUSTER_TOO_SMALL.of(5, 3));

        cluster.nowMs += SETTLING_MS;
        assertThat(cluster.reconcile()).containsExactly(cluster.narrowed(large, 2));
    }

    // ---- the policy queue

    @Test
    void shouldCountOnlyGrantsUnderTheQueuePolicy() {
        cluster = new AllocatorFixture(Policy.QUEUE, true, Path.of("/jobs"));
        cluster.setCpus(8);
        JobId large = cluster.start(training(1, 1, 7));
        assertThat(workersOf(large)).as("more than its leaves").isEqualTo(7);
        cluster.regroup(large, 0, 1, 2, 3, 4, 5, 6);
        JobId urgent = submit(training(2, 2, 3).priority(5));
        assertThat(cluster.reconcile()).isEmpty();

        cluster.table.apply(new JobEvent.Scaled(FENCE, 0, large.value(), 4));

        assertThat(cluster.reconcile()).endsWith(cluster.launched(urgent, 1, 3));
        assertThat(cluster.commandsTo(large)).containsExactly(new RunCommand.Scale(4));
    }

    @Test
    void shouldGrantAnEvaluationNoGpuUnderTheQueuePolicy() {
        cluster = new AllocatorFixture(Policy.QUEUE, true, Path.of("/jobs"));
        cluster.setSlots(A100, A100);
        JobId job = submit(other("eval-0001", GPU_EVALUATION));

        assertThat(cluster.reconcile()).endsWith(cluster.launched(job, 1, 0));
    }
}
