package org.steelworks.ops.workflow.quickstart;

import java.util.ArrayList;
import java.util.List;

/**
 * Schedules the quickstart's worker kills. The remaining kills are spread evenly over the remaining steps. They rotate
 * through the slots, so that a worker has restarted before it is killed again.
 *
 * @param kills in step order
 */
record KillPlan(List<Kill> kills) {
    /** Kill the worker of a slot once {@code step} is recorded. */
    record Kill(long step, int slot) {}

    KillPlan {
        kills = List.copyOf(kills);
    }

    /**
     * Plans the remaining kills. Drops some if too few steps remain.
     *
     * @param completedSteps the number of completed steps
     * @param steps the run's total steps
     * @param earlierKills the kills before the run was resumed
     * @param totalKills the total kills requested
     */
    static KillPlan of(long completedSteps, long steps, int workers, int earlierKills, int totalKills) {
        List<Kill> plan = new ArrayList<>();
        int remaining = Math.max(0, totalKills - earlierKills);
        long lastKillStep = completedSteps;
        for (int i = 0; i < remaining; i++) {
            long step = completedSteps + (steps - completedSteps) * (i + 1) / (remaining + 1);
            if (step > lastKillStep && step < steps) {
                plan.add(new Kill(step, workers - 1 - (earlierKills + i) % workers));
                lastKillStep = step;
            }
        }
        return new KillPlan(plan);
    }
}
