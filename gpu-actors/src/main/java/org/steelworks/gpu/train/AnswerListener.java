package org.steelworks.gpu.train;

import org.steelworks.core.reward.AnsweredPrompt;

/** Told of answers that a run's model writes, while it does; on the device thread, must return at once. */
public interface AnswerListener {
    /** Tells nobody. */
    AnswerListener NONE = prompt -> {};

    /** All answers to a prompt are there and judged. */
    void answered(AnsweredPrompt prompt);
}
