package org.steelworks.eval.run;

import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/**
 * Answers to questions whose right answers are secret, as C-Eval takes them: {@code {"law": {"0": "B", …}, …}}, by subject and
 * number of the question.
 */
final class Submission {
    private Submission() {}

    /** By the name of the exam in results; empty where all answers are known. */
    static Map<String, ObjectNode> of(Map<TaskRun, List<ObjectNode>> samples) {
        Map<String, ObjectNode> files = new LinkedHashMap<>();
        samples.forEach((run, lines) -> run.part().ifPresent(part -> {
            if (lines.stream().allMatch(line -> line.path("target").asText().isEmpty())) {
                ObjectNode answers = files.computeIfAbsent(part.group(), group -> JsonNodeFactory.instance.objectNode())
                        .putObject(part.subject());
                lines.forEach(line -> answers.put(
                        line.path("doc_id").asText(), line.path("prediction").asText()));
            }
        }));
        return files;
    }
}
