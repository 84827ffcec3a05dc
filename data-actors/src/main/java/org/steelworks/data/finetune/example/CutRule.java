package org.steelworks.data.finetune.example;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;

/**
 * Truncates an overlong example turn by turn, like LLaMA-Factory. Prompts and answers are truncated on the right. The
 * shorter of the two is kept whole if it needs less than half of the token budget.
 */
final class CutRule {
    private CutRule() {}

    /** Returns a conversation's samples that fit, followed by the next one truncated. */
    static List<List<EncodedTurn>> samples(List<List<EncodedTurn>> samples, int length, boolean lastFirst) {
        long fitting = samples.stream()
                .takeWhile(turns -> EncodedTurn.length(turns) <= length)
                .count();
        return samples.stream()
                .limit(fitting + 1)
                .map(turns -> cut(turns, length, lastFirst))
                .toList();
    }

    /**
     * Truncates the turns to a token budget.
     *
     * @param length the token budget
     * @param lastFirst whether later turns have priority over earlier ones
     */
    static List<EncodedTurn> cut(List<EncodedTurn> turns, int length, boolean lastFirst) {
        List<EncodedTurn> kept = new ArrayList<>();
        int budget = length;
        for (int i = 0; i < turns.size() && budget > 0; i++) {
            EncodedTurn cut = cut(turns.get(lastFirst ? turns.size() - 1 - i : i), budget);
            kept.add(lastFirst ? 0 : i, cut);
            budget -= cut.length();
        }
        return kept;
    }

    private static EncodedTurn cut(EncodedTurn turn, int budget) {
        int target = target(turn.source().length, turn.target().length, budget);
        return new EncodedTurn(
                prefix(turn.source(), source(turn.source().length, target, budget)),
                prefix(turn.target(), target),
                turn.trained());
    }

    /**
     * Truncates a preference pair so that both sides keep the same prompt, whose length depends on the longer answer.
     */
    static List<EncodedTurn> pair(EncodedTurn chosen, EncodedTurn rejected, int budget) {
        int target = target(chosen.source().length, Math.max(chosen.target().length, rejected.target().length), budget);
        int[] source = prefix(chosen.source(), source(chosen.source().length, target, budget));
        return List.of(
                new EncodedTurn(source, prefix(chosen.target(), target)),
                new EncodedTurn(source, prefix(rejected.target(), target)));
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
