package org.steelworks.data.finetune.example;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import java.util.List;
import java.util.Map;

/**
 * A reward function's requirements on a row. All methods expect the reference answer in the row's optional
 * {@code answer} field.
 */
@FunctionalInterface
public interface AnswerKeyRule {
    /** For samples without rewards, and for reward programs. */
    AnswerKeyRule NONE = row -> "";

    /** Explains why the reward cannot use the reference answer, or returns an empty string if it can. */
    String problem(JsonNode row);

    /** The paths of the fields that the reward reads. */
    default List<String> inputs(JsonNode row) {
        return row.properties().stream().map(Map.Entry::getKey).toList();
    }

    /** Converts a valid row to the form that the run stores. */
    default ObjectNode stored(ObjectNode row) {
        return row;
    }
}
