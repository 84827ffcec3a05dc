package org.steelworks.core.job.scheduler;

import java.time.Clock;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.jspecify.annotations.NullUnmarked;
import org.steelworks.core.device.DeviceKind;
import org.steelworks.core.halving.Contender;
import org.steelworks.core.id.JobId;
import org.steelworks.core.job.Job;
import org.steelworks.core.job.JobEvent;
import org.steelworks.core.job.JobState;
import org.steelworks.core.job.JobTable;
import org.steelworks.core.job.RunCommand;
import org.steelworks.core.job.RunUpdate;
import org.steelworks.core.job.journal.JournalLink;
import org.steelworks.core.reason.Reason;
import org.steelworks.core.reason.ReasonCode;
import org.steelworks.core.schedule.RunningTime;
import org.steelworks.core.schedule.TimeLimitRule;
import org.steelworks.core.spec.RunKind;

/** Creates the journal events for run progress that has not been recorded yet. */
@NullUnmarked
record RunJournalEvents(ActiveRuns runs, Clock clock) {

    /** Returns a write for the first run whose current generation or rolled-back step count is not yet recorded. */
    Optional<JournalLink.Write> nextRegroupWrite(JobTable table, Consumer<JobId> onWritten) {
        for (JobId id : runs.jobs()) {
            RunSlot slot = runs.find(id);
            RunUpdate.Regrouped current = slot.group();
            JobEvent.Regrouped journalled = table.latestGeneration(id);
            long lostSteps = slot.unrecordedLostSteps();
            // A run whose own journal went back reports no generation until it has formed a new one.
            long recorded = journalled == null ? 0 : journalled.generation();
            if (current == null || table.find(id) == null || (lostSteps == 0 && current.generation() <= recorded)) {
                continue;
            }
            long totalLostSteps = lostSteps + (journalled == null ? 0 : journalled.lostSteps());
            JobEvent event = new JobEvent.Regrouped(
                    table.fence(),
                    clock.millis(),
                    id.value(),
                    Math.max(recorded, current.generation()),
                    current.members().size(),
                    totalLostSteps);
            return JournalLink.Write.ifAny(List.of(event), () -> {
                slot.markLostStepsRecorded(lostSteps);
                onWritten.accept(id);
            });
        }
        return Optional.empty();
    }

    /** Returns a journal write for the first run whose kind of device is not yet recorded. */
    Optional<JournalLink.Write> nextKindWrite(JobTable table, Runnable onWritten) {
        for (JobId id : runs.jobs()) {
            DeviceKind kind = runs.find(id).foundKind();
            if (kind != null && table.find(id) != null && !kind.equals(table.ownKind(id))) {
                return JournalLink.Write.ifAny(
                        List.of(new JobEvent.KindFound(table.fence(), clock.millis(), id.value(), kind)), onWritten);
            }
        }
        return Optional.empty();
    }

    /** Returns a journal write that counts the time of jobs with a limit, and stops those that have none left. */
    Optional<JournalLink.Write> nextTimeWrite(JobTable table, Consumer<JobId> onWritten) {
        List<JobEvent> events = new ArrayList<>();
        long now = clock.millis();
        for (JobId id : runs.jobs()) {
            Job job = table.find(id);
            RunningTime time = table.time(id);
            if (time == null || !job.state().active()) {
                continue;
            }
            TimeLimitRule.Action action = TimeLimitRule.act(time, job.state() == JobState.STOPPING, now);
            if (action != TimeLimitRule.Action.NONE) {
                events.add(new JobEvent.TimeCounted(table.fence(), now, id.value()));
            }
            if (action == TimeLimitRule.Action.STOP) {
                Reason cause = TimeLimitRule.reason(id, time);
                Stream.concat(Stream.of(job), table.activeStages(job).stream())
                        .filter(each -> each.state() != JobState.STOPPING)
                        .forEach(each -> events.add(new JobEvent.TimeRanOut(
                                table.fence(), now, each.id().value(), cause)));
            }
        }
        Runnable onCommit = () -> events.forEach(event -> {
            if (event instanceof JobEvent.TimeRanOut out) {
                runs.tell(new JobId(event.job()), new RunCommand.Stop(out.cause()));
            }
            onWritten.accept(new JobId(event.job()));
        });
        return JournalLink.Write.ifAny(events, onCommit);
    }

    /** Returns a write with a Running event for each STARTING job whose run has reported progress. */
    Optional<JournalLink.Write> nextFirstStepsWrite(JobTable table, Consumer<JobId> onWritten) {
        List<JobEvent> events = new ArrayList<>();
        for (JobId id : runs.liveJobs()) {
            Job job = table.find(id);
            RunUpdate.Progress progress = runs.find(id).progress();
            RunUpdate.UnitProgress unitProgress = runs.find(id).unitProgress();
            if (job == null || job.state() != JobState.STARTING) {
                continue;
            }
            if (progress != null) {
                // If the recipe sets epochs, only the run can compute the number of steps.
                long steps = job.steps() == 0 ? progress.steps() : 0;
                events.add(new JobEvent.Running(
                        table.fence(), clock.millis(), id.value(), progress.step(), progress.generation(), steps));
            } else if (unitProgress != null) {
                events.add(new JobEvent.Running(
                        table.fence(),
                        clock.millis(),
                        id.value(),
                        unitProgress.unitsDone(),
                        0,
                        unitProgress.unitsTotal()));
            }
        }
        return JournalLink.Write.ifAny(events, () -> events.forEach(event -> onWritten.accept(new JobId(event.job()))));
    }

    /**
     * Returns the event for a run that ended during node shutdown. A job that was only suspended stays active, and just
     * its progress is recorded.
     *
     * @return null if the journal is up to date
     */
    JobEvent shutdownEvent(JobTable table, Job job, RunUpdate result) {
        if (!(result instanceof RunUpdate.Stopped stopped) || job.state() == JobState.STOPPING) {
            return finalEvent(table, job.id(), result);
        }
        return job.state() == JobState.RUNNING && stopped.step() > job.step()
                ? new JobEvent.Running(
                        table.fence(), clock.millis(), job.id().value(), stopped.step(), job.generation(), 0)
                : null;
    }

    /** Returns the score that follows the event for the end of a run, if the run has halted at the job's present round. */
    Optional<JobEvent> scoreEvent(JobTable table, Job job, JobEvent end) {
        RunSlot slot = runs.find(job.id());
        if (!(end instanceof JobEvent.Paused paused && paused.cause().is(ReasonCode.HALVING_ROUND))
                || !slot.contender().equals(table.contests().find(job.id()))) {
            return Optional.empty();
        }
        double validation = ((RunUpdate.Stopped) slot.result()).haltValidation().orElseThrow();
        return Optional.of(new JobEvent.Scored(
                end.fence(),
                end.atMs(),
                end.job(),
                Contender.cost(validation, RunKind.ofJob(job.kind()).hasRewards())));
    }

    private static Reason roundReason(Contender contender) {
        return ReasonCode.HALVING_ROUND.of(
                contender.round() + 1, contender.point().schedule().rounds());
    }

    /** Returns the event for a run's final result. */
    JobEvent finalEvent(JobTable table, JobId job, RunUpdate result) {
        String id = job.value();
        long now = clock.millis();
        if (result instanceof RunUpdate.Finished finished) {
            return new JobEvent.Succeeded(table.fence(), now, id, finished.step(), finished.caveat());
        }
        if (result instanceof RunUpdate.Stopped stopped) {
            Reason pause = stopped.haltValidation().isPresent()
                    ? roundReason(runs.find(job).contender())
                    : runs.find(job).pauseReason();
            return pause.isEmpty() || table.find(job).state() == JobState.STOPPING
                    ? new JobEvent.Stopped(table.fence(), now, id, stopped.step())
                    : new JobEvent.Paused(table.fence(), now, id, stopped.step(), pause);
        }
        RunUpdate.Failed failed = (RunUpdate.Failed) result;
        return JobEvent.Failed.of(table.fence(), now, id, failed.step(), failed.cause());
    }
}
