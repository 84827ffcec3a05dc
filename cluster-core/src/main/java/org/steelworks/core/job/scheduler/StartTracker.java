package org.steelworks.core.job.scheduler;

import java.time.Clock;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.NullUnmarked;
import org.steelworks.core.id.JobId;
import org.steelworks.core.job.Job;
import org.steelworks.core.job.JobEvent;
import org.steelworks.core.job.JobTable;
import org.steelworks.core.reason.Reason;
import org.steelworks.core.reason.ReasonCode;
import org.steelworks.core.schedule.StartRule;

/** Applies {@link StartRule} to the active jobs of one scheduler. */
@NullUnmarked
final class StartTracker {
    private final ActiveRuns runs;
    private final Clock clock;
    /**
     * The number of interrupted starts per active job, excluding the start by this scheduler. Reopening the journal
     * after an outage does not change it.
     */
    private final Map<JobId, Integer> interruptedStartsByJob = new HashMap<>();

    private boolean shuttingDown;

    StartTracker(ActiveRuns runs, Clock clock) {
        this.runs = runs;
        this.clock = clock;
    }

    /** Records that the node has begun a graceful shutdown. */
    void shuttingDown() {
        shuttingDown = true;
    }

    /**
     * Clears the cached counts after another scheduler has taken over the jobs, so that they are reloaded from the
     * journal.
     */
    void onTakeover() {
        interruptedStartsByJob.clear();
    }

    /**
     * Returns the start-count and job-failure events that are not yet in the journal. No run may be launched until they
     * are written.
     */
    List<JobEvent> pendingEvents(JobTable table) {
        interruptedStartsByJob
                .keySet()
                .removeIf(
                        id -> table.find(id) == null || !table.find(id).state().active());
        List<JobEvent> events = new ArrayList<>();
        for (Job job : table.active()) {
            JobId id = job.id();
            RunSlot slot = runs.find(id);
            StartRule.Phase phase = slot == null ? StartRule.Phase.WORKING : slot.startPhase();
            if (phase == StartRule.Phase.COMPLETE) {
                interruptedStartsByJob.put(id, 0);
            }
            int interruptedStarts = interruptedStartsByJob.computeIfAbsent(id, table::unfinishedStarts);
            int unfinishedStarts = StartRule.unfinishedStartCount(interruptedStarts, phase, shuttingDown);
            if (StartRule.shouldFailJob(interruptedStarts)) {
                Reason reason = ReasonCode.STARTS_INTERRUPTED.of(interruptedStarts, id);
                events.add(JobEvent.Failed.of(table.fence(), clock.millis(), id.value(), job.step(), reason));
            } else if (unfinishedStarts != table.unfinishedStarts(id)) {
                events.add(new JobEvent.StartsCounted(table.fence(), clock.millis(), id.value(), unfinishedStarts));
            }
        }
        return events;
    }
}
