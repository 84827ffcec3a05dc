package org.steelworks.data.pack;

import java.io.IOException;
import java.util.Set;
import org.steelworks.text.tokens.Tokenizer;

/**
 * The ids that mark documents and padding.
 *
 * @param pad the tokenizer's padding id, or its end token if it has none
 * @param bos the tokenizer's begin token, or its end token if it has none
 * @param special all special tokens
 */
record TokenMarks(int eos, int pad, int bos, Set<Integer> special) {
    static TokenMarks of(Tokenizer tokenizer, int eos) throws IOException {
        int[] prefix = tokenizer.promptPrefix();
        return new TokenMarks(
                eos,
                tokenizer.specialTokens().pad().orElse(eos),
                tokenizer.bos().orElse(prefix.length == 1 ? prefix[0] : eos),
                Set.copyOf(tokenizer.specialTokens().byText().values()));
    }

    boolean isEndOrPad(int id) {
        return id == eos || id == pad;
    }

    boolean isMark(int id) {
        return isEndOrPad(id) || id == bos;
    }

    /** Scripts pad with a special token of their choice, or with zeros. A repeated begin token is no padding. */
    boolean mayPad(int id) {
        return isEndOrPad(id) || (id != bos && (id == 0 || special.contains(id)));
    }
}
