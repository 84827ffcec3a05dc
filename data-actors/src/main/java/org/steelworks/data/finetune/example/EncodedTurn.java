package org.steelworks.data.finetune.example;

import java.util.List;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * One turn of a conversation as token IDs: the prompt, followed by the answer.
 *
 * @param targetIds the answer, which may be empty
 * @param includedInLoss false if the row excludes the target from the loss
 */
record EncodedTurn(int[] promptIds, int[] targetIds, boolean includedInLoss) {
    EncodedTurn(int[] promptIds, int[] targetIds) {
        this(promptIds, targetIds, true);
    }

    /** Concatenates the token IDs of all turns. */
    static int[] concatenate(List<EncodedTurn> turns) {
        return join(turns.stream()
                .flatMap(turn -> Stream.of(turn.promptIds(), turn.targetIds()))
                .toList());
    }

    static int[] join(List<int[]> parts) {
        return parts.stream().flatMapToInt(IntStream::of).toArray();
    }

    static int length(List<EncodedTurn> turns) {
        int length = 0;
        for (EncodedTurn turn : turns) {
            length += turn.length();
        }
        return length;
    }

    int length() {
        return promptIds.length + targetIds.length;
    }
}
