package org.steelworks.text.merges;

import java.util.List;
import org.steelworks.text.bpe.MergeList;

/**
 * The result of BPE training.
 *
 * @param tokens the tokens by ID, in the byte-level alphabet
 * @param merges the merges, highest priority first
 */
public record LearnedMerges(List<String> tokens, MergeList merges) {
    public LearnedMerges {
        tokens = List.copyOf(tokens);
    }
}
