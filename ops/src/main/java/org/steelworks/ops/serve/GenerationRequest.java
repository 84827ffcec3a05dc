package org.steelworks.ops.serve;

import java.util.List;
import java.util.Optional;
import org.steelworks.text.grammar.Automaton;

/**
 * What a request asks for, with prompts as tokens.
 *
 * @param wishes how to write
 * @param alternatives how many other tokens are told with each one; negative: no probabilities
 * @param echo whether the prompt comes first in the answer
 * @param mostTokens of each answer, by prompt
 * @param chat whether an answer is a message of its own, and not the continuation of its prompt
 * @param grammars each answer must match all of them
 * @param reasoning empty if reasoning is treated like any other text
 */
record GenerationRequest(
        List<int[]> prompts,
        SamplingParams wishes,
        int alternatives,
        boolean echo,
        List<Integer> mostTokens,
        boolean chat,
        ToolOptions tools,
        List<Automaton> grammars,
        Optional<ReasoningOptions> reasoning) {
    /** Answers in all; those to one prompt stand side by side. */
    int answers() {
        return prompts.size() * wishes.choices();
    }

    int promptTokens() {
        return prompts.stream().mapToInt(prompt -> prompt.length).sum();
    }
}
