package org.steelworks.gpu.generate;

import java.util.List;

/** Follows one text of a {@link BatchGenerator}, on the device thread: whatever takes time belongs elsewhere. */
public interface WritingListener {
    /**
     * The prompt was read, and its tokens were to be scored.
     *
     * @param scores one per token but the first
     */
    default void onPrompt(List<TopLogProbs> scores) {}

    /** A token was written. Gives whether more are wanted. */
    boolean onToken(Completion.Token token);

    /** Nothing more comes. */
    void onEnd(Completion.End end);

    /** Nothing more comes, since something failed or the text was cancelled. */
    void onFailure(RuntimeException cause);
}
