package org.steelworks.ops.node.status;

import java.util.List;
import java.util.regex.Pattern;
import org.steelworks.core.job.JobState;
import org.steelworks.core.job.JobView;
import org.steelworks.core.reason.Reason;
import org.steelworks.core.reason.ReasonCode;

/**
 * What a board has seen of a job over time; its latest view does not say it. Times are wall-clock milliseconds, 0 for
 * what was not seen.
 *
 * @param sinceMs when this was begun: the job or the board is new
 * @param step last one seen
 * @param stepMs when it was seen first
 * @param stepSeconds mean duration of a step, NaN before there are two
 * @param waitMs since when the job has waited for the same reason
 * @param checkpointMs of the newest checkpoint
 * @param checkpointStep of the same; where none was seen, the step at which the job went on, which was saved
 * @param checkpointEvery the most steps between two
 * @param failingMs since when no checkpoint was saved, though it was tried
 * @param failure why
 * @param signs what its events have said since its last step
 */
public record RunFacts(
        long sinceMs,
        long step,
        long stepMs,
        double stepSeconds,
        long waitMs,
        long checkpointMs,
        long checkpointStep,
        long checkpointEvery,
        long failingMs,
        Reason failure,
        RunSigns signs) {
    private static final double WEIGHT = 0.2;
    /** Reasons that report the progress of a job and no obstacle. */
    private static final List<ReasonCode> GETS_ON =
            List.of(ReasonCode.PREPARE_PROGRESS, ReasonCode.EVAL_UP_TO_DATE, ReasonCode.STAGE_PROGRESS);

    private static final Pattern NUMBERS = Pattern.compile("[0-9]+");

    static RunFacts begun(long nowMs) {
        return new RunFacts(nowMs, 0, 0, Double.NaN, 0, 0, 0, 0, 0, Reason.NONE, RunSigns.NONE);
    }

    /** After a job's view; {@code before} is the one that this replaces, or null. */
    RunFacts seen(JobView before, JobView job, long nowMs) {
        boolean goesOn = before != null && before.state() == job.state();
        boolean sameWait = goesOn && !waits(job).isEmpty() && plain(waits(job)).equals(plain(waits(before)));
        long wait = waits(job).isEmpty() ? 0 : sameWait ? waitMs : nowMs;
        boolean begins = checkpointMs == 0 && stepMs == 0 && job.state() != JobState.STOPPING;
        long saved = begins ? job.step() : checkpointStep;
        if (job.state() != JobState.RUNNING) {
            return new RunFacts(
                    goesOn ? sinceMs : nowMs,
                    job.step(),
                    0,
                    stepSeconds,
                    wait,
                    checkpointMs,
                    saved,
                    checkpointEvery,
                    job.state().active() ? failingMs : 0,
                    failure,
                    job.state().active() ? signs : RunSigns.NONE);
        }
        boolean first = stepMs == 0;
        if (!first && job.step() == step) {
            return new RunFacts(
                    sinceMs,
                    step,
                    stepMs,
                    stepSeconds,
                    wait,
                    checkpointMs,
                    saved,
                    checkpointEvery,
                    failingMs,
                    failure,
                    signs);
        }
        double took = first || job.step() < step ? Double.NaN : (nowMs - stepMs) / 1000.0 / (job.step() - step);
        double mean = Double.isNaN(took)
                ? stepSeconds
                : Double.isNaN(stepSeconds) ? took : stepSeconds + WEIGHT * (took - stepSeconds);
        return new RunFacts(
                goesOn ? sinceMs : nowMs,
                job.step(),
                nowMs,
                mean,
                wait,
                checkpointMs,
                saved,
                checkpointEvery,
                failingMs,
                failure,
                job.step() == step ? signs : RunSigns.NONE);
    }

    /** After an event of the run. */
    RunFacts happened(RunEvent event) {
        if (event.type().equals("checkpoint")) {
            long at = event.step() == null ? 0 : event.step();
            // saved out of turn, as before a restart, a run has no shorter interval for that, nor a longer one after a
            // failure
            boolean tells = checkpointMs != 0 && failingMs == 0;
            long every = tells ? Math.max(checkpointEvery, at - checkpointStep) : checkpointEvery;
            return new RunFacts(
                    sinceMs, step, stepMs, stepSeconds, waitMs, event.timeMs(), at, every, 0, Reason.NONE, signs);
        } else if (event.type().equals("checkpoint_failed")) {
            return new RunFacts(
                    sinceMs,
                    step,
                    stepMs,
                    stepSeconds,
                    waitMs,
                    checkpointMs,
                    checkpointStep,
                    checkpointEvery,
                    failingMs == 0 ? event.timeMs() : failingMs,
                    event.reason(),
                    signs);
        }
        return new RunFacts(
                sinceMs,
                step,
                stepMs,
                stepSeconds,
                waitMs,
                checkpointMs,
                checkpointStep,
                checkpointEvery,
                failingMs,
                failure,
                signs.happened(event));
    }

    /** A reason without its numbers: another step or worker is no other reason. */
    private static String plain(Reason reason) {
        return NUMBERS.matcher(reason.english()).replaceAll("0");
    }

    /** Why a job does not get on; empty where it does. */
    static Reason waits(JobView job) {
        boolean told = job.state() == JobState.QUEUED || job.state().active();
        return told && GETS_ON.stream().noneMatch(job.cause()::is) ? job.cause() : Reason.NONE;
    }

    /** Seconds until the last step at the present rate; null where there is none. */
    public Double secondsLeft(JobView job) {
        if (job.cleaning() != null) {
            return job.cleaning().secondsLeft();
        }
        return job.state() != JobState.RUNNING || Double.isNaN(stepSeconds) || job.steps() <= job.step()
                ? null
                : stepSeconds * (job.steps() - job.step());
    }
}
