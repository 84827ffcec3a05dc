package org.steelworks.core.simulation.invariant;

import java.util.HashMap;
import java.util.Map;
import org.steelworks.core.job.JobState;
import org.steelworks.core.job.JobView;
import org.steelworks.core.reason.ReasonCode;
import org.steelworks.core.schedule.RunningTime;
import org.steelworks.core.simulation.SimJob;

/** No fault takes a job's time limit away or sets its time back, and the job stops neither early nor much later. */
final class TimeLimitsHold implements Invariant {
    /** Two of the longest gaps of a short limit: an outage before the stop is decided, and one before it is stored. */
    private static final long OVERRUN_MS = 10_000;

    /** The longest gap. A listed time includes the part that the journal does not have yet. */
    private static final long UNCOUNTED_MS = 5_000;

    private final Map<SimJob, Long> mostUsedMs = new HashMap<>();

    @Override
    public void onView(SimJob job, JobView view) {
        RunningTime time = view.time();
        if (time == null) {
            require(job.timeLimitSeconds == 0, () -> job.id + " has lost its time limit");
            return;
        }
        long most = mostUsedMs.merge(job, time.usedMs(), Math::max);
        require(time.usedMs() >= most - UNCOUNTED_MS, () -> job.id + " had used " + most + " ms, and has " + time);
        require(
                !view.cause().is(ReasonCode.TIME_LIMIT) || time.hasRunOut(),
                () -> job.id + " is stopped early, with " + time);
        require(
                view.state() != JobState.RUNNING || time.usedMs() <= time.limitSeconds() * 1000 + OVERRUN_MS,
                () -> job.id + " still runs, with " + time);
    }
}
