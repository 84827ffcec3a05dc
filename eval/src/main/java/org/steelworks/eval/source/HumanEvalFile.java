package org.steelworks.eval.source;

import java.io.IOException;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.steelworks.data.read.input.SkippedFiles;
import org.steelworks.eval.task.CodeProblem;

/** Reads HumanEval, whose rows contain a function signature, a reference solution and a test. */
public final class HumanEvalFile {
    private static final String NAME = "HumanEval.jsonl";
    static final List<String> FIELDS = List.of("task_id", "prompt", "entry_point", "canonical_solution", "test");

    private HumanEvalFile() {}

    /**
     * Reads all problems in file order.
     *
     * @param notes receives notes about skipped data
     */
    public static List<CodeProblem> problems(Path folder, SkippedFiles notes) throws IOException {
        return read(files(folder, notes), notes);
    }

    static List<Path> files(Path folder, SkippedFiles notes) throws IOException {
        List<Path> files = BenchmarkRows.find(folder.resolve(NAME), "openai_humaneval", "test", notes);
        if (files.isEmpty()) {
            throw new NoSuchFileException(folder.resolve(NAME)
                    + ": there is no such file, with or without .gz; it is in the folder data of openai/human-eval");
        }
        return files;
    }

    private static List<CodeProblem> read(List<Path> files, SkippedFiles notes) throws IOException {
        List<CodeProblem> problems = new ArrayList<>();
        for (BenchmarkRows.Row row : BenchmarkRows.read(files, BenchmarkRows.layout(FIELDS), notes)) {
            problems.add(problem(row));
        }
        if (problems.isEmpty()) {
            throw new InvalidTaskData(files.get(0) + ": holds no problem; fetch it again");
        }
        return problems;
    }

    private static CodeProblem problem(BenchmarkRows.Row row) throws InvalidTaskData {
        for (String field : FIELDS) {
            if (row.text(field).isBlank()) {
                throw new InvalidTaskData(row.location() + ": has no " + field);
            }
        }
        try {
            return new CodeProblem(
                    row.text("task_id"),
                    row.text("prompt"),
                    row.text("entry_point"),
                    row.text("canonical_solution"),
                    row.text("test"));
        } catch (IllegalArgumentException e) {
            throw new InvalidTaskData(row.location() + ": " + e.getMessage(), e);
        }
    }
}
