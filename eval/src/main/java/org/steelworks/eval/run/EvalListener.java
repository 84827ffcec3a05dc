package org.steelworks.eval.run;

/** Receives progress after every sample, on the evaluating thread. Implementations must return quickly. */
@FunctionalInterface
public interface EvalListener {
    /** Ignores progress. */
    EvalListener NONE = (task, done, total) -> {};

    /**
     * Called when a sample is complete.
     *
     * @param task the current task or subject
     * @param done the completed samples of all tasks, including those from before a resume
     * @param total the number of samples of all tasks
     */
    void progress(String task, long done, long total);
}
