package org.steelworks.text.tokens;

import java.util.Map;
import java.util.OptionalInt;
import java.util.Set;
import java.util.TreeMap;

/**
 * A tokenizer's special and added tokens.
 *
 * @param pad the padding token for blocks and batches, or empty if none is defined
 * @param eos the token that ends a document or an answer, or empty if none is defined
 * @param byText the ID of each special token by its text. These are matched before any other tokenization
 * @param nonSpecialAdded the added tokens that are not special, such as {@code <tool_call>}
 */
public record SpecialTokens(
        OptionalInt pad, OptionalInt eos, Map<String, Integer> byText, Set<String> nonSpecialAdded) {

    public SpecialTokens {
        byText = java.util.Collections.unmodifiableMap(new TreeMap<>(byText));
        nonSpecialAdded = Set.copyOf(nonSpecialAdded);
    }
}
