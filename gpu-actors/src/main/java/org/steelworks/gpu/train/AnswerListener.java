package org.steelworks.gpu.train;

import org.steelworks.core.reward.AnsweredPrompt;

/** Receives a run's rollouts as they are produced. It is called on the device thread and must not block. */
public interface AnswerListener {
    /** Ignores all answers. */
    AnswerListener NONE = prompt -> {};

    /** Called when all answers to a prompt have been generated and scored. */
    void onAnswered(AnsweredPrompt prompt);
}
