package org.steelworks.eval.task.reward;

import com.fasterxml.jackson.databind.node.ObjectNode;

/** Scores an answer to a user-supplied example. Each row has all its fields, with the reference in {@code answer}. */
public interface ExampleReward extends AutoCloseable {

    /** The reward's name in results. */
    String name();

    /** Returns the reason and remedy if answers to the row cannot be scored, or an empty string if they can. */
    String validationError(ObjectNode row);

    /** Returns the reward. An answer counts as correct if its reward is above 0. */
    double score(ObjectNode row, String answer);

    @Override
    default void close() {}
}
