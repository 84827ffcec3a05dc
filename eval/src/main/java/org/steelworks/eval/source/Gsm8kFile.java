package org.steelworks.eval.source;

import com.fasterxml.jackson.databind.JsonNode;
import java.io.IOException;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.steelworks.data.read.input.DisplayName;
import org.steelworks.data.read.input.SkippedFiles;
import org.steelworks.eval.task.answer.NumberAnswer;
import org.steelworks.text.chat.NormalizedKeys;

/**
 * Reads GSM8K. Each row has a question and a worked answer whose last line gives the numeric result after {@code ####}.
 */
public final class Gsm8kFile {
    private static final String RESULT_MARKER = "####";

    private Gsm8kFile() {}

    /** A word problem. */
    public record Problem(String question, String answer) {
        /** The answer without its last line. */
        public String solution() {
            int markerIndex = answer.lastIndexOf(RESULT_MARKER);
            return (markerIndex < 0 ? answer : answer.substring(0, markerIndex)).strip();
        }
    }

    /**
     * Reads the test problems from {@code test.jsonl} or the hub's test split.
     *
     * @param notes receives notes about skipped data
     */
    public static List<Problem> problems(Path folder, SkippedFiles notes) throws IOException {
        return read(files(folder, "test", notes), notes);
    }

    /** Returns the first {@code count} problems of the train split as few-shot examples. */
    public static List<Problem> fewShotExamples(Path folder, int count, SkippedFiles notes) throws IOException {
        if (count == 0) {
            return List.of();
        }
        List<Path> files = files(folder, "train", notes);
        List<Problem> all = read(files, notes);
        if (all.size() < count) {
            throw new InvalidTaskData(folder + ": " + folder.relativize(files.get(0)) + " holds " + all.size()
                    + " examples, " + count + " were asked for; use --few-shot " + all.size() + " or less");
        }
        return all.subList(0, count);
    }

    static List<Path> files(Path folder, String split, SkippedFiles notes) throws IOException {
        Path originalFile = folder.resolve(split + ".jsonl");
        List<Path> files = BenchmarkRows.find(originalFile, "main", split, notes);
        if (files.isEmpty()) {
            throw new NoSuchFileException(
                    originalFile
                            + ": there is no such file, with or without .gz, and no main/" + split
                            + "-*.parquet; GSM8K has test.jsonl with the problems and train.jsonl with the examples of --few-shot");
        }
        return files;
    }

    private static List<Problem> read(List<Path> files, SkippedFiles notes) throws IOException {
        List<Problem> problems = new ArrayList<>();
        Set<String> seen = new HashSet<>(List.of("question", "answer"));
        for (BenchmarkRows.Row row :
                BenchmarkRows.read(files, BenchmarkRows.layout(List.of("question", "answer")), notes)) {
            Problem problem = new Problem(row.text("question"), row.text("answer"));
            if (problem.question().isBlank()
                    || NumberAnswer.last(problem.answer()).isEmpty()) {
                throw new InvalidTaskData(row.location() + ": needs a question, and an answer with a number");
            }
            problems.add(problem);
            for (Map.Entry<String, JsonNode> field : row.fields().properties()) {
                if (BenchmarkRows.hasText(field.getValue()) && seen.add(NormalizedKeys.normalize(field.getKey()))) {
                    notes.addPartialSkip(files.get(0), "the column " + DisplayName.of(field.getKey()) + " is not used");
                }
            }
        }
        if (problems.isEmpty()) {
            throw new InvalidTaskData(files.get(0) + ": holds no problem; fetch it again");
        }
        return problems;
    }
}
