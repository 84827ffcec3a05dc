package org.steelworks.core.simulation.invariant;

import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.steelworks.core.job.JobEvent;
import org.steelworks.core.run.RunEvent;
import org.steelworks.core.simulation.SimJob;
import org.steelworks.core.simulation.SimWorld;

/**
 * A scheduler writes only under the newest fencing number, and each number is taken once. A superseded scheduler writes
 * nothing once its successor has written. No coordinator writes after one with a higher number.
 */
final class OneSchedulerHasTheJournal implements Invariant {
    private final Map<SimJob, Long> runFences = new HashMap<>();
    private long fence;
    private boolean successorHasWritten;

    @Override
    public void onTakeover() {
        successorHasWritten = false;
    }

    @Override
    public void onJobWrite(JobEvent first, boolean bySuperseded) {
        require(!bySuperseded || !successorHasWritten, () -> "a superseded scheduler writes " + first);
        successorHasWritten |= !bySuperseded;
        require(
                first instanceof JobEvent.SchedulerStarted ? first.fence() > fence : first.fence() == fence,
                () -> first + " follows the fencing number " + fence);
        fence = first.fence();
    }

    /** A recovery may end with the start of a term. */
    @Override
    public void onJobEvents(SimWorld world, List<JobEvent> events) {
        fence = events.get(events.size() - 1).fence();
    }

    @Override
    public void onJournalWentBack(long remaining) {
        fence = remaining;
    }

    @Override
    public void onRunEvent(SimJob job, RunEvent event) {
        long newest = runFences.merge(job, event.fence(), Math::max);
        require(event.fence() == newest, () -> job.id + " writes " + event + " after the fencing number " + newest);
    }
}
