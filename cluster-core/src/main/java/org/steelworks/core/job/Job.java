package org.steelworks.core.job;

import com.fasterxml.jackson.annotation.JsonIgnore;
import java.nio.file.Path;
import java.util.Set;
import java.util.function.Consumer;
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
        JobHome home) {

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
        return RunKind.ofJob(kind) != RunKind.PIPELINE;
    }

    /** The command for the run of a job that is stopping. */
    public RunCommand.Stop stopCommand() {
        return new RunCommand.Stop(reason.is(ReasonCode.TIME_LIMIT) ? reason.summary() : Reason.NONE);
    }

    /** Whether this job is a pipeline, and the other one runs in a stage's folder. */
    boolean hasStage(Job other) {
        return RunKind.ofJob(kind) == RunKind.PIPELINE
                && Path.of(dir).equals(Path.of(other.dir).getParent());
    }

    /** Whether the job computes on the devices of worker slots, with or without a grant. */
    public boolean needsDevices() {
        return countsAsRun() && RunKind.ofJob(kind) != RunKind.PREPARE;
    }

    /** Whether the job has succeeded, but its report has failed. */
    public boolean lacksReport() {
        return state == JobState.SUCCEEDED
                && reason.items().stream().anyMatch(caveat -> caveat.is(ReasonCode.REPORT_MISSING));
    }

    public static Job of(JobEvent.Submitted event, long order) {
        return new Job(
                new JobId(event.job()),
                order,
                event.name(),
                event.kind(),
                event.recipe(),
                event.dir(),
                event.priority(),
                JobState.QUEUED,
                Reason.NONE,
                0,
                0,
                event.minWorkers(),
                event.maxWorkers(),
                0,
                event.steps(),
                0,
                event.atMs(),
                event.atMs(),
                false,
                event.owner(),
                event.inputs(),
                event.group(),
                event.ownsFolder(),
                event.hasAutoKeys(),
                event.arithmetic(),
                false,
                Demand.NO_PLACE,
                Set.of(),
                JobView.Results.NONE,
                event.home());
    }

    Job withState(JobState next, Reason cause, long atMs) {
        return copyWith(job -> {
            job.state = next;
            job.reason = cause;
            job.changedMs = atMs;
            job.place = Demand.NO_PLACE;
            job.overtaken = next.active() ? overtaken : Set.of();
        });
    }

    Job withProgress(long reachedStep, long nextGeneration) {
        return copyWith(job -> {
            job.step = Math.max(step, reachedStep);
            job.generation = nextGeneration;
        });
    }

    /** Returns a copy with this total number of steps, or this job if the total is 0 (unknown). */
    Job withSteps(long totalSteps) {
        return totalSteps == 0 ? this : copyWith(job -> job.steps = totalSteps);
    }

    /** Returns a copy that is queued again. */
    Job resumed(boolean asNewChapter, long atMs) {
        return withState(JobState.QUEUED, Reason.NONE, atMs).copyWith(job -> job.newChapter = asNewChapter);
    }

    /**
     * Returns a copy for a run that has reported its first step. The job has then adopted the workers' fingerprint, so
     * {@code newChapter} is cleared.
     */
    Job running(JobEvent.Running event) {
        return withProgress(event.step(), event.generation())
                .withSteps(event.steps())
                .withState(JobState.RUNNING, Reason.NONE, event.atMs())
                .copyWith(job -> job.newChapter = false);
    }

    Job launched(int nextAttempt, int grantedWorkers, long atMs) {
        Job launched = withWorkers(grantedWorkers).copyWith(job -> job.attempt = nextAttempt);
        return state == JobState.STOPPING ? launched : launched.withState(JobState.STARTING, Reason.NONE, atMs);
    }

    Job withWorkers(int grantedWorkers) {
        return copyWith(job -> job.workers = grantedWorkers);
    }

    Job scaled(int requestedWorkers) {
        return copyWith(job -> {
            job.workers = state.active() ? requestedWorkers : workers;
            job.minWorkers = Math.min(minWorkers, requestedWorkers);
            job.maxWorkers = requestedWorkers;
        });
    }

    Job revised(JobEvent.Revised event) {
        return copyWith(job -> {
            job.recipe = event.recipe();
            job.hasAutoKeys = true;
            job.arithmetic = Arithmetic.NEWEST;
            job.dir = event.dir();
            job.ownsFolder = ownsFolder && event.dir().equals(dir);
            job.minWorkers = event.minWorkers();
            job.maxWorkers = event.maxWorkers();
        });
    }

    Job moved(JobEvent.Moved event) {
        return copyWith(job -> {
            job.dir = event.dir();
            job.recipe = event.recipe() == null ? recipe : event.recipe();
            job.inputs = event.inputs();
            job.home = event.home();
        });
    }

    public JobFolder folder() {
        return new JobFolder(id, Path.of(dir), recipe, RunKind.ofJob(kind), state.ended(), state == JobState.SUCCEEDED);
    }

    Job withPriority(int nextPriority) {
        return nextPriority == priority
                ? this
                : copyWith(job -> {
                    job.priority = nextPriority;
                    job.place = Demand.NO_PLACE;
                });
    }

    Job limited(int maximum) {
        return scaled(maximum).withWorkers(Math.min(workers, maximum));
    }

    Job withExempt(boolean next) {
        return copyWith(job -> job.exempt = next);
    }

    Job withPlace(long next) {
        return copyWith(job -> job.place = next);
    }

    Job withOvertaken(Stream<JobId> others) {
        return copyWith(job -> job.overtaken = others.collect(Collectors.toUnmodifiableSet()));
    }

    Job withResults(JobView.Results next) {
        return copyWith(job -> job.results = next);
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
        return state == JobState.QUEUED ? copyWith(job -> job.reason = event.cause()) : this;
    }

    @JsonIgnore
    public boolean isPaused() {
        return state == JobState.QUEUED && !reason.isEmpty();
    }

    /** Empty if the owner is unknown. */
    public String ownerName() {
        return owner == null ? "" : owner.name();
    }

    private Job copyWith(Consumer<Builder> change) {
        Builder job = new Builder();
        change.accept(job);
        return new Job(
                id,
                order,
                name,
                kind,
                job.recipe,
                job.dir,
                job.priority,
                job.state,
                job.reason,
                job.attempt,
                job.workers,
                job.minWorkers,
                job.maxWorkers,
                job.step,
                job.steps,
                job.generation,
                submittedMs,
                job.changedMs,
                job.newChapter,
                owner,
                job.inputs,
                group,
                job.ownsFolder,
                job.hasAutoKeys,
                job.arithmetic,
                job.exempt,
                job.place,
                job.overtaken,
                job.results,
                job.home);
    }

    /** A mutable copy of the values that events change. */
    private final class Builder {
        String recipe = recipe();
        String dir = dir();
        int priority = priority();
        JobState state = state();
        Reason reason = reason();
        int attempt = attempt();
        int workers = workers();
        int minWorkers = minWorkers();
        int maxWorkers = maxWorkers();
        long step = step();
        long steps = steps();
        long generation = generation();
        long changedMs = changedMs();
        boolean newChapter = newChapter();
        boolean hasAutoKeys = hasAutoKeys();
        Arithmetic arithmetic = arithmetic();
        boolean exempt = exempt();
        long place = place();
        Set<JobId> overtaken = overtaken();
        JobView.Results results = results();
        JobInputs inputs = inputs();
        boolean ownsFolder = ownsFolder();
        JobHome home = home();
    }
}
