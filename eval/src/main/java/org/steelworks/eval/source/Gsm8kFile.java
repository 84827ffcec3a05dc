package org.steelworks.eval.source;

import com.fasterxml.jackson.databind.JsonNode;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.steelworks.eval.task.answer.NumberAnswer;

/** The files of GSM8K: JSON lines with a question, and an answer whose last line is its number. */
public final class Gsm8kFile {
    private static final String RESULT = "####";

    private Gsm8kFile() {}

    /** A word problem. */
    public record Problem(String question, String answer) {
        /** The answer without its last line. */
        public String solution() {
            int result = answer.lastIndexOf(RESULT);
            return (result < 0 ? answer : answer.substring(0, result)).strip();
        }
    }

    /** The problems to solve: {@code test.jsonl}. */
    public static List<Problem> problems(Path folder) throws IOException {
        return read(file(folder, "test"));
    }

    /** The first worked ones of {@code train.jsonl}. */
    public static List<Problem> examples(Path folder, int count) throws IOException {
        if (count == 0) {
            return List.of();
        }
        List<Problem> all = read(file(folder, "train"));
        if (all.size() < count) {
            throw new InvalidTaskData(folder + ": train.jsonl holds " + all.size() + " examples, " + count
                    + " were asked for; use --few-shot " + all.size() + " or less");
        }
        return all.subList(0, count);
    }

    private static Path file(Path folder, String name) throws IOException {
        for (String ending : List.of(".jsonl", ".jsonl.gz")) {
            Path file = folder.resolve(name + ending);
            if (Files.isRegularFile(file)) {
                return file;
            }
        }
        throw new NoSuchFileException(folder.resolve(name + ".jsonl")
                + ": there is no such file, with or without .gz; GSM8K has test.jsonl with the problems and"
                + " train.jsonl with the examples of --few-shot");
    }

    private static List<Problem> read(Path file) throws IOException {
        List<Problem> problems = new ArrayList<>();
        int number = 0;
        for (String line : ExamFile.text(file).lines().toList()) {
            number++;
            if (!line.isBlank()) {
                String where = file + ", line " + number;
                JsonNode record = ExamFile.record(where, line);
                Problem problem = new Problem(
                        record.path("question").asText(), record.path("answer").asText());
                if (problem.question().isBlank()
                        || NumberAnswer.last(problem.answer()).isEmpty()) {
                    throw new InvalidTaskData(where + ": needs a question, and an answer with a number");
                }
                problems.add(problem);
            }
        }
        if (problems.isEmpty()) {
            throw new InvalidTaskData(file + ": holds no problem");
        }
        return problems;
    }
}
