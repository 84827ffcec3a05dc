package org.steelworks.eval.inference;

import java.nio.IntBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.BooleanSupplier;
import org.steelworks.eval.score.Likelihood;

/** Computes the likelihoods of continuations of a prompt, for multiple-choice benchmarks that score answer letters. */
public record ContinuationScores(LanguageModel model) {

    /**
     * Scores each continuation. Shared prefixes are computed once, so single-token continuations need one forward pass
     * in total.
     *
     * @param prompt the prompt's token ids. With all but the last token of a continuation, it must fit the context
     *     length.
     * @param continuations sequences of at least one token
     */
    public List<Likelihood> score(int[] prompt, List<int[]> continuations, BooleanSupplier cancelled) {
        Map<IntBuffer, float[]> logitsByPrefix = new HashMap<>();
        List<Likelihood> scores = new ArrayList<>();
        for (int[] continuation : continuations) {
            Likelihood score = Likelihood.EMPTY;
            for (int position = 0; position < continuation.length; position++) {
                int[] ids = Arrays.copyOf(prompt, prompt.length + position);
                System.arraycopy(continuation, 0, ids, prompt.length, position);
                float[] logits = logitsByPrefix.computeIfAbsent(
                        IntBuffer.wrap(ids), key -> model.nextTokenLogits(ids, cancelled));
                score = score.append(logits, continuation[position]);
            }
            scores.add(score);
        }
        return scores;
    }
}
