package org.steelworks.eval.run;

/** Thrown when an evaluation is stopped on request. Its completed samples are in the journal. */
public final class EvalStopped extends RuntimeException {
    EvalStopped(long done, long total) {
        super("the evaluation was stopped after " + done + " of " + total
                + " samples; run the same command to resume it");
    }
}
