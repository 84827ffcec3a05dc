package org.steelworks.core.simulation.invariant;

import static org.steelworks.core.simulation.SimWorld.MS;

import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.steelworks.core.job.JobEvent;
import org.steelworks.core.job.JobState;
import org.steelworks.core.job.JobView;
import org.steelworks.core.job.RunUpdate;
import org.steelworks.core.reason.ReasonCode;
import org.steelworks.core.simulation.SimControlNode;
import org.steelworks.core.simulation.SimJob;
import org.steelworks.core.simulation.SimWorld;

/**
 * A job fails only for bad data or replies, for a wrong device that spoiled its ledger, or after too many crashes or interrupted starts
 * without progress between them.
 */
final class FailuresHaveACause implements Invariant {
    private static final int MAX_INTERRUPTED_STARTS = 3;

    /** An undisturbed scheduler stores a report within this time. */
    private static final long WRITE_NS = 1000 * MS;

    /** What a job has suffered since its last progress. */
    private static final class Troubles {
        private int interruptions;
        private int crashes;
        private long step;
        private long stepAtCrash;

        /** Whether the current process of the control node has begun to start the job. */
        private boolean started;

        /** When the job first reported progress to that process, or -1. */
        private long progressNs = -1;
    }

    private final Map<SimJob, Troubles> troubles = new HashMap<>();
    private String schedulerNode = "";

    private Troubles of(SimJob job) {
        return troubles.computeIfAbsent(job, key -> new Troubles());
    }

    /** The scheduler counts a start before it launches the run. */
    @Override
    public void onJobEvents(SimWorld world, List<JobEvent> events) {
        for (JobEvent event : events) {
            if (event instanceof JobEvent.StartsCounted counted && counted.unfinished() > 0) {
                world.jobs.stream()
                        .filter(job -> job.id != null && job.id.value().equals(counted.job()))
                        .forEach(this::onLaunched);
            } else if (event instanceof JobEvent.SchedulerStarted started
                    && !started.node().equals(schedulerNode)) {
                // A superseded scheduler can begin a start until its successor has written this event.
                schedulerNode = started.node();
                onControlLost(world, false);
            }
        }
    }

    @Override
    public void onLaunched(SimJob job) {
        of(job).started = true;
    }

    @Override
    public void onUpdate(SimJob job, RunUpdate update) {
        if (update instanceof RunUpdate.Progress progress) {
            Troubles seen = of(job);
            seen.step = progress.step();
            seen.progressNs = seen.progressNs < 0 ? job.world.now() : seen.progressNs;
        }
    }

    @Override
    public void onCrash(SimJob job) {
        Troubles seen = of(job);
        seen.crashes = seen.step > seen.stepAtCrash ? 1 : seen.crashes + 1;
        seen.stepAtCrash = Math.max(seen.stepAtCrash, seen.step);
    }

    @Override
    public void onControlLost(SimWorld world, boolean orderly) {
        long calmNs = world.now() - world.control.disturbance.untilNs();
        for (Troubles seen : troubles.values()) {
            if (seen.progressNs >= 0 && Math.min(calmNs, world.now() - seen.progressNs) > WRITE_NS) {
                seen.interruptions = 0;
            }
            seen.interruptions += seen.started && (!orderly || calmNs < WRITE_NS) ? 1 : 0;
            seen.started = false;
            seen.progressNs = -1;
        }
    }

    @Override
    public void onEnded(SimJob job, JobView view) {
        if (view.state() != JobState.FAILED) {
            return;
        }
        Troubles seen = of(job);
        if (job.failedAtBadData(view)) {
            require(job.ledger.size() < job.reference.nonFiniteStep, () -> "a step that is not finite was recorded");
        } else {
            require(
                    (job.failedInReplay(view) && job.corrupted)
                            || (job.environment != null && job.environment.explains(view))
                            || (view.cause().is(ReasonCode.STARTS_INTERRUPTED)
                                    && seen.interruptions >= MAX_INTERRUPTED_STARTS)
                            || (view.cause().is(ReasonCode.RESTARTS_EXHAUSTED)
                                    && seen.crashes > SimControlNode.MAX_RUN_RESTARTS),
                    () -> job.id + " has failed after " + seen.interruptions + " interrupted starts and " + seen.crashes
                            + " crashes: " + view.reason());
        }
    }
}
