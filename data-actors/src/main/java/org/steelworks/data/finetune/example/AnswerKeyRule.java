package org.steelworks.data.finetune.example;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import java.util.List;
import java.util.Map;

/**
 * Validates a dataset row's reference answer for a reward function. All methods expect it in the row's optional
 * {@code answer} field.
 */
@FunctionalInterface
public interface AnswerKeyRule {
    /** Accepts every row. Used if there is no reward. */
    AnswerKeyRule NONE = row -> "";

    /** Explains why the reward cannot use the reference answer, or returns an empty string if it can. */
    String validationError(JsonNode row);

    /** Whether episodes are played against an environment. A row then needs neither a prompt nor an answer. */
    default boolean hasEnvironment() {
        return false;
    }

    /** The paths of the fields that the reward reads. */
    default List<String> inputFields(JsonNode row) {
        return row.properties().stream().map(Map.Entry::getKey).toList();
    }

    /** Converts a valid row to the form that the run stores. */
    default ObjectNode toStoredForm(ObjectNode row) {
        return row;
    }
}
