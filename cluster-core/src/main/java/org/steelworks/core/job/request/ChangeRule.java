package org.steelworks.core.job.request;

import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import org.jspecify.annotations.NullUnmarked;
import org.steelworks.core.device.Trust;
import org.steelworks.core.id.JobId;
import org.steelworks.core.job.Job;
import org.steelworks.core.job.JobAnswer;
import org.steelworks.core.job.JobAnswer.Cause;
import org.steelworks.core.job.JobEvent;
import org.steelworks.core.job.JobOwner;
import org.steelworks.core.job.JobScheduler;
import org.steelworks.core.job.JobState;
import org.steelworks.core.job.JobTable;
import org.steelworks.core.job.RunCommand;
import org.steelworks.core.reason.ReasonCode;
import org.steelworks.core.schedule.Policy;
import org.steelworks.core.schedule.TimeLimitRule;

/** Decides requests to stop, resume, reprioritize, scale or delete a job. */
@NullUnmarked
public final class ChangeRule {
    private ChangeRule() {}

    public sealed interface Outcome {}

    /** What the scheduler does with the job's run or folder once a change is committed. */
    public enum FollowUp {
        NONE,
        /** The new maximum applies at once, even if the run has only just got its workers. */
        RELEASE_HOLD,
        /** The job returns to the queue, so a run that it still has must end. */
        REMOVE_RUN,
        /** The job has stopped while it was paused, so no run tells its folder. */
        NOTE_END
    }

    /**
     * The job changes.
     *
     * @param commandAfterCommit the command to send to its run once the event is committed, or null
     * @param further the events that are committed together with {@code event}, after it
     */
    public record Change(
            Job job, JobEvent event, RunCommand commandAfterCommit, List<JobEvent> further, FollowUp followUp)
            implements Outcome {
        public Change(Job job, JobEvent event, RunCommand commandAfterCommit) {
            this(job, event, commandAfterCommit, List.of(), FollowUp.NONE);
        }

        public Change then(FollowUp next) {
            return new Change(job, event, commandAfterCommit, further, next);
        }

        Change and(JobEvent next) {
            return new Change(
                    job,
                    event,
                    commandAfterCommit,
                    Stream.concat(further.stream(), Stream.of(next)).toList(),
                    followUp);
        }

        public List<JobEvent> events() {
            return Stream.concat(Stream.of(event), further.stream()).toList();
        }
    }

    /**
     * The job is already in the requested state.
     *
     * @param commandToResend the command to resend to its run, or null
     */
    public record Unchanged(Job job, RunCommand commandToResend) implements Outcome {}

    public record Refuse(JobAnswer.Refused answer) implements Outcome {}

    public static Outcome stop(JobTable table, JobScheduler.Stop stop, long nowMs) {
        Job job = table.find(stop.job());
        if (job == null) {
            return unknown(stop.job());
        }
        String id = job.id().value();
        return switch (job.state()) {
            case QUEUED ->
                new Change(job, new JobEvent.Stopped(table.fence(), nowMs, id, job.step()), null)
                        .then(job.isPaused() ? FollowUp.NOTE_END : FollowUp.NONE);
            case STARTING, RUNNING ->
                new Change(job, new JobEvent.StopAsked(table.fence(), nowMs, id), new RunCommand.Stop());
            case STOPPING -> new Unchanged(job, job.stopCommand());
            case STOPPED, FAILED, SUCCEEDED -> wrongState(job, "It is not running");
        };
    }

    public static Outcome resume(JobTable table, JobScheduler.Resume resume, long nowMs) {
        Job job = table.find(resume.job());
        if (job == null) {
            return unknown(resume.job());
        }
        Trust trust = table.trust(job.id());
        if (job.state() == JobState.SUCCEEDED
                && (trust.inherited() || trust.reason().is(ReasonCode.TRUST_START_REVOKED))) {
            return refuse(
                    Cause.WRONG_STATE,
                    "job " + job.id() + " cannot repair its own start: " + trust.reason(),
                    "Resume the job of that run, and then fork or continue it again");
        }
        boolean hasWorkLeft = trust.hasStepsToRepeat() || job.lacksReport();
        if (!job.state().ended() || (job.state() == JobState.SUCCEEDED && !hasWorkLeft)) {
            return wrongState(job, "Only a stopped, failed or doubtful job can be resumed");
        }
        Job other = table.findUnfinishedByFolder(job.dir());
        if (other != null) {
            return refuse(
                    Cause.FOLDER_IN_USE,
                    "job " + other.id() + " is using " + job.dir() + " now",
                    "Stop that job first");
        }
        SubmitRule.Refuse overQuota = SubmitRule.checkQuota(table, resume.limitedBy(), job.minWorkers(), 1);
        if (overQuota != null) {
            return new Refuse(overQuota.answer());
        }

        return new Change(
                        job, new JobEvent.Resumed(table.fence(), nowMs, job.id().value(), resume.newChapter()), null)
                .then(FollowUp.REMOVE_RUN);
    }

    /**
     * Adds the time limit to an accepted submission or resume, or refuses it.
     *
     * @param asked in seconds, or 0
     * @param token null if no token's maximum applies
     */
    public static Outcome withTimeLimit(JobTable table, Outcome outcome, long asked, JobOwner token) {
        if (!(outcome instanceof Change change)) {
            return outcome;
        }
        TimeLimitRule.Outcome decision = TimeLimitRule.decide(
                table.time(change.job().id()), asked, token == null ? 0 : token.timeLimitSeconds());
        if (decision instanceof TimeLimitRule.Refuse refused) {
            return refuse(Cause.INVALID_ARGUMENT, refused.reason(), refused.hint());
        }
        JobEvent first = change.event();
        return decision instanceof TimeLimitRule.Limit limit
                ? change.and(new JobEvent.TimeLimited(first.fence(), first.atMs(), first.job(), limit.seconds()))
                : change;
    }

    public static Outcome delete(JobTable table, JobScheduler.Delete delete, List<String> kept, long nowMs) {
        Job job = table.find(delete.job());
        if (job == null) {
            return unknown(delete.job());
        }
        return job.state().ended()
                ? new Change(
                        job, new JobEvent.Deleted(table.fence(), nowMs, job.id().value(), delete.files(), kept), null)
                : wrongState(job, "Stop it first");
    }

    public static Outcome priority(JobTable table, JobScheduler.SetPriority change, long nowMs) {
        Job job = table.find(change.job());
        return job == null
                ? unknown(change.job())
                : new Change(
                        job,
                        new JobEvent.PriorityChanged(
                                table.fence(), nowMs, job.id().value(), change.priority()),
                        null);
    }

    public static Outcome exempt(JobTable table, JobScheduler.Exempt change, long nowMs) {
        Job job = table.find(change.job());
        if (job == null) {
            return unknown(change.job());
        }
        if (!job.countsAsRun()) {
            return refuse(
                    Cause.INVALID_ARGUMENT,
                    "job " + job.id() + " is a pipeline, which is never paused",
                    "Name the job of a stage");
        }
        Optional<JobId> overtaken = job.overtaken().stream()
                .filter(other -> table.find(other) != null && table.find(other).priority() >= job.priority())
                .findFirst();
        if (change.exempt() && overtaken.isPresent()) {
            return refuse(
                    Cause.WRONG_STATE,
                    "job " + job.id() + " overtook job " + overtaken.get() + ", which still waits",
                    "Raise its priority first");
        }
        return new Change(
                job, new JobEvent.Exempted(table.fence(), nowMs, job.id().value(), change.exempt()), null);
    }

    public static Outcome scale(JobTable table, JobScheduler.Scale scale, Policy policy, long nowMs) {
        Job job = table.find(scale.job());
        if (job == null) {
            return unknown(scale.job());
        }
        if (scale.workers() < 1 || !job.isTraining()) {
            return refuse(
                    Cause.INVALID_ARGUMENT,
                    job.isTraining()
                            ? "workers is " + scale.workers()
                            : "a job of kind " + job.kind() + " uses no workers",
                    "Scale a training job to at least 1 worker");
        }
        JobOwner token = scale.limitedBy();
        if (token != null && token.workers() > 0 && scale.workers() > token.workers()) {
            return refuse(
                    Cause.INVALID_ARGUMENT,
                    "workers is " + scale.workers() + ", and the token '" + token.name() + "' may have "
                            + token.workers() + " at once",
                    "Ask for fewer workers");
        }
        String id = job.id().value();
        return policy == Policy.QUEUE && token == null
                ? new Change(job, new JobEvent.Scaled(table.fence(), nowMs, id, scale.workers()), null)
                : new Change(job, new JobEvent.Limited(table.fence(), nowMs, id, scale.workers()), null)
                        .then(FollowUp.RELEASE_HOLD);
    }

    public static Refuse unknown(JobId job) {
        return refuse(Cause.NOT_FOUND, "there is no job " + job, "List the jobs to see their ids");
    }

    private static Refuse wrongState(Job job, String hint) {
        return refuse(Cause.WRONG_STATE, "job " + job.id() + " is " + job.state(), hint);
    }

    public static Refuse refuse(Cause cause, String reason, String hint) {
        return new Refuse(new JobAnswer.Refused(cause, reason, hint));
    }
}
