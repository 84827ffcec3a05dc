package org.steelworks.eval.inference;

import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.function.BooleanSupplier;
import java.util.stream.IntStream;
import org.steelworks.data.finetune.row.Example;
import org.steelworks.eval.score.Likelihood;
import org.steelworks.text.chat.ChatRequest;
import org.steelworks.text.chat.template.value.RefusedConversation;

/** A model's log-probabilities of the two answers of a preference pair, with their lengths in tokens. */
public record PairLikelihood(double chosen, int chosenTokens, double rejected, int rejectedTokens) {
    /** Scores a pair. Returns empty if its answers are equal, or if the context or the chat template cannot take it. */
    public static Optional<PairLikelihood> of(
            LanguageModel model, ChatPrompt chat, Example.Pair pair, BooleanSupplier cancelled) {
        ChatRequest request = pair.conversation().toRequest();
        int[] prompt;
        int[] chosen;
        int[] rejected;
        try {
            prompt = chat.ids(request);
            chosen = chat.answerIds(request, pair.chosen());
            rejected = chat.answerIds(request, pair.rejected());
        } catch (RefusedConversation e) {
            return Optional.empty();
        }
        if (Arrays.equals(chosen, rejected)
                || prompt.length + Math.max(chosen.length, rejected.length)
                        > model.spec().maxPositions()) {
            return Optional.empty();
        }
        List<Likelihood> scores =
                model.likelihoods(List.of(continuation(prompt, chosen), continuation(prompt, rejected)), cancelled);
        return Optional.of(new PairLikelihood(
                scores.get(0).logProb(), chosen.length, scores.get(1).logProb(), rejected.length));
    }

    private static Continuation continuation(int[] prompt, int[] answer) {
        return new Continuation(
                IntStream.concat(IntStream.of(prompt), IntStream.of(answer)).toArray(), prompt.length);
    }

    /** Whether the chosen answer is more likely per token. The sums would mostly prefer the shorter answer. */
    public boolean prefersChosen() {
        return chosen / chosenTokens > rejected / rejectedTokens;
    }

    /** Whether DPO's implicit reward, the gain over a reference model, is higher for the chosen answer. */
    public boolean rewardsChosen(PairLikelihood reference) {
        return chosen - reference.chosen > rejected - reference.rejected;
    }
}
