package org.steelworks.gpu.objective;

import java.util.List;
import java.util.Optional;
import org.steelworks.core.spec.ObjectiveSpec;
import org.steelworks.core.spec.RunKind;
import org.steelworks.gpu.objective.GrpoLoss.Metric;

/**
 * Refuses a run's first step if no episode got a reward, since the run would train on rewards of 0 that nobody gave. In
 * later steps, the model may just not reach the tool that pays.
 */
public final class MissingRewardRule {
    private MissingRewardRule() {}

    /**
     * Returns why a step must not be applied.
     *
     * @param objective null for pretraining
     * @param sums the step's metric sums
     */
    public static Optional<String> failure(ObjectiveSpec objective, long step, List<Double> sums) {
        if (step > 1
                || !RunKind.ofObjective(objective).hasRewards()
                || !objective.grpo().feedback().hasEnvironment()
                || sums.size() <= Metric.REWARDED.ordinal()
                || sums.get(Metric.REWARDED.ordinal()) > 0) {
            return Optional.empty();
        }
        boolean wasAsked = sums.get(Metric.TOOL_CALLS.ordinal()) > 0
                || sums.get(Metric.TURNS.ordinal()) > sums.get(Metric.ANSWERS.ordinal());
        return Optional.of(
                "no episode of step " + step + " got a reward. "
                        + (wasAsked
                                ? "The environment's rewards were all null, which is also how NaN arrives"
                                : "The model made no complete move or call, or the environment's rewards were all null")
                        + ". Play some episodes with steel eval. Let the environment give a number such as 0, or score the episodes with grpo.reward.command, and start a new run");
    }
}
