package org.steelworks.text.tokens;

import java.util.Map;
import java.util.OptionalInt;
import java.util.Set;
import java.util.TreeMap;

/**
 * Ids that have a meaning beside their text.
 *
 * @param pad fills up blocks and batches; empty where the tokenizer names none
 * @param eos ends a document or an answer; empty where the tokenizer names none
 * @param byText every special token's literal text and id; they are split off from text before anything else
 * @param ordinary the added tokens that are not special, such as {@code <tool_call>}
 */
public record SpecialTokens(OptionalInt pad, OptionalInt eos, Map<String, Integer> byText, Set<String> ordinary) {

    public SpecialTokens {
        byText = java.util.Collections.unmodifiableMap(new TreeMap<>(byText));
        ordinary = Set.copyOf(ordinary);
    }
}
