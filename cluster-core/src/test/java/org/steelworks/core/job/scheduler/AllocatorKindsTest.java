package org.steelworks.core.job.scheduler;

import static org.assertj.core.api.Assertions.assertThat;
import static org.steelworks.core.job.TestJob.FENCE;
import static org.steelworks.core.job.scheduler.AllocatorFixture.A100;
import static org.steelworks.core.job.scheduler.AllocatorFixture.CPU;
import static org.steelworks.core.job.scheduler.AllocatorFixture.GPU_EVALUATION;
import static org.steelworks.core.job.scheduler.AllocatorFixture.H100;
import static org.steelworks.core.job.scheduler.AllocatorFixture.ON_CPUS;
import static org.steelworks.core.job.scheduler.AllocatorFixture.ON_GPUS;
import static org.steelworks.core.job.scheduler.AllocatorFixture.SETTLING_MS;

import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.NullUnmarked;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.steelworks.core.device.DeviceKind;
import org.steelworks.core.id.JobId;
import org.steelworks.core.job.JobEvent;
import org.steelworks.core.job.RunCommand;
import org.steelworks.core.job.RunUpdate;
import org.steelworks.core.job.TestJob;
import org.steelworks.core.reason.Reason;
import org.steelworks.core.reason.ReasonCode;
import org.steelworks.core.schedule.Policy;

/** Which kinds of device the jobs get. See {@code docs/reference/device-kinds.md}. */
@NullUnmarked
class AllocatorKindsTest {
    private static final int UNLIMITED = Integer.MAX_VALUE;
    private static final Reason NO_B200 = ReasonCode.NO_SUCH_MODEL.of("B200", "1 × A100");

    private AllocatorFixture cluster = new AllocatorFixture();

    private static TestJob training() {
        return new TestJob("pretrain-0001").recipe(ON_GPUS);
    }

    private static String with(String clusterKey, String recipe) {
        return recipe.replace("cluster: {", "cluster: {" + clusterKey + ", ");
    }

    /** Starts a job on two A100, and lets it reach its first step. */
    private JobId trainOnA100(TestJob submission) {
        cluster.setSlots(A100, A100);
        JobId job = cluster.start(submission);
        cluster.trainOn(job, A100);
        return job;
    }

    private Reason shortage(JobId job) {
        return cluster.allocator.shortage(cluster.table, cluster.table.find(job));
    }

    private boolean waitsForOwnKind(JobId job) {
        return cluster.allocator.waitsForOwnKind(cluster.table, cluster.table.find(job));
    }

    private RunCommand slots(DeviceKind kind, boolean moves, boolean hasAlternative, int... numbers) {
        return new RunCommand.Slots(
                List.of(cluster.pool(kind, UNLIMITED, numbers)),
                moves,
                hasAlternative ? Optional.of(kind) : Optional.empty());
    }

    /** The pools in the run's next command. */
    private List<RunCommand.Pool> poolsOf(JobId job) {
        return ((RunCommand.Slots) cluster.commandsTo(job).get(0)).pools();
    }

    // ---- new jobs

    @Test
    void shouldConfineANewJobToOneKindAndSayThatItHasAnotherToTry() {
        cluster.setSlots(A100, H100, H100);
        JobId job = training().submitTo(cluster.table);

        assertThat(cluster.reconcile()).containsExactly(cluster.kindChosen(job, H100), cluster.launched(job, 1, 2));
        assertThat(cluster.commandsTo(job)).containsExactly(slots(H100, false, true, 1, 2));
    }

    @Test
    void shouldStartAJobOnTheKindOfTheEarlierJobInItsFolder() {
        cluster.stop(trainOnA100(training().dir("/run")));
        cluster.setSlots(A100, H100, H100);
        JobId next = new TestJob("pretrain-0002").recipe(ON_GPUS).dir("/run").submitTo(cluster.table);

        assertThat(cluster.reconcile()).containsExactly(cluster.kindChosen(next, A100), cluster.launched(next, 1, 1));
    }

    @Test
    void shouldTryTheNextKindAfterARefusalAndForgetTheRefusalWhenTheJobEnds() {
        cluster.setSlots(A100, H100, H100);
        JobId job = cluster.start(training());
        cluster.nowMs += SETTLING_MS;

        cluster.report(job, new RunUpdate.Unfit(H100));
        assertThat(cluster.reconcile()).containsExactly(cluster.kindChosen(job, A100), cluster.narrowed(job, 0));
        assertThat(cluster.commandsTo(job)).startsWith(new RunCommand.Pause());

        cluster.table.apply(new JobEvent.Paused(FENCE, 0, job.value(), 0, ReasonCode.PAUSED_FOR_KIND.of()));
        cluster.removeRun(job);
        assertThat(cluster.reconcile()).containsExactly(cluster.launched(job, 2, 1));
        assertThat(cluster.commandsTo(job)).containsExactly(slots(A100, false, false, 0));

        cluster.stop(job);
        cluster.reconcile();
        cluster.resume(job, false);
        assertThat(cluster.reconcile()).startsWith(cluster.kindChosen(job, H100));
    }

    /** A run repeats its report until it learns of its next kind. */
    @Test
    void shouldNotChargeARepeatedRefusalToTheNextKind() {
        DeviceKind t4 = DeviceKind.ofGpu("T4", 40);
        cluster.setSlots(t4, A100, A100, H100, H100, H100);
        JobId job = cluster.start(training());
        cluster.nowMs += SETTLING_MS;
        cluster.report(job, new RunUpdate.Unfit(H100));
        assertThat(cluster.reconcile()).startsWith(cluster.kindChosen(job, A100));

        cluster.report(job, new RunUpdate.Unfit(H100));

        assertThat(cluster.reconcile()).doesNotContain(cluster.kindChosen(job, t4));
    }

    @Test
    void shouldKeepTheKindOfANewJobWhileNoKindHasEnoughWorkers() {
        cluster.setSlots(A100, A100);
        cluster.start(training().workers(2, 2));

        cluster.setSlots(H100);
        cluster.nowMs += SETTLING_MS;

        assertThat(cluster.reconcile()).isEmpty();
    }

    @Test
    void shouldNameTheKindForWhichAQueuedJobWaits() {
        cluster.setSlots(A100, H100);
        String recipe = with("device_model: h100", ON_GPUS);
        JobId first = cluster.start(training().recipe(recipe));
        JobId second = new TestJob("pretrain-0002").recipe(recipe).submitTo(cluster.table);
        cluster.reconcile();

        assertThat(cluster.reasonOf(second))
                .isEqualTo(ReasonCode.WORKERS_BUSY
                        .of(1, 0, 1)
                        .and(ReasonCode.WAITS_FOR_JOBS.of(first))
                        .and(ReasonCode.RUNS_ONLY_ON.of("H100")));
    }

    @ParameterizedTest
    @EnumSource(Policy.class)
    void shouldQueueEvenAnEvaluationWhoseModelIsMissing(Policy policy) {
        cluster = new AllocatorFixture(policy, true, Path.of("/jobs"));
        cluster.setSlots(A100);
        JobId job = new TestJob("eval-0001")
                .recipe(with("device_model: B200", GPU_EVALUATION))
                .workers(0, 0)
                .submitTo(cluster.table);
        cluster.nowMs += SETTLING_MS;

        assertThat(cluster.reconcile()).isEmpty();
        assertThat(cluster.reasonOf(job)).isEqualTo(NO_B200);
        assertThat(cluster.allocator.waitsForTime()).isFalse();
    }

    @Test
    void shouldFailAJobWhoseModelCannotComeOnceAllWorkersHaveBeenCounted() {
        cluster = new AllocatorFixture(Policy.SHARE, false, Path.of("/jobs"));
        cluster.setSlots(A100);
        JobId job = training().recipe(with("device_model: B200", ON_GPUS)).submitTo(cluster.table);
        cluster.stop(job);
        cluster.resume(job, false);

        assertThat(cluster.reconcile()).isEmpty();
        assertThat(cluster.allocator.waitsForTime()).isTrue();
        assertThat(waitsForOwnKind(job)).as("it has no kind of its own").isFalse();

        cluster.nowMs += SETTLING_MS;
        assertThat(cluster.reconcile())
                .containsExactly(JobEvent.Failed.of(FENCE, cluster.nowMs, job.value(), 7, NO_B200));
    }

    @Test
    void shouldNotFailAJobThatRunsOrOnlyWaitsForItsTurnWhereNoMachineCanJoin() {
        cluster = new AllocatorFixture(Policy.SHARE, false, Path.of("/jobs"));
        cluster.setSlots(A100);
        cluster.start(training().recipe(with("device_model: A100", ON_GPUS)));
        JobId queued = new TestJob("pretrain-0002").recipe(ON_GPUS).submitTo(cluster.table);
        cluster.nowMs += SETTLING_MS;
        assertThat(cluster.reconcile()).containsExactly(cluster.placed(queued));

        cluster.stop(queued);
        cluster.setSlots(H100);
        cluster.nowMs += SETTLING_MS;
        assertThat(cluster.reconcile()).isEmpty();
    }

    @Test
    void shouldLeaveTheMembersOfARunInTheirPool() {
        cluster.setSlots(CPU, A100.with(CPU), A100.with(CPU));
        cluster.start(training().workers(1, 1));
        JobId onCpus =
                cluster.start(new TestJob("pretrain-0002").recipe(ON_CPUS).workers(1, 1));

        cluster.regroup(onCpus, 2);
        cluster.reconcile();
        assertThat(poolsOf(onCpus)).containsExactly(cluster.pool(CPU, 1, 0), cluster.pool(A100.with(CPU), 1, 1, 2));

        cluster.regroup(onCpus, 0);
        cluster.reconcile();
        assertThat(poolsOf(onCpus)).containsExactly(cluster.pool(CPU, 1, 0), cluster.pool(A100.with(CPU), 0, 1, 2));
    }

    // ---- fingerprints

    @Test
    void shouldRequeueAStartingJobAtOnceIfItsFingerprintHasAnotherKind() {
        cluster.setSlots(H100);
        JobId job = cluster.start(training());

        cluster.table.apply(new JobEvent.KindFound(FENCE, 0, job.value(), A100));

        assertThat(cluster.decide()).containsExactly(cluster.kindChosen(job, A100), cluster.narrowed(job, 0));
        assertThat(cluster.commandsTo(job)).containsExactly(new RunCommand.Pause());
        assertThat(cluster.runs.find(job).pauseReason()).isEqualTo(ReasonCode.PAUSED_FOR_KIND.of());
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void shouldNotMoveARunThatHasEndedOrReleasedItsWorkers(boolean ended) {
        cluster.setSlots(H100);
        JobId job = cluster.start(training());
        cluster.table.apply(new JobEvent.KindFound(FENCE, 0, job.value(), A100));

        cluster.report(job, ended ? new RunUpdate.Finished(20) : new RunUpdate.Released());

        assertThat(cluster.decide()).isEmpty();
    }

    @Test
    void shouldKeepTheGrantIfAFingerprintOnlyAddsTheHostsCpu() {
        cluster.setSlots(A100.with(CPU));
        JobId job = cluster.start(training());

        cluster.table.apply(new JobEvent.KindFound(FENCE, 0, job.value(), A100.with(CPU)));

        assertThat(cluster.reconcile()).containsExactly(cluster.kindChosen(job, A100.with(CPU)));
        assertThat(cluster.commandsTo(job)).isEmpty();
    }

    @Test
    void shouldGiveARunOfAnEarlierReleaseEveryGpuUntilItHasReadItsFingerprint() {
        cluster.setSlots(CPU, A100, H100);
        JobId job = training().workers(1, 1).submitTo(cluster.table);
        cluster.table.apply(cluster.launched(job, 1, 1));
        cluster.nowMs += SETTLING_MS;

        assertThat(cluster.reconcile()).isEmpty();
        assertThat(poolsOf(job)).containsExactly(cluster.pool(A100, UNLIMITED, 1), cluster.pool(H100, UNLIMITED, 2));
    }

    // ---- moves

    @Test
    void shouldLetARunWaitForItsOwnKindUnlessItIsStopping() {
        JobId job = trainOnA100(training());
        cluster.setSlots(H100);
        cluster.nowMs += SETTLING_MS;
        Reason waits =
                ReasonCode.WAITS_FOR_KIND.of(1, "A100", "1 × H100").and(ReasonCode.CHAPTER_MOVES.of(job, "H100"));

        assertThat(cluster.reconcile()).isEmpty();
        assertThat(List.of(shortage(job), cluster.reasonOf(job))).containsOnly(waits);
        assertThat(waitsForOwnKind(job)).isTrue();

        cluster.table.apply(new JobEvent.StopAsked(FENCE, 0, job.value()));
        assertThat(shortage(job)).isEqualTo(Reason.NONE);
        cluster.stop(job);
        assertThat(shortage(job)).isEqualTo(Reason.NONE);
    }

    @Test
    void shouldNeedTheMinimumOfItsKindOnlyToStart() {
        JobId job = trainOnA100(training().workers(2, 2));
        cluster.setSlots(A100, H100, H100);
        assertThat(waitsForOwnKind(job)).isFalse();

        cluster.stop(job);
        cluster.resume(job, false);
        assertThat(cluster.reconcile()).isEmpty();
        assertThat(waitsForOwnKind(job)).isTrue();

        cluster.resume(job, true);
        assertThat(cluster.reconcile()).containsExactly(cluster.kindChosen(job, H100), cluster.launched(job, 2, 2));
        assertThat(cluster.commandsTo(job)).containsExactly(slots(H100, true, false, 1, 2));
    }

    @Test
    void shouldNotOfferANewChapterToAnEvaluation() {
        JobId job = trainOnA100(new TestJob("eval-0001").recipe(GPU_EVALUATION).workers(0, 0));
        cluster.setSlots(H100);

        assertThat(shortage(job).isEmpty()).isFalse();
        assertThat(waitsForOwnKind(job)).isFalse();
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void shouldMoveARunWhoseKindStaysAwayIfItsRecipeAllowsItOrNoMachineCanJoin(boolean joinable) {
        cluster = new AllocatorFixture(Policy.SHARE, joinable, Path.of("/jobs"));
        JobId job = trainOnA100(training().recipe(joinable ? with("other_machines: chapter", ON_GPUS) : ON_GPUS));
        cluster.setSlots(H100);
        assertThat(cluster.reconcile()).isEmpty();
        cluster.commandsTo(job);

        cluster.nowMs += SETTLING_MS;
        assertThat(cluster.reconcile())
                .containsExactly(cluster.kindChosen(job, H100), cluster.narrowed(job, 0), cluster.widened(job, 1));
        assertThat(cluster.commandsTo(job))
                .doesNotContain(new RunCommand.Pause())
                .endsWith(new RunCommand.Scale(1), slots(H100, true, false, 0));

        cluster.setSlots(H100, A100);
        assertThat(cluster.reconcile())
                .as("it returns at once")
                .containsExactly(cluster.kindChosen(job, A100), cluster.narrowed(job, 0), cluster.widened(job, 1));
        assertThat(cluster.commandsTo(job)).endsWith(slots(A100, false, false, 1));
    }

    @Test
    void shouldDecideAgainLaterIfARefusedJobMustWaitForTheClusterToSettle() {
        cluster.setSlots(A100, H100, H100);
        JobId job = cluster.start(training());
        assertThat(cluster.allocator.waitsForTime()).isFalse();

        cluster.report(job, new RunUpdate.Unfit(H100));

        assertThat(cluster.reconcile()).isEmpty();
        assertThat(cluster.allocator.waitsForTime()).isTrue();
    }

    @Test
    void shouldPassOnNewSlotsDuringAJournalOutageButNoUnrecordedMove() {
        JobId steady = trainOnA100(training().workers(2, 2));
        cluster.setSlots(A100, A100, H100);
        JobId misplaced = cluster.start(new TestJob("pretrain-0002").recipe(ON_GPUS));
        cluster.table.apply(new JobEvent.KindFound(FENCE, 0, misplaced.value(), A100));
        cluster.setSlots(A100, A100, H100, A100, H100);

        cluster.allocator.announceWithoutJournal(cluster.table);

        assertThat(cluster.commandsTo(steady)).containsExactly(slots(A100, false, false, 0, 1, 3));
        assertThat(cluster.commandsTo(misplaced)).isEmpty();
    }
}
