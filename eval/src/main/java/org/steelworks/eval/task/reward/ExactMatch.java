package org.steelworks.eval.task.reward;

import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.databind.DeserializationFeature;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectReader;
import com.fasterxml.jackson.databind.json.JsonMapper;
import com.fasterxml.jackson.databind.node.ObjectNode;
import org.steelworks.core.spec.EvaluationSpec;
import org.steelworks.eval.task.answer.FinalAnswer;
import org.steelworks.text.PythonText;

/**
 * An exact-match reward that ignores surrounding whitespace and the reference's reasoning block. If the reference is a
 * JSON object or array, the answer is parsed and compared as JSON.
 */
public record ExactMatch() implements ExampleReward {
    private static final ObjectReader JSON = JsonMapper.builder()
            .enable(DeserializationFeature.FAIL_ON_TRAILING_TOKENS)
            .build()
            .reader();

    @Override
    public String name() {
        return EvaluationSpec.EXACT;
    }

    @Override
    public String validationError(ObjectNode row) {
        JsonNode reference = row.path("answer");
        return reference.isContainerNode()
                        || (!reference.isNull()
                                && !FinalAnswer.of(reference.asText()).isBlank())
                ? ""
                : "it has no answer to compare with; add a field answer, or remove the row";
    }

    @Override
    public double score(ObjectNode row, Response response) {
        return score(row, response.answer());
    }

    /** Scores an answer without its reasoning. */
    public double score(ObjectNode row, String answer) {
        JsonNode reference = row.path("answer");
        if (!reference.isContainerNode()) {
            return PythonText.strip(FinalAnswer.of(reference.asText())).equals(PythonText.strip(answer)) ? 1 : 0;
        }
        try {
            return reference.equals(JSON.readTree(answer)) ? 1 : 0;
        } catch (JsonProcessingException notJson) {
            return 0;
        }
    }
}
