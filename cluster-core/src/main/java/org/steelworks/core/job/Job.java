package org.steelworks.core.job;

import com.fasterxml.jackson.annotation.JsonIgnore;
import io.soabase.recordbuilder.core.RecordBuilder;
import java.nio.file.Path;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.steelworks.core.generation.Arithmetic;
import org.steelworks.core.home.JobHome;
import org.steelworks.core.id.JobId;
import org.steelworks.core.jobfiles.JobFolder;
import org.steelworks.core.reason.Reason;
import org.steelworks.core.reason.ReasonCode;
import org.steelworks.core.schedule.Demand;
import org.steelworks.core.spec.RunKind;

/**
 * The state of a job, rebuilt from the journal.
 *
 * @param order the submission number, from 1
 * @param recipe the resolved recipe text
 * @param attempt the number of runs started so far
 * @param workers the workers granted to its run, or requested by the latest scale command
 * @param newChapter whether the job may continue on workers with a different fingerprint, until the next step is
 *     recorded
 * @param owner null if unknown
 * @param inputs the inputs that the job may use, or null for no restriction
 * @param group null if the job belongs to none
 * @param hasAutoKeys see {@link JobEvent.Submitted}. A revised recipe counts as one of this release
 * @param arithmetic see {@link JobEvent.Submitted}. A revised recipe counts as one of this release
 * @param place see {@link Demand#place}
 * @param overtaken see {@link Demand.Run#overtaken}
 * @param home the base of the job's paths. Null in a job of an earlier release, and on the node of a single command
 */
@RecordBuilder
public record Job(
        JobId id,
        long order,
        String name,
        String kind,
        String recipe,
        String dir,
        int priority,
        JobState state,
        Reason reason,
        int attempt,
        int workers,
        int minWorkers,
        int maxWorkers,
        long step,
        long steps,
        long generation,
        long submittedMs,
        long changedMs,
        boolean newChapter,
        JobOwner owner,
        JobInputs inputs,
        String group,
        boolean ownsFolder,
        boolean hasAutoKeys,
        Arithmetic arithmetic,
        boolean exempt,
        long place,
        Set<JobId> overtaken,
        JobView.Results results,
        JobHome home)
        implements JobBuilder.With {

    /** See {@link RunKind#trains}. */
    @JsonIgnore
    public boolean isTraining() {
        return RunKind.ofJob(kind).trains();
    }

    /**
     * Whether the job counts towards the limit on concurrent runs. A pipeline does not, so that it cannot block its own
     * stages.
     */
    public boolean countsAsRun() {
        return !hasStages();
    }

    /** Whether the job is a pipeline, whose stages run as other jobs. */
    public boolean hasStages() {
        return switch (RunKind.ofJob(kind)) {
            case PIPELINE -> true;
            case PREPARE, PRETRAIN, SFT, DPO, GRPO, EVAL, VERIFY -> false;
        };
    }

    /** The command for the run of a job that is stopping. */
    public RunCommand.Stop stopCommand() {
        return new RunCommand.Stop(reason.is(ReasonCode.TIME_LIMIT) ? reason.summary() : Reason.NONE);
    }

    /** Whether this job is a pipeline, and the other one runs in a stage's folder. */
    boolean hasStage(Job other) {
        return hasStages() && Path.of(dir).equals(Path.of(other.dir).getParent());
    }

    /** Whether the job computes on the devices of worker slots, with or without a grant. */
    public boolean needsDevices() {
        return switch (RunKind.ofJob(kind)) {
            case PRETRAIN, SFT, DPO, GRPO, EVAL, VERIFY -> true;
            case PREPARE, PIPELINE -> false;
        };
    }

    /** Whether the job has succeeded, but its report has failed. */
    public boolean lacksReport() {
        return state == JobState.SUCCEEDED
                && reason.items().stream().anyMatch(caveat -> caveat.is(ReasonCode.REPORT_MISSING));
    }

    public static Job of(JobEvent.Submitted event, long order) {
        return JobBuilder.builder()
                .id(new JobId(event.job()))
                .order(order)
                .name(event.name())
                .kind(event.kind())
                .recipe(event.recipe())
                .dir(event.dir())
                .priority(event.priority())
                .state(JobState.QUEUED)
                .reason(Reason.NONE)
                .minWorkers(event.minWorkers())
                .maxWorkers(event.maxWorkers())
                .steps(event.steps())
                .submittedMs(event.atMs())
                .changedMs(event.atMs())
                .owner(event.owner())
                .inputs(event.inputs())
                .group(event.group())
                .ownsFolder(event.ownsFolder())
                .hasAutoKeys(event.hasAutoKeys())
                .arithmetic(event.arithmetic())
                .place(Demand.NO_PLACE)
                .overtaken(Set.of())
                .results(JobView.Results.NONE)
                .home(event.home())
                .build();
    }

    Job withState(JobState next, Reason cause, long atMs) {
        return with().state(next)
                .reason(cause)
                .changedMs(atMs)
                .place(Demand.NO_PLACE)
                .overtaken(next.active() ? overtaken : Set.of())
                .build();
    }

    Job withProgress(long reachedStep, long nextGeneration) {
        return with().step(Math.max(step, reachedStep))
                .generation(nextGeneration)
                .build();
    }

    /** Returns a copy that is queued again. */
    Job resumed(boolean asNewChapter, long atMs) {
        return withState(JobState.QUEUED, Reason.NONE, atMs).withNewChapter(asNewChapter);
    }

    /**
     * Returns a copy for a run that has reported its first step. The job has then adopted the workers' fingerprint, so
     * {@code newChapter} is cleared.
     */
    Job running(JobEvent.Running event) {
        return withProgress(event.step(), event.generation())
                .withSteps(event.steps() == 0 ? steps : event.steps())
                .withState(JobState.RUNNING, Reason.NONE, event.atMs())
                .withNewChapter(false);
    }

    Job launched(int nextAttempt, int grantedWorkers, long atMs) {
        Job launched = withWorkers(grantedWorkers).withAttempt(nextAttempt);
        return state == JobState.STOPPING ? launched : launched.withState(JobState.STARTING, Reason.NONE, atMs);
    }

    Job scaled(int requestedWorkers) {
        return with().workers(state.active() ? requestedWorkers : workers)
                .minWorkers(Math.min(minWorkers, requestedWorkers))
                .maxWorkers(requestedWorkers)
                .build();
    }

    Job revised(JobEvent.Revised event) {
        return with().recipe(event.recipe())
                .hasAutoKeys(true)
                .arithmetic(event.arithmetic())
                .dir(event.dir())
                .ownsFolder(ownsFolder && event.dir().equals(dir))
                .minWorkers(event.minWorkers())
                .maxWorkers(event.maxWorkers())
                .build();
    }

    Job moved(JobEvent.Moved event) {
        return with().dir(event.dir())
                .recipe(event.recipe() == null ? recipe : event.recipe())
                .inputs(event.inputs())
                .home(event.home())
                .build();
    }

    public JobFolder folder() {
        return new JobFolder(id, Path.of(dir), recipe, RunKind.ofJob(kind), state.ended(), state == JobState.SUCCEEDED);
    }

    /** A job loses its place in the queue if its priority changes. */
    Job prioritized(int next) {
        return next == priority ? this : withPriority(next).withPlace(Demand.NO_PLACE);
    }

    Job limited(int maximum) {
        return scaled(maximum).withWorkers(Math.min(workers, maximum));
    }

    Job aheadOf(Stream<JobId> others) {
        return withOvertaken(others.collect(Collectors.toUnmodifiableSet()));
    }

    Job ended(JobState end, long lastStep, Reason cause, long atMs) {
        return withProgress(lastStep, generation).withState(end, cause, atMs);
    }

    Job paused(JobEvent.Paused event) {
        return withProgress(event.step(), generation)
                .withState(JobState.QUEUED, event.cause(), event.atMs())
                .withPlace(Demand.placeAfterPause(order, overtaken));
    }

    /** A point that is kept stays paused, and keeps its place in the queue. */
    Job judged(JobEvent.Judged event) {
        if (!event.kept()) {
            return withState(JobState.STOPPED, event.cause(), event.atMs());
        }
        return state == JobState.QUEUED ? withReason(event.cause()) : this;
    }

    @JsonIgnore
    public boolean isPaused() {
        return state == JobState.QUEUED && !reason.isEmpty();
    }

    /** Empty if the owner is unknown. */
    public String ownerName() {
        return owner == null ? "" : owner.name();
    }
}
