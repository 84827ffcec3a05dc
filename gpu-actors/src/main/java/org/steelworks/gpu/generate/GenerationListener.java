package org.steelworks.gpu.generate;

import java.util.List;

/**
 * Receives the events of one sequence in a {@link BatchGenerator}. It runs on the device thread and must hand off slow
 * work.
 */
public interface GenerationListener {
    /**
     * Called after prefill if prompt log-probabilities were requested.
     *
     * @param promptLogProbs one entry per prompt token except the first
     */
    default void onPrompt(List<TopLogProbs> promptLogProbs) {}

    /** Called for each generated token. Returns whether to continue. */
    boolean onToken(Completion.Token token);

    /** Called last if the sequence finishes normally. */
    void onEnd(Completion.FinishReason finishReason);

    /** Called last if the sequence fails or is cancelled. */
    void onFailure(RuntimeException cause);
}
