package org.steelworks.data.finetune.example;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;

/**
 * Truncates an overlong example turn by turn, like LLaMA-Factory. Prompts and answers are truncated on the right. The
 * shorter of the two is kept whole if it needs less than half of the token budget.
 */
final class TruncationRule {
    private TruncationRule() {}

    /** Returns a conversation's samples that fit, followed by the next one truncated. */
    static List<List<EncodedTurn>> samples(List<List<EncodedTurn>> samples, int maxTokens, boolean preferLaterTurns) {
        long fittingCount = samples.stream()
                .takeWhile(turns -> EncodedTurn.length(turns) <= maxTokens)
                .count();
        return samples.stream()
                .limit(fittingCount + 1)
                .map(turns -> cut(turns, maxTokens, preferLaterTurns))
                .toList();
    }

    /**
     * Truncates the turns to a token budget.
     *
     * @param maxTokens the token budget
     * @param preferLaterTurns whether later turns have priority over earlier ones
     */
    static List<EncodedTurn> cut(List<EncodedTurn> turns, int maxTokens, boolean preferLaterTurns) {
        List<EncodedTurn> kept = new ArrayList<>();
        int budget = maxTokens;
        for (int i = 0; i < turns.size() && budget > 0; i++) {
            EncodedTurn truncated = cut(turns.get(preferLaterTurns ? turns.size() - 1 - i : i), budget);
            kept.add(preferLaterTurns ? 0 : i, truncated);
            budget -= truncated.length();
        }
        return kept;
    }

    private static EncodedTurn cut(EncodedTurn turn, int budget) {
        int target = target(turn.promptIds().length, turn.targetIds().length, budget);
        return new EncodedTurn(
                prefix(turn.promptIds(), source(turn.promptIds().length, target, budget)),
                prefix(turn.targetIds(), target),
                turn.includedInLoss());
    }

    /**
     * Truncates a preference pair so that both sides keep the same prompt, whose length depends on the longer answer.
     */
    static List<EncodedTurn> truncatePair(EncodedTurn chosen, EncodedTurn rejected, int budget) {
        int target = target(
                chosen.promptIds().length, Math.max(chosen.targetIds().length, rejected.targetIds().length), budget);
        int[] source = prefix(chosen.promptIds(), source(chosen.promptIds().length, target, budget));
        return List.of(
                new EncodedTurn(source, prefix(chosen.targetIds(), target)),
                new EncodedTurn(source, prefix(rejected.targetIds(), target)));
    }

    /** Returns the number of answer tokens to keep. */
    static int target(int source, int target, int budget) {
        int maxTarget;
        if (2L * target < budget) {
            maxTarget = budget;
        } else if (2L * source < budget) {
            maxTarget = budget - source;
        } else {
            // Keep this order of operations. Another order rounds some lengths differently.
            maxTarget = (int) (budget * ((double) target / (source + target)));
        }
        return Math.min(maxTarget, target);
    }

    /**
     * Returns the number of prompt tokens to keep.
     *
     * @param target the number of answer tokens kept
     */
    static int source(int source, int target, int budget) {
        return Math.min(source, Math.max(0, budget - target));
    }

    private static int[] prefix(int[] ids, int count) {
        return ids.length <= count ? ids : Arrays.copyOf(ids, count);
    }
}
