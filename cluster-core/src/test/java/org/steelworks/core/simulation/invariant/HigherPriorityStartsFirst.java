package org.steelworks.core.simulation.invariant;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import org.steelworks.core.job.JobEvent;
import org.steelworks.core.simulation.SimWorld;

/**
 * Jobs get their minimum in order of priority. A later job may use idle workers while an earlier one does not fit, so no job
 * starts on workers that would suffice for a waiting job of a higher priority. Where devices differ, the waiting job may be
 * unable to use them, so this is checked only in clusters of one kind.
 */
final class HigherPriorityStartsFirst implements Invariant {
    private final Map<String, Integer> priorities = new HashMap<>();
    private final Map<String, Integer> minimums = new HashMap<>();
    private final Set<String> waiting = new TreeSet<>();

    @Override
    public void onJobEvents(SimWorld world, List<JobEvent> events) {
        // Jobs that start together are in one write. A run that restarts was not waiting.
        List<JobEvent.Launched> starts = new ArrayList<>();
        for (JobEvent event : events) {
            if (event instanceof JobEvent.Launched launched && waiting.remove(launched.job())) {
                starts.add(launched);
            } else {
                follow(event);
            }
        }
        if (!world.kinds.areMixed()) {
            starts.forEach(start -> waiting.forEach(job -> requireNoOvertaking(start, job)));
        }
    }

    private void requireNoOvertaking(JobEvent.Launched start, String job) {
        require(
                priorities.getOrDefault(job, 0) <= priorities.getOrDefault(start.job(), 0)
                        || minimums.getOrDefault(job, 0) > start.workers(),
                () -> start.job() + " starts on " + start.workers() + " workers, which would suffice for " + job
                        + ". The priorities are " + priorities);
    }

    private void follow(JobEvent event) {
        if (event instanceof JobEvent.Submitted submitted) {
            priorities.put(submitted.job(), submitted.priority());
            minimums.put(submitted.job(), submitted.minWorkers());
            waiting.add(submitted.job());
        } else if (event instanceof JobEvent.PriorityChanged changed) {
            priorities.put(changed.job(), changed.priority());
        } else if (event instanceof JobEvent.Limited limited) {
            minimums.merge(limited.job(), limited.workers(), Math::min);
        } else if (event instanceof JobEvent.Scaled scaled) {
            minimums.merge(scaled.job(), scaled.workers(), Math::min);
        } else if (event instanceof JobEvent.Paused paused) {
            waiting.add(paused.job());
        } else if (event instanceof JobEvent.Scored scored) {
            waiting.remove(scored.job());
        } else if (event instanceof JobEvent.Judged judged && judged.kept()) {
            waiting.add(judged.job());
        } else if (event instanceof JobEvent.Resumed resumed) {
            waiting.add(resumed.job());
        } else if (event instanceof JobEvent.Stopped stopped) {
            waiting.remove(stopped.job());
        } else if (event instanceof JobEvent.Failed failed) {
            waiting.remove(failed.job());
        }
    }
}
