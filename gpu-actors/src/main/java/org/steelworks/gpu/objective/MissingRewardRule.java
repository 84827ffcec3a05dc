package org.steelworks.gpu.objective;

import java.util.List;
import java.util.Optional;
import org.steelworks.core.spec.ObjectiveSpec;
import org.steelworks.core.spec.RunKind;
import org.steelworks.gpu.objective.GrpoLoss.Metric;

/**
 * Ends a run whose environment gives no reward, since it would train on rewards of 0 that nobody gave. After the first
 * step, a step in which the model asked the environment nothing is no fault of the environment.
 */
public final class MissingRewardRule {
    private MissingRewardRule() {}

    /**
     * Returns why the run must end after a step.
     *
     * @param objective null for pretraining
     * @param sums the step's metric sums
     */
    public static Optional<String> failure(ObjectiveSpec objective, long step, List<Double> sums) {
        if (!RunKind.ofObjective(objective).hasRewards()
                || !objective.grpo().feedback().hasEnvironment()
                || sums.size() <= Metric.REWARDED.ordinal()
                || sums.get(Metric.REWARDED.ordinal()) > 0) {
            return Optional.empty();
        }
        boolean wasAsked = sums.get(Metric.TOOL_CALLS.ordinal()) > 0
                || sums.get(Metric.TURNS.ordinal()) > sums.get(Metric.ANSWERS.ordinal());
        if (!wasAsked && step > 1) {
            return Optional.empty();
        }
        return Optional.of(
                "no episode of step " + step + " got a reward. "
                        + (wasAsked
                                ? "The environment's rewards were all null, which is also how NaN arrives"
                                : "The model made no complete move or call, or the environment's rewards were all null")
                        + ". Look at completions-" + step
                        + ".jsonl. Let the environment give a number such as 0, or score the episodes with grpo.reward.command");
    }
}
