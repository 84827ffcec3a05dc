package org.steelworks.eval.task.reward;

import com.fasterxml.jackson.databind.node.ObjectNode;

/** Scores the answer to one of the user's own examples. A row has all its fields, with the reference in {@code answer}. */
public interface ExampleReward extends AutoCloseable {

    /** Identifies it in results. */
    String name();

    /** Why it cannot score answers to a row, and what to do; empty if it can. */
    String problem(ObjectNode row);

    /** An answer is correct if this is above 0. */
    double of(ObjectNode row, String answer);

    @Override
    default void close() {}
}
