package org.steelworks.eval.source;

import com.fasterxml.jackson.databind.JsonNode;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.steelworks.eval.task.CodeProblem;

/** The file of HumanEval: JSON lines with a function's head, its solution and its test. */
public final class HumanEvalFile {
    private static final String NAME = "HumanEval.jsonl";

    private HumanEvalFile() {}

    /** All problems, in the file's order. */
    public static List<CodeProblem> problems(Path folder) throws IOException {
        Path file = List.of(folder.resolve(NAME), folder.resolve(NAME + ".gz")).stream()
                .filter(Files::isRegularFile)
                .findFirst()
                .orElseThrow(() -> new NoSuchFileException(
                        folder.resolve(NAME) + ": there is no such file, with or without .gz; it is in the folder"
                                + " data of openai/human-eval"));
        List<CodeProblem> problems = new ArrayList<>();
        int number = 0;
        for (String line : ExamFile.text(file).lines().toList()) {
            number++;
            if (!line.isBlank()) {
                String where = file + ", line " + number;
                problems.add(problem(where, ExamFile.record(where, line)));
            }
        }
        if (problems.isEmpty()) {
            throw new InvalidTaskData(file + ": holds no problem; fetch it again");
        }
        return problems;
    }

    private static CodeProblem problem(String where, JsonNode record) throws InvalidTaskData {
        for (String field : List.of("task_id", "prompt", "entry_point", "canonical_solution", "test")) {
            if (record.path(field).asText().isBlank()) {
                throw new InvalidTaskData(where + ": has no " + field);
            }
        }
        try {
            return new CodeProblem(
                    record.path("task_id").asText(),
                    record.path("prompt").asText(),
                    record.path("entry_point").asText(),
                    record.path("canonical_solution").asText(),
                    record.path("test").asText());
        } catch (IllegalArgumentException e) {
            throw new InvalidTaskData(where + ": " + e.getMessage(), e);
        }
    }
}
