package org.steelworks.data.finetune.example;

import java.util.List;

/**
 * One turn of a conversation as token IDs: the prompt, followed by the answer.
 *
 * @param target the answer, which may be empty
 * @param trained false if the row excludes the target from the loss
 */
record EncodedTurn(int[] source, int[] target, boolean trained) {
    EncodedTurn(int[] source, int[] target) {
        this(source, target, true);
    }

    /** Concatenates the token IDs of all turns. */
    static int[] joined(List<EncodedTurn> turns) {
        TokenList ids = new TokenList();
        turns.forEach(turn -> ids.add(turn.source()).add(turn.target()));
        return ids.drain();
    }

    static int length(List<EncodedTurn> turns) {
        int length = 0;
        for (EncodedTurn turn : turns) {
            length += turn.length();
        }
        return length;
    }

    int length() {
        return source.length + target.length;
    }
}
