package org.steelworks.data.finetune.example;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;

/**
 * Cuts an example that is too long as LLaMA-Factory does: turn by turn, question and answer lose their ends so that the shorter of
 * the two stays whole if it has less than half of the room.
 */
final class CutRule {
    private CutRule() {}

    /** The samples of one conversation that fit, followed by what fits of the next one. */
    static List<List<CodedTurn>> samples(List<List<CodedTurn>> samples, int length, boolean lastFirst) {
        long fitting = samples.stream()
                .takeWhile(turns -> CodedTurn.length(turns) <= length)
                .count();
        return samples.stream()
                .limit(fitting + 1)
                .map(turns -> cut(turns, length, lastFirst))
                .toList();
    }

    /**
     * The turns that fit.
     *
     * @param length tokens that there is room for
     * @param lastFirst whether the last turns get room before the first ones
     */
    static List<CodedTurn> cut(List<CodedTurn> turns, int length, boolean lastFirst) {
        List<CodedTurn> kept = new ArrayList<>();
        int room = length;
        for (int i = 0; i < turns.size() && room > 0; i++) {
            CodedTurn cut = cut(turns.get(lastFirst ? turns.size() - 1 - i : i), room);
            kept.add(lastFirst ? 0 : i, cut);
            room -= cut.length();
        }
        return kept;
    }

    private static CodedTurn cut(CodedTurn turn, int room) {
        int target = target(turn.source().length, turn.target().length, room);
        return new CodedTurn(
                first(turn.source(), source(turn.source().length, target, room)),
                first(turn.target(), target),
                turn.trained());
    }

    /** Both sides of a pair, with one prompt. The longer answer decides. */
    static List<CodedTurn> pair(CodedTurn chosen, CodedTurn rejected, int room) {
        int target = target(chosen.source().length, Math.max(chosen.target().length, rejected.target().length), room);
        int[] source = first(chosen.source(), source(chosen.source().length, target, room));
        return List.of(
                new CodedTurn(source, first(chosen.target(), target)),
                new CodedTurn(source, first(rejected.target(), target)));
    }

    /** Tokens that an answer keeps. */
    static int target(int source, int target, int room) {
        int most;
        if (2L * target < room) {
            most = room;
        } else if (2L * source < room) {
            most = room - source;
        } else {
            // in this order: another one rounds some lengths the other way
            most = (int) (room * ((double) target / (source + target)));
        }
        return Math.min(most, target);
    }

    /**
     * Tokens that a question keeps.
     *
     * @param target those that its answer keeps
     */
    static int source(int source, int target, int room) {
        return Math.min(source, Math.max(0, room - target));
    }

    private static int[] first(int[] ids, int count) {
        return ids.length <= count ? ids : Arrays.copyOf(ids, count);
    }
}
