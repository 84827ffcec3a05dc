package org.steelworks.eval.run;

import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/**
 * Builds submission files for splits without public answers. They use C-Eval's format, keyed by subject and question
 * number: {@code {"law": {"0": "B", …}, …}}.
 */
final class Submission {
    private Submission() {}

    /** Returns the submissions by the benchmark's name in the results. Empty if all reference answers are known. */
    static Map<String, ObjectNode> of(Map<TaskRun, List<ObjectNode>> samples) {
        Map<String, ObjectNode> files = new LinkedHashMap<>();
        samples.forEach((run, lines) -> run.benchmarkSubject().ifPresent(part -> {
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
