package org.steelworks.text.merges;

import java.util.List;
import org.steelworks.text.bpe.MergeList;

/**
 * What a tokenizer learned.
 *
 * @param tokens by id, written in the characters that show bytes
 * @param merges those to be applied first in front
 */
public record LearnedMerges(List<String> tokens, MergeList merges) {
    public LearnedMerges {
        tokens = List.copyOf(tokens);
    }
}
