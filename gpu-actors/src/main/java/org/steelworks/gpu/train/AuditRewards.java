package org.steelworks.gpu.train;

import java.util.List;
import java.util.Set;
import java.util.stream.IntStream;
import org.steelworks.core.reward.RewardFunction;
import org.steelworks.core.reward.RewardFunction.ScoredAnswer;

/**
 * Gives each answer its position as the reward. Audits cannot use the run's rewards: a reward program may be random, and
 * equal rewards give a zero gradient, which hides a fault.
 */
record AuditRewards(Set<Integer> stopTokens) implements RewardFunction {
    @Override
    public List<ScoredAnswer> score(
            int[] prompt, String row, List<RewardFunction.Answer> answers, Runnable onProgress) {
        return IntStream.rangeClosed(1, answers.size())
                .mapToObj(position -> new ScoredAnswer("", position, Verdict.RIGHT))
                .toList();
    }

    @Override
    public String prompt(int[] prompt, String row) {
        return "";
    }

    @Override
    public void close() {}
}
