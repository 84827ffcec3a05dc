package org.steelworks.ops.cli.train;

import java.nio.file.Path;
import org.steelworks.core.spec.TrainSpec;
import org.steelworks.gpu.optim.LearningRateSchedule;

/** Detects added steps that would change nothing because their learning rate is 0. */
public final class ZeroLearningRateRule {
    private ZeroLearningRateRule() {}

    /**
     * Checks the steps that are added to a run.
     *
     * @param train the settings, including the new steps
     * @param completedSteps the number of completed steps
     * @param run the run's folder, which the message mentions
     * @return an explanation with a remedy, or null if all new steps have a positive learning rate
     */
    public static String reason(TrainSpec train, long completedSteps, Path run) {
        String problem = describeZeroRateSteps(train, completedSteps);
        if (problem == null) {
            return null;
        }
        long usefulSteps = firstZeroRateStep(train, completedSteps) - completedSteps;
        return problem + ": the " + train.schedule().name().key() + " schedule ends at step "
                + train.schedule().decaySteps()
                + " (train.schedule.decay_steps) with a learning rate of 0 (train.schedule.min_lr), and a run keeps its"
                + " schedule. " + (usefulSteps == 0 ? "" : "Give --steps +" + usefulSteps + ". ")
                + "To train these weights further, start a new run from them: steel export " + run
                + " --out W, then set model.init: W in a recipe with a new schedule. A recipe whose min_lr is"
                + " above 0, or whose schedule is constant, can always be continued. --rate-zero runs the steps"
                + " anyway";
    }

    /** Describes the steps after {@code completedSteps} whose learning rate is 0. Returns null if there are none. */
    static String describeZeroRateSteps(TrainSpec train, long completedSteps) {
        long first = firstZeroRateStep(train, completedSteps);
        long zeroRateSteps = train.steps() - first;
        if (zeroRateSteps == 0 || LearningRateSchedule.of(train).rate(train.steps() - 1) > 0) {
            return null;
        }
        return first == completedSteps
                ? "The learning rate of all " + zeroRateSteps + " new steps is 0, they would change nothing"
                : "The learning rate is 0 from step " + (first + 1) + " on, so the last " + zeroRateSteps
                        + " new steps would change nothing";
    }

    /**
     * Finds the first new step (0-based) whose learning rate is 0. Binary search works because the rate then stays 0.
     */
    private static long firstZeroRateStep(TrainSpec train, long completedSteps) {
        LearningRateSchedule schedule = LearningRateSchedule.of(train);
        long low = completedSteps;
        long high = train.steps();
        while (low < high) {
            long middle = low + (high - low) / 2;
            if (schedule.rate(middle) == 0) {
                high = middle;
            } else {
                low = middle + 1;
            }
        }
        return low;
    }
}
