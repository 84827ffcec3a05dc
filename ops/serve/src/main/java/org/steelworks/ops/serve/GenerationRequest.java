package org.steelworks.ops.serve;

import java.util.List;
import java.util.Optional;
import org.steelworks.eval.classify.ClassTrie;
import org.steelworks.text.grammar.Automaton;

/**
 * A validated request with tokenized prompts.
 *
 * @param samplingParams the sampling and streaming options
 * @param topLogprobs the number of top logprobs per token, or negative for no logprobs
 * @param echo whether the output starts with the prompt
 * @param maxTokens the maximum number of new tokens, per prompt
 * @param chat whether the output is a new message instead of a continuation of the prompt
 * @param grammars the grammars that every choice must match
 * @param classes the only answers that a choice may give, if the server constrains them
 * @param reasoning empty if reasoning is treated like any other text
 */
record GenerationRequest(
        List<int[]> prompts,
        SamplingParams samplingParams,
        int topLogprobs,
        boolean echo,
        List<Integer> maxTokens,
        boolean chat,
        ToolOptions tools,
        List<Automaton> grammars,
        Optional<ClassTrie> classes,
        Optional<ReasoningOptions> reasoning) {
    /** Returns the total number of choices. The choices of one prompt have consecutive indices. */
    int choiceCount() {
        return prompts.size() * samplingParams.choices();
    }

    int promptTokens() {
        return prompts.stream().mapToInt(prompt -> prompt.length).sum();
    }
}
