package org.steelworks.eval.task.reward;

import com.fasterxml.jackson.databind.node.ObjectNode;

/** Scores an answer to a user-supplied example. Each row has all its fields, with the reference in {@code answer}. */
public interface ExampleReward extends AutoCloseable {
    /**
     * A model's output.
     *
     * @param answer the part of the text after the reasoning
     * @param isCutOff whether a token limit ended it
     */
    record Response(String text, String answer, boolean isCutOff) {}

    /** The reward's name in results. */
    String name();

    /** Differs between rewards that may score differently, such as a program before and after an edit. */
    default String identity() {
        return name();
    }

    /** Whether a user's program computes the reward. Its rows have the values of the file, without conversions. */
    default boolean isProgram() {
        return false;
    }

    /** Returns the reason and remedy if answers to the row cannot be scored, or an empty string if they can. */
    String validationError(ObjectNode row);

    /** Returns the reward. An answer counts as correct if its reward is above 0. */
    double score(ObjectNode row, Response response);

    /** Called after the last answer was scored, and before the results are written. */
    default void finish() {}

    @Override
    default void close() {}
}
