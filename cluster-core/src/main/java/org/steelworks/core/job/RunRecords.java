package org.steelworks.core.job;

import java.time.Clock;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;
import org.steelworks.core.id.JobId;

/** Creates the journal events for run progress that has not been recorded yet. */
record RunRecords(Runs runs, Clock clock) {

    /**
     * Returns a journal write for the first run whose current generation or rolled-back step count is not yet recorded,
     * or null if there is no such run.
     */
    JournalLink.Write regrouping(JobTable table, Consumer<JobId> onWritten) {
        for (JobId id : runs.jobs()) {
            RunSlot slot = runs.find(id);
            RunUpdate.Regrouped current = slot.group();
            JobEvent.Regrouped journalled = table.group(id);
            long lost = slot.unrecordedLostSteps();
            if (current == null
                    || table.find(id) == null
                    || (lost == 0 && current.generation() == (journalled == null ? 0 : journalled.generation()))) {
                continue;
            }
            long total = lost + (journalled == null ? 0 : journalled.lostSteps());
            JobEvent event = new JobEvent.Regrouped(
                    table.fence(),
                    clock.millis(),
                    id.value(),
                    current.generation(),
                    current.members().size(),
                    total);
            return new JournalLink.Write(
                    List.of(event),
                    () -> {
                        slot.recordedLostSteps(lost);
                        onWritten.accept(id);
                    },
                    null);
        }
        return null;
    }

    /** Returns a Running event for each STARTING job whose run has reported progress. */
    List<JobEvent> firstSteps(JobTable table) {
        List<JobEvent> events = new ArrayList<>();
        for (JobId id : runs.liveJobs()) {
            Job job = table.find(id);
            RunUpdate.Progress progress = runs.find(id).progress();
            RunUpdate.UnitProgress cleaned = runs.find(id).unitProgress();
            if (job == null || job.state() != JobState.STARTING) {
                continue;
            }
            if (progress != null) {
                // If the recipe sets epochs, only the run can compute the number of steps.
                long steps = job.steps() == 0 ? progress.steps() : 0;
                events.add(new JobEvent.Running(
                        table.fence(), clock.millis(), id.value(), progress.step(), progress.generation(), steps));
            } else if (cleaned != null) {
                events.add(new JobEvent.Running(
                        table.fence(), clock.millis(), id.value(), cleaned.unitsDone(), 0, cleaned.unitsTotal()));
            }
        }
        return events;
    }

    /**
     * Returns the event for a run that ended during node shutdown. A job that was only suspended stays active, and just
     * its progress is recorded.
     *
     * @return null if the journal is up to date
     */
    JobEvent suspended(JobTable table, Job job, RunUpdate result) {
        if (!(result instanceof RunUpdate.Stopped stopped) || job.state() == JobState.STOPPING) {
            return end(table, job.id(), result);
        }
        return job.state() == JobState.RUNNING && stopped.step() > job.step()
                ? new JobEvent.Running(
                        table.fence(), clock.millis(), job.id().value(), stopped.step(), job.generation(), 0)
                : null;
    }

    /** Returns the event for a run's final result. */
    JobEvent end(JobTable table, JobId job, RunUpdate result) {
        String id = job.value();
        long now = clock.millis();
        if (result instanceof RunUpdate.Finished finished) {
            return new JobEvent.Succeeded(table.fence(), now, id, finished.step());
        }
        if (result instanceof RunUpdate.Stopped stopped) {
            return new JobEvent.Stopped(table.fence(), now, id, stopped.step());
        }
        RunUpdate.Failed failed = (RunUpdate.Failed) result;
        return JobEvent.Failed.of(table.fence(), now, id, failed.step(), failed.cause());
    }
}
