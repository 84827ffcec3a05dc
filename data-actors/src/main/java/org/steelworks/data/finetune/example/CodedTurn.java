package org.steelworks.data.finetune.example;

import java.util.List;

/**
 * A piece of a conversation as token ids: what is read, then what is answered.
 *
 * @param target maybe empty
 */
record CodedTurn(int[] source, int[] target) {
    /** All ids of a conversation. */
    static int[] joined(List<CodedTurn> turns) {
        TokenList ids = new TokenList();
        turns.forEach(turn -> ids.add(turn.source()).add(turn.target()));
        return ids.take();
    }

    int length() {
        return source.length + target.length;
    }
}
