package org.steelworks.ops.cli.quickstart;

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
     * @param recorded the number of completed steps
     * @param steps the run's total steps
     * @param done the kills before the run was resumed
     * @param wanted the total kills requested
     */
    static KillPlan of(long recorded, long steps, int workers, int done, int wanted) {
        List<Kill> plan = new ArrayList<>();
        int left = Math.max(0, wanted - done);
        long last = recorded;
        for (int i = 0; i < left; i++) {
            long step = recorded + (steps - recorded) * (i + 1) / (left + 1);
            if (step > last && step < steps) {
                plan.add(new Kill(step, workers - 1 - (done + i) % workers));
                last = step;
            }
        }
        return new KillPlan(plan);
    }
}
