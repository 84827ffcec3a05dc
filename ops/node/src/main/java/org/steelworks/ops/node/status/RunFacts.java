package org.steelworks.ops.node.status;

import io.soabase.recordbuilder.core.RecordBuilder;
import java.util.List;
import java.util.regex.Pattern;
import org.steelworks.core.job.JobState;
import org.steelworks.core.job.JobView;
import org.steelworks.core.reason.Reason;
import org.steelworks.core.reason.ReasonCode;
import org.steelworks.core.run.machine.WorkerTime;

/**
 * The progress and checkpoint timing of a job, as observed by a status board. Times are wall-clock milliseconds, or 0
 * if not observed.
 *
 * @param stateSinceMs when the board first saw the job in its current state
 * @param step the latest step
 * @param lastStepAtMs when that step was first seen
 * @param stepSeconds the moving average of the step duration, or NaN until two steps were seen
 * @param waitingSinceMs when the job began waiting for its current reason
 * @param lastCheckpointAtMs the time of the latest checkpoint
 * @param checkpointStep the step of that checkpoint. If none was seen, the step from which the job resumed.
 * @param checkpointEvery the largest observed number of steps between two checkpoints
 * @param checkpointsFailingSinceMs when checkpoints began to fail
 * @param checkpointFailure why they fail
 * @param progressSignals the {@code working} and {@code repeating} events since the last step
 * @param times how the run's workers spend a step
 */
@RecordBuilder
public record RunFacts(
        long stateSinceMs,
        long step,
        long lastStepAtMs,
        double stepSeconds,
        long waitingSinceMs,
        long lastCheckpointAtMs,
        long checkpointStep,
        long checkpointEvery,
        long checkpointsFailingSinceMs,
        Reason checkpointFailure,
        ProgressSignals progressSignals,
        List<WorkerTime> times)
        implements RunFactsBuilder.With {
    private static final double SMOOTHING = 0.2;
    /** Reasons that describe progress rather than a wait. */
    private static final List<ReasonCode> PROGRESS_REASONS = List.of(
            ReasonCode.PREPARE_PROGRESS,
            ReasonCode.EVAL_UP_TO_DATE,
            ReasonCode.STAGE_PROGRESS,
            ReasonCode.SHARES_WORKERS,
            ReasonCode.GROWS_SOON,
            ReasonCode.PAUSED_FOR_PRIORITY,
            ReasonCode.PAUSED_FOR_EARLIER);

    private static final Pattern NUMBERS = Pattern.compile("[0-9]+");

    static RunFacts initial(long nowMs) {
        return new RunFacts(nowMs, 0, 0, Double.NaN, 0, 0, 0, 0, 0, Reason.NONE, ProgressSignals.NONE, List.of());
    }

    /**
     * Returns the facts updated with a new view of the job.
     *
     * @param before the previous view, or null
     */
    RunFacts withView(JobView before, JobView job, long nowMs) {
        boolean sameState = before != null && before.state() == job.state();
        boolean sameWait = sameState
                && !waitReason(job).isEmpty()
                && withoutNumbers(waitReason(job)).equals(withoutNumbers(waitReason(before)));
        long waitStartMs = waitReason(job).isEmpty() ? 0 : sameWait ? waitingSinceMs : nowMs;
        boolean starting = lastCheckpointAtMs == 0 && lastStepAtMs == 0 && job.state() != JobState.STOPPING;
        long savedStep = starting ? job.step() : checkpointStep;
        if (job.state() != JobState.RUNNING) {
            return new RunFacts(
                    sameState ? stateSinceMs : nowMs,
                    job.step(),
                    0,
                    stepSeconds,
                    waitStartMs,
                    lastCheckpointAtMs,
                    savedStep,
                    checkpointEvery,
                    job.state().active() ? checkpointsFailingSinceMs : 0,
                    checkpointFailure,
                    job.state().active() ? progressSignals : ProgressSignals.NONE,
                    times);
        }
        boolean isFirstStep = lastStepAtMs == 0;
        if (!isFirstStep && job.step() == step) {
            return with().waitingSinceMs(waitStartMs).checkpointStep(savedStep).build();
        }
        double latestStepSeconds =
                isFirstStep || job.step() < step ? Double.NaN : (nowMs - lastStepAtMs) / 1000.0 / (job.step() - step);
        double smoothedStepSeconds = Double.isNaN(latestStepSeconds)
                ? stepSeconds
                : Double.isNaN(stepSeconds)
                        ? latestStepSeconds
                        : stepSeconds + SMOOTHING * (latestStepSeconds - stepSeconds);
        return new RunFacts(
                sameState ? stateSinceMs : nowMs,
                job.step(),
                nowMs,
                smoothedStepSeconds,
                waitStartMs,
                lastCheckpointAtMs,
                savedStep,
                checkpointEvery,
                checkpointsFailingSinceMs,
                checkpointFailure,
                job.step() == step ? progressSignals : ProgressSignals.NONE,
                times);
    }

    /** Returns the facts updated with an event of the run. */
    RunFacts withEvent(RunEvent event) {
        if (event.type().equals("checkpoint")) {
            long eventStep = event.step() == null ? 0 : event.step();
            // An unscheduled checkpoint, such as one before a restart, must not shorten the interval. A gap caused by
            // failed checkpoints must not lengthen it.
            boolean intervalMeasurable = lastCheckpointAtMs != 0 && checkpointsFailingSinceMs == 0;
            long interval =
                    intervalMeasurable ? Math.max(checkpointEvery, eventStep - checkpointStep) : checkpointEvery;
            return with().lastCheckpointAtMs(event.timeMs())
                    .checkpointStep(eventStep)
                    .checkpointEvery(interval)
                    .checkpointsFailingSinceMs(0)
                    .checkpointFailure(Reason.NONE)
                    .build();
        } else if (event.type().equals("checkpoint_failed")) {
            return with().checkpointsFailingSinceMs(
                            checkpointsFailingSinceMs == 0 ? event.timeMs() : checkpointsFailingSinceMs)
                    .checkpointFailure(event.reason())
                    .build();
        }
        return withProgressSignals(progressSignals.withEvent(event));
    }

    /** Masks the numbers in a reason, so that reasons compare equal if only a step or worker number differs. */
    private static String withoutNumbers(Reason reason) {
        return NUMBERS.matcher(reason.english()).replaceAll("0");
    }

    /** Returns why a job is waiting, or an empty reason if it is not. */
    public static Reason waitReason(JobView job) {
        boolean queuedOrActive = job.state() == JobState.QUEUED || job.state().active();
        return queuedOrActive && PROGRESS_REASONS.stream().noneMatch(job.cause()::is) ? job.cause() : Reason.NONE;
    }

    /** Returns the seconds remaining at the current rate, or null if there is no estimate. */
    public Double secondsLeft(JobView job) {
        if (job.cleaning() != null) {
            return job.cleaning().secondsLeft();
        }
        return job.state() != JobState.RUNNING || Double.isNaN(stepSeconds) || job.steps() <= job.step()
                ? null
                : stepSeconds * (job.steps() - job.step());
    }
}
