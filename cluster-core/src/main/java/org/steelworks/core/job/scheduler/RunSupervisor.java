package org.steelworks.core.job.scheduler;

import java.time.Clock;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.actor.typed.javadsl.TimerScheduler;
import org.slf4j.Logger;
import org.steelworks.core.id.JobId;
import org.steelworks.core.job.Job;
import org.steelworks.core.job.JobEvent;
import org.steelworks.core.job.JobScheduler.Command;
import org.steelworks.core.job.JobScheduler.Internal;
import org.steelworks.core.job.JobSettings;
import org.steelworks.core.job.JobTable;
import org.steelworks.core.job.journal.JournalLink;
import org.steelworks.core.job.journal.JournalLink.Write;
import org.steelworks.core.reason.Reason;
import org.steelworks.core.reason.ReasonCode;
import org.steelworks.core.schedule.RestartRule;

/**
 * Gives each active job a run. It launches the missing runs, journals how runs start and end, and restarts a run that has
 * ended without a result. A run is removed only after the journal has its job's end, so an outage loses no result. Runs in
 * the scheduler's actor.
 */
final class RunSupervisor {
    record RestartDue(JobId job, long run) implements Internal {}

    /** The scheduler, as its supervisor of runs sees it. */
    interface Owner {
        /** A write may be committed after the journal has reopened with a new table, so a table must not be kept. */
        JobTable table();

        boolean isSuspending();

        Logger log();

        void onViewChanged(JobId job);

        void onRunLaunched();

        /** The job's end is committed, and its run is removed. */
        void onRunEnded(JobId job);
    }

    private final Owner owner;
    private final ActiveRuns runs;
    private final RunJournalEvents records;
    private final StartTracker starts;
    private final JournalLink journal;
    private final JobSettings settings;
    private final TimerScheduler<Command> timers;
    private final Clock clock;
    /** Jobs that this scheduler has granted their first attempt, but whose run has not been spawned yet. */
    private final Set<JobId> firstLaunches = new HashSet<>();

    RunSupervisor(
            Owner owner,
            ActiveRuns runs,
            JournalLink journal,
            JobSettings settings,
            TimerScheduler<Command> timers,
            Clock clock) {
        this.owner = owner;
        this.runs = runs;
        this.records = new RunJournalEvents(runs, clock);
        this.starts = new StartTracker(runs, clock);
        this.journal = journal;
        this.settings = settings;
        this.timers = timers;
        this.clock = clock;
    }

    /** Starts that a graceful shutdown interrupts do not count against their jobs. */
    void onShutdown() {
        starts.shuttingDown();
    }

    /** Gives up all runs, because another scheduler has their jobs. */
    void onTakeover() {
        runs.jobs().forEach(runs::remove);
        starts.onTakeover();
    }

    // ---- starts

    /** Notes which of the allocator's events grant a first attempt. Such a run has nothing to resume. */
    void onAllocated(List<JobEvent> events) {
        for (JobEvent event : events) {
            if (event instanceof JobEvent.Launched launched && launched.attempt() == 1) {
                firstLaunches.add(new JobId(launched.job()));
            }
        }
    }

    /**
     * Launches active jobs that have no run: newly granted ones, and those that were active when the previous scheduler
     * ended.
     */
    void launchMissingRuns(JobTable table) {
        if (owner.isSuspending()) {
            return;
        }
        for (Job job : table.active()) {
            if (runs.find(job.id()) == null && !runs.hasActor(job.id())) {
                runs.launch(table, job, !firstLaunches.remove(job.id()), 0, job.step());
                owner.onRunLaunched();
            }
        }
    }

    /** Removes a run whose folder has a higher fencing number. It starts again once the scheduler has overtaken that. */
    void onFenced(JobId job, RunSlot slot) {
        if (!slot.resumes()) {
            firstLaunches.add(job);
        }
        runs.remove(job);
    }

    /** Counts interrupted starts, and fails the jobs that have too many. */
    Optional<Write> nextStartsWrite(JobTable table) {
        List<JobEvent> events = starts.pendingEvents(table);
        return Write.ifAny(events, () -> {
            for (JobEvent event : events) {
                if (event instanceof JobEvent.Failed failed) {
                    owner.log().warn("Job {} failed: {}", failed.job(), failed.reason());
                    onEndCommitted(new JobId(failed.job()));
                }
            }
        });
    }

    // ---- ends

    /** Records the results of all runs that have one. A run whose result changes nothing is removed at once. */
    Optional<Write> nextEndsWrite(JobTable table) {
        List<JobEvent> events = new ArrayList<>();
        List<JobId> endedJobs = new ArrayList<>();
        for (JobId id : runs.jobs()) {
            RunSlot slot = runs.find(id);
            if (slot.result() == null) {
                continue;
            }
            List<JobEvent> ofRun = endEvents(table, id, slot);
            if (ofRun.isEmpty()) {
                runs.remove(id);
            } else {
                endedJobs.add(id);
                events.addAll(ofRun);
            }
        }
        return Write.ifAny(events, () -> endedJobs.forEach(this::onEndCommitted));
    }

    private List<JobEvent> endEvents(JobTable table, JobId id, RunSlot slot) {
        Job job = table.find(id);
        if (job == null || !job.state().active()) {
            return List.of();
        }
        JobEvent event = owner.isSuspending()
                ? records.shutdownEvent(table, job, slot.result())
                : records.finalEvent(table, id, slot.result());
        if (event == null) {
            return List.of();
        }
        JobEvent end = runs.places().endOrWait(table, job, slot, event);
        List<JobEvent> events = new ArrayList<>();
        events.add(end);
        records.scoreEvent(table, job, end).ifPresent(events::add);
        if (slot.trust() != null && !slot.trust().equals(table.trust(id))) {
            events.add(new JobEvent.Assessed(table.fence(), clock.millis(), id.value(), slot.trust()));
        }
        if (slot.results() != null) {
            events.add(new JobEvent.Measured(table.fence(), clock.millis(), id.value(), slot.results()));
        }
        return events;
    }

    private void onEndCommitted(JobId job) {
        runs.remove(job);
        owner.onRunEnded(job);
    }

    // ---- restarts

    /** Starts the backoff if the actor was a run, and has ended without a result. */
    void onTerminated(ActorRef<?> actor, String cause) {
        JobId job = runs.onTerminated(actor);
        if (job == null) {
            return;
        }
        RunSlot slot = runs.find(job);
        owner.onViewChanged(job);
        slot.markCrashed(new RunSlot.Crash(cause, journal.outages(), !journal.stable()));
        int restarts = decideRestart(slot).restarts();
        owner.log().warn("The run of job {} ended at step {}: {}; restart {}", job, slot.step(), cause, restarts);
        timers.startSingleTimer(
                "restart-" + job,
                new RestartDue(job, slot.runNumber()),
                RestartRule.backoff(restarts, settings.restartBackoff()));
    }

    void onRestartDue(RestartDue due) {
        RunSlot slot = runs.find(due.job());
        if (slot != null && slot.runNumber() == due.run()) {
            slot.markRestartDue();
        }
    }

    /** Restarts one run that has ended without a result, or fails its job. */
    Optional<Write> nextRestartWrite(JobTable table) {
        for (JobId id : runs.jobs()) {
            RunSlot slot = runs.find(id);
            Job job = table.find(id);
            if (slot.crash() == null) {
                continue;
            }
            if (owner.isSuspending() || job == null || !job.state().active()) {
                runs.remove(id);
                continue;
            }
            RestartRule.Decision decision = decideRestart(slot);
            long step = Math.max(job.step(), slot.step());
            if (decision.giveUp()) {
                Reason reason = ReasonCode.RESTARTS_EXHAUSTED.of(
                        decision.restarts(), step, slot.crash().cause());
                JobEvent failed = JobEvent.Failed.of(table.fence(), clock.millis(), id.value(), step, reason);
                return Write.ifAny(List.of(failed), () -> onEndCommitted(id));
            }
            if (slot.restartDue()) {
                JobEvent launched = new JobEvent.Launched(
                        table.fence(), clock.millis(), id.value(), job.attempt() + 1, job.workers());
                return Write.ifAny(List.of(launched), () -> {
                    owner.onViewChanged(id);
                    runs.launch(owner.table(), owner.table().find(id), true, decision.restarts(), step);
                    owner.onRunLaunched();
                });
            }
        }
        return Optional.empty();
    }

    private RestartRule.Decision decideRestart(RunSlot slot) {
        RunSlot.Crash crash = slot.crash();
        return RestartRule.decide(
                slot.restartsWithoutProgress(),
                crash.journalFailed() || crash.outages() != journal.outages(),
                settings.maxRunRestarts());
    }
}
