package org.steelworks.gpu.generate;

import java.util.Arrays;
import java.util.Collection;
import java.util.function.ToIntFunction;

/**
 * Chooses where a sequence keeps snapshots of the layers that forget: where its prompt leaves the most similar other one,
 * shortly before the prompt's end, and at that end.
 */
final class SnapshotPlan {
    static final int MAX_SNAPSHOTS = 3;

    /**
     * The distance of a snapshot from the prompt's end. In the next turn, a chat template may rewrite the tokens that
     * start an answer, such as the opening of a reasoning block.
     */
    private static final int REWRITTEN_TOKENS = 16;

    /** A snapshot that saves fewer tokens is not worth its memory and a further pass. */
    private static final int MIN_SAVED_TOKENS = 16;

    private final int promptLength;
    private int nextTurn;
    private int branchPoint;

    SnapshotPlan(int promptLength) {
        this.promptLength = promptLength;
    }

    /**
     * Chooses the positions before the prompt's end. A third prompt is likely to leave this one where this one leaves
     * another, such as after a system message.
     *
     * @param branchFrom the position at which the prompt leaves another sequence
     */
    <S> void choose(PrefixCache<S> cached, Collection<S> active, ToIntFunction<S> branchFrom) {
        S nearest = cached.longestMatch(active, branchFrom, MIN_SAVED_TOKENS - 1);
        branchPoint = nearest == null ? 0 : branchFrom.applyAsInt(nearest);
        int rewritten = promptLength - REWRITTEN_TOKENS;
        nextTurn = cached.isEnabled() && rewritten >= MIN_SAVED_TOKENS ? rewritten : 0;
    }

    /** Moves the branch point back to the end of a reused prefix, if that is near. */
    void onReuse(int length) {
        if (length < branchPoint && branchPoint < length + MIN_SAVED_TOKENS) {
            branchPoint = length;
        }
    }

    /** The positions to keep reusable. 0 stands for none. */
    int[] positions() {
        return new int[] {branchPoint, nextTurn, promptLength};
    }

    /** Whether one of the positions is between {@code first} and {@code last}, inclusive. */
    boolean hasPositionIn(int first, int last) {
        return Arrays.stream(positions()).anyMatch(position -> first <= position && position <= last);
    }
}
