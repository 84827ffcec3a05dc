package org.steelworks.data.finetune.example;

import com.fasterxml.jackson.databind.JsonNode;

/** Says what keeps a reward from using the right answer of a row. */
@FunctionalInterface
public interface AnswerKeyRule {
    /** For samples without rewards. */
    AnswerKeyRule NONE = row -> "";

    /**
     * What is wrong and what was expected, or an empty text.
     *
     * @param row with the right answer in {@code answer}, which may be missing
     */
    String problem(JsonNode row);
}
