package org.steelworks.core.job;

import static org.assertj.core.api.Assertions.assertThat;
import static org.steelworks.core.job.JobState.FAILED;
import static org.steelworks.core.job.JobState.QUEUED;
import static org.steelworks.core.job.JobState.RUNNING;
import static org.steelworks.core.job.JobState.STARTING;
import static org.steelworks.core.job.JobState.STOPPED;
import static org.steelworks.core.job.JobState.STOPPING;
import static org.steelworks.core.job.JobState.SUCCEEDED;
import static org.steelworks.core.job.TestJob.FENCE;

import java.lang.reflect.RecordComponent;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.steelworks.core.generation.Arithmetic;
import org.steelworks.core.id.JobId;
import org.steelworks.core.reason.Reason;
import org.steelworks.core.reason.ReasonCode;
import org.steelworks.core.schedule.Demand;

/** What each event of the journal changes in a job. All other components must stay as they are. */
class JobTest {
    private static final String ID = "sft-0007";
    private static final JobId OTHER = new JobId("sft-0001");
    private static final JobOwner OWNER = new JobOwner("ada", 5, 9);
    private static final JobInputs INPUTS = new JobInputs(List.of("/in"), List.of("/out"), List.of(), List.of());
    private static final Reason WHY = Reason.plain("why");

    private final JobTable table = new JobTable();

    @BeforeEach
    void submit() {
        table.apply(new JobEvent.Submitted(
                FENCE,
                5,
                ID,
                "key",
                "digest",
                "name",
                "sft",
                "recipe",
                "/dir",
                2,
                100,
                4,
                8,
                OWNER,
                INPUTS,
                "group",
                true,
                false,
                Arithmetic.V5));
    }

    private Job job() {
        return table.find(new JobId(ID));
    }

    /** Leaves the job at step 20 of generation 9, on 6 workers. */
    private void train() {
        table.apply(new JobEvent.Launched(FENCE, 10, ID, 1, 6));
        table.apply(new JobEvent.Running(FENCE, 11, ID, 20, 9, 0));
    }

    /** Applies an event, and returns the new value of each component that it changed. */
    private Map<String, Object> changesBy(JobEvent event) {
        Job before = job();
        table.apply(event);
        Map<String, Object> changes = new HashMap<>();
        for (RecordComponent component : Job.class.getRecordComponents()) {
            if (!Objects.equals(valueOf(component, before), valueOf(component, job()))) {
                changes.put(component.getName(), valueOf(component, job()));
            }
        }
        return changes;
    }

    private static Object valueOf(RecordComponent component, Job job) {
        try {
            return component.getAccessor().invoke(job);
        } catch (ReflectiveOperationException e) {
            throw new IllegalStateException(e);
        }
    }

    @Test
    void shouldQueueASubmittedJobWithTheValuesOfItsSubmission() {
        assertThat(job())
                .isEqualTo(new Job(
                        new JobId(ID),
                        7,
                        "name",
                        "sft",
                        "recipe",
                        "/dir",
                        2,
                        QUEUED,
                        Reason.NONE,
                        0,
                        0,
                        4,
                        8,
                        0,
                        100,
                        0,
                        5,
                        5,
                        false,
                        OWNER,
                        INPUTS,
                        "group",
                        true,
                        false,
                        Arithmetic.V5,
                        false,
                        Demand.NO_PLACE,
                        Set.of(),
                        JobView.Results.NONE,
                        null));
        assertThat(job().ownerName()).isEqualTo("ada");
        assertThat(job().isPaused()).isFalse();
    }

    @Test
    void shouldGiveUpItsPlaceWhenItStarts() {
        assertThat(changesBy(new JobEvent.Placed(FENCE, 6, ID))).containsOnlyKeys("place");

        assertThat(changesBy(new JobEvent.Launched(FENCE, 10, ID, 1, 6)))
                .isEqualTo(Map.of(
                        "state", STARTING, "attempt", 1, "workers", 6, "changedMs", 10L, "place", Demand.NO_PLACE));
    }

    @Test
    void shouldRunFromItsFirstStepAndTakeATotalOnlyIfTheRunComputedOne() {
        table.apply(new JobEvent.Launched(FENCE, 10, ID, 1, 6));

        assertThat(changesBy(new JobEvent.Running(FENCE, 11, ID, 20, 9, 0)))
                .isEqualTo(Map.of("state", RUNNING, "step", 20L, "generation", 9L, "changedMs", 11L));
        assertThat(changesBy(new JobEvent.Running(FENCE, 11, ID, 15, 9, 250))).isEqualTo(Map.of("steps", 250L));
    }

    @Test
    void shouldStartAgainWhenItsRunRestarts() {
        train();

        assertThat(changesBy(new JobEvent.Launched(FENCE, 12, ID, 2, 6)))
                .isEqualTo(Map.of("state", STARTING, "attempt", 2, "changedMs", 12L));
    }

    @Test
    void shouldKeepAStopWhenItsRunRestarts() {
        train();
        assertThat(changesBy(new JobEvent.StopAsked(FENCE, 12, ID)))
                .isEqualTo(Map.of("state", STOPPING, "reason", ReasonCode.STOP_SAVES.of(), "changedMs", 12L));

        assertThat(changesBy(new JobEvent.Launched(FENCE, 13, ID, 2, 5))).isEqualTo(Map.of("attempt", 2, "workers", 5));
    }

    @Test
    void shouldSayThatAStopOfOtherWorkSavesNothing() {
        JobId id = new TestJob("prepare-0008").submitTo(table);
        table.apply(new JobEvent.StopAsked(FENCE, 12, id.value()));

        assertThat(table.find(id).reason()).isEqualTo(ReasonCode.STOP_DROPS_UNITS.of());
    }

    @Test
    void shouldEndWithItsLastStepAndTheCause() {
        train();

        assertThat(changesBy(new JobEvent.Stopped(FENCE, 12, ID, 30)))
                .isEqualTo(Map.of("state", STOPPED, "reason", ReasonCode.STOPPED.of(), "step", 30L, "changedMs", 12L));
        assertThat(job().isPaused()).isFalse();
        train();
        assertThat(changesBy(JobEvent.Failed.of(FENCE, 13, ID, 40, WHY)))
                .isEqualTo(Map.of("state", FAILED, "reason", WHY, "step", 40L, "changedMs", 13L));
        train();
        assertThat(changesBy(new JobEvent.Interrupted(FENCE, 14, ID)))
                .isEqualTo(Map.of("state", STOPPED, "reason", ReasonCode.INTERRUPTED.of(), "changedMs", 14L));
        train();
        assertThat(changesBy(new JobEvent.Succeeded(FENCE, 15, ID, 100, WHY)))
                .isEqualTo(Map.of("state", SUCCEEDED, "reason", WHY, "step", 100L, "changedMs", 15L));
    }

    @Test
    void shouldAllowANewChapterFromAResumeUntilTheNextStep() {
        table.apply(JobEvent.Failed.of(FENCE, 6, ID, 0, WHY));

        assertThat(changesBy(new JobEvent.Resumed(FENCE, 7, ID, true)))
                .isEqualTo(Map.of("state", QUEUED, "reason", Reason.NONE, "newChapter", true, "changedMs", 7L));
        assertThat(changesBy(new JobEvent.Launched(FENCE, 10, ID, 1, 6))).doesNotContainKey("newChapter");
        assertThat(changesBy(new JobEvent.Running(FENCE, 11, ID, 20, 9, 0))).containsEntry("newChapter", false);
    }

    @Test
    void shouldNotKeepANewChapterForALaterResume() {
        table.apply(new JobEvent.Resumed(FENCE, 7, ID, true));
        table.apply(new JobEvent.Stopped(FENCE, 8, ID, 0));

        assertThat(changesBy(new JobEvent.Resumed(FENCE, 9, ID, false))).containsEntry("newChapter", false);
    }

    @Test
    void shouldReturnToTheFrontOfTheQueueWhenItIsPaused() {
        train();
        long front = Demand.placeAfterPause(7, Set.of());

        assertThat(changesBy(new JobEvent.Paused(FENCE, 12, ID, 30, WHY)))
                .isEqualTo(Map.of("state", QUEUED, "reason", WHY, "step", 30L, "changedMs", 12L, "place", front));
        assertThat(job().isPaused()).isTrue();
        assertThat(changesBy(new JobEvent.Launched(FENCE, 13, ID, 2, 6))).containsEntry("reason", Reason.NONE);
    }

    @Test
    void shouldRememberWhomItOvertookOnlyWhileItIsActiveAndThenGetNoPlace() {
        table.apply(new JobEvent.Launched(FENCE, 10, ID, 1, 6));
        assertThat(changesBy(new JobEvent.Overtook(FENCE, 10, ID, List.of(OTHER.value()))))
                .isEqualTo(Map.of("overtaken", Set.of(OTHER)));
        assertThat(changesBy(new JobEvent.Running(FENCE, 11, ID, 20, 9, 0))).doesNotContainKey("overtaken");

        assertThat(changesBy(new JobEvent.Paused(FENCE, 12, ID, 20, WHY)))
                .isEqualTo(Map.of("state", QUEUED, "reason", WHY, "changedMs", 12L, "overtaken", Set.of()));
    }

    @Test
    void shouldKeepItsLimitsWhenTheSchedulerMovesWorkers() {
        train();

        assertThat(changesBy(new JobEvent.Widened(FENCE, 12, ID, 7))).isEqualTo(Map.of("workers", 7));
        assertThat(changesBy(new JobEvent.Narrowed(FENCE, 13, ID, 3))).isEqualTo(Map.of("workers", 3));
    }

    @Test
    void shouldTakeAScaleAsItsMaximumAndLowerItsMinimumOnlyToThat() {
        assertThat(changesBy(new JobEvent.Scaled(FENCE, 6, ID, 7)))
                .as("a queued job has no grant")
                .isEqualTo(Map.of("maxWorkers", 7));
        train();

        assertThat(changesBy(new JobEvent.Scaled(FENCE, 12, ID, 5))).isEqualTo(Map.of("workers", 5, "maxWorkers", 5));
        assertThat(changesBy(new JobEvent.Scaled(FENCE, 13, ID, 2)))
                .isEqualTo(Map.of("workers", 2, "minWorkers", 2, "maxWorkers", 2));
        assertThat(changesBy(new JobEvent.Scaled(FENCE, 14, ID, 9))).isEqualTo(Map.of("workers", 9, "maxWorkers", 9));
    }

    @Test
    void shouldLoseWorkersThroughALimitButGainNone() {
        train();

        assertThat(changesBy(new JobEvent.Limited(FENCE, 12, ID, 9))).isEqualTo(Map.of("maxWorkers", 9));
        assertThat(changesBy(new JobEvent.Limited(FENCE, 13, ID, 2)))
                .isEqualTo(Map.of("workers", 2, "minWorkers", 2, "maxWorkers", 2));
    }

    @Test
    void shouldTakeARevisedRecipeAndNotOwnAnotherFolder() {
        assertThat(changesBy(new JobEvent.Revised(FENCE, 6, ID, "revised", "/dir", 1, 3, Arithmetic.NEWEST)))
                .isEqualTo(Map.of(
                        "recipe",
                        "revised",
                        "minWorkers",
                        1,
                        "maxWorkers",
                        3,
                        "hasAutoKeys",
                        true,
                        "arithmetic",
                        Arithmetic.NEWEST));
        assertThat(changesBy(new JobEvent.Revised(FENCE, 7, ID, "revised", "/moved", 1, 3, Arithmetic.NEWEST)))
                .isEqualTo(Map.of("dir", "/moved", "ownsFolder", false));
        assertThat(changesBy(new JobEvent.Revised(FENCE, 8, ID, "revised", "/moved", 1, 3, Arithmetic.NEWEST)))
                .isEmpty();
    }

    @Test
    void shouldLoseItsPlaceOnlyIfItsPriorityDiffers() {
        table.apply(new JobEvent.Placed(FENCE, 6, ID));

        assertThat(changesBy(new JobEvent.PriorityChanged(FENCE, 7, ID, 2))).isEmpty();
        assertThat(changesBy(new JobEvent.PriorityChanged(FENCE, 8, ID, -1)))
                .isEqualTo(Map.of("priority", -1, "place", Demand.NO_PLACE));
    }

    @Test
    void shouldKeepItsExemptionAndResultsThroughOtherEvents() {
        JobView.Results results = new JobView.Results(1.5, new LeadingMetric("reward", 0.5), null);

        assertThat(changesBy(new JobEvent.Exempted(FENCE, 6, ID, true))).isEqualTo(Map.of("exempt", true));
        assertThat(changesBy(new JobEvent.Measured(FENCE, 7, ID, results))).isEqualTo(Map.of("results", results));
        train();
        assertThat(job().results()).isEqualTo(results);
        assertThat(changesBy(new JobEvent.Exempted(FENCE, 12, ID, false))).isEqualTo(Map.of("exempt", false));
    }

    @ParameterizedTest
    @CsvSource({
        "pretrain, true, true, true",
        "grpo, true, true, true",
        "eval, false, true, true",
        "verify, false, true, true",
        "prepare, false, true, false",
        "pipeline, false, false, false"
    })
    void shouldKnowWhatItsKindNeeds(String kind, boolean trains, boolean countsAsRun, boolean needsDevices) {
        Job job = table.find(new TestJob(kind + "-0008").submitTo(table));

        assertThat(List.of(job.isTraining(), job.countsAsRun(), job.needsDevices()))
                .containsExactly(trains, countsAsRun, needsDevices);
    }

    @Test
    void shouldBeQueuedOrActiveOrEnded() {
        assertThat(Stream.of(JobState.values()).filter(JobState::active)).containsExactly(STARTING, RUNNING, STOPPING);
        assertThat(Stream.of(JobState.values()).filter(JobState::ended)).containsExactly(STOPPED, FAILED, SUCCEEDED);
    }
}
