package org.steelworks.eval.source;

import com.fasterxml.jackson.databind.JsonNode;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Consumer;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.steelworks.data.clean.contamination.Question;
import org.steelworks.data.clean.recipe.QuestionSource;
import org.steelworks.data.read.format.RawFormat;
import org.steelworks.data.read.input.DatasetFolder;
import org.steelworks.data.read.input.FolderFiles;
import org.steelworks.data.read.input.NameRule;
import org.steelworks.data.read.input.RowFile;
import org.steelworks.data.read.input.SkippedFiles;
import org.steelworks.data.read.record.DamagedInput;
import org.steelworks.data.read.record.JsonRow;
import org.steelworks.data.read.record.ReadingRules;
import org.steelworks.eval.task.EvalTask;

/**
 * Reads the questions of all splits of any benchmarks, for {@code steel prepare --decontaminate}. No task is named, so
 * each file's rows show what it holds: a built-in benchmark, the user's examples, or documents.
 */
public final class BenchmarkQuestions implements QuestionSource {
    /** Files that accompany a benchmark. */
    private static final Pattern COMPANION = Pattern.compile(
            "(?i)(readme|licen[cs]e|notice|changelog|citation)([._-].*)?|.*-labels\\.lst|prompts\\.json");

    private static final int FIRST_ROWS = 10;

    @Override
    public List<Question> read(Path path, Consumer<Path> onOpen, SkippedFiles notes) throws IOException {
        if (!Files.exists(path)) {
            throw new NoSuchFileException(path + ": there is no such file or folder; give the data of a benchmark");
        }
        List<Question> questions = new ArrayList<>();
        for (Path file : Files.isDirectory(path) ? filesWithLinked(path, notes) : List.of(path)) {
            onOpen.accept(file);
            questions.addAll(readFile(file, BenchmarkNames.of(path, file), notes));
        }
        if (questions.isEmpty()) {
            throw new InvalidTaskData(path + ": has no question; give a file or folder that steel eval reads"
                    + notes.summarize().stream().map(note -> ". " + note).collect(Collectors.joining()));
        }
        return questions;
    }

    /**
     * Lists the tables and JSON files. Other documents count only in a folder without
     * those, or in one named {@code bpb}, because a benchmark may come with a corpus or a manual.
     */
    private static List<Path> files(Path folder, SkippedFiles notes) throws IOException {
        Set<Path> rowFiles = Set.copyOf(DatasetFolder.dataFiles(folder, Integer.MAX_VALUE, new SkippedFiles()));
        NameRule documents = NameRule.of(RawFormat.AUTO, ReadingRules.CORRECTED);
        List<Path> files = new ArrayList<>();
        for (Path file : FolderFiles.of(folder, NameRule.ANY, notes)) {
            String name = file.getFileName().toString();
            boolean holdsDocuments =
                    rowFiles.isEmpty() || file.startsWith(folder.resolve(EvalTask.BITS_PER_BYTE.key()));
            if (name.startsWith(".") || COMPANION.matcher(name).matches()) {
                continue;
            }
            if (rowFiles.contains(file) || (holdsDocuments && documents.accepts(name))) {
                files.add(file);
            } else {
                notes.add(file, "it is not a table or JSON file of a benchmark; name the file to look for its text");
            }
        }
        return files;
    }

    /** Lists a folder's files, and those of the folders that are linked into it, as benchmarks often are. */
    private static List<Path> filesWithLinked(Path folder, SkippedFiles notes) throws IOException {
        List<Path> files = files(folder, notes);
        for (Path link : notes.take(
                path -> folder.equals(path.getParent()) && Files.isSymbolicLink(path) && Files.isDirectory(path))) {
            files.addAll(files(link, notes));
        }
        return files.stream().sorted().toList();
    }

    private static List<Question> readFile(Path file, String benchmark, SkippedFiles notes) throws IOException {
        if (isBuiltIn(file)) {
            return ofBuiltIn(file, benchmark, notes);
        }
        String whyNoExamples = "";
        if (NameRule.ofRows().accepts(file.getFileName().toString())) {
            try {
                return CustomQuestions.ofExamples(file, benchmark, notes);
            } catch (InvalidTaskData | IllegalArgumentException e) {
                whyNoExamples = e.getMessage();
                if (e.getCause() instanceof DamagedInput) {
                    throw new InvalidTaskData(whyNoExamples, e);
                }
            }
        }
        try {
            return CustomQuestions.ofDocuments(file, benchmark, notes);
        } catch (InvalidTaskData e) {
            notes.add(
                    file,
                    "it has no questions that steel eval reads ("
                            + (whyNoExamples.isEmpty() ? e.getMessage() : whyNoExamples) + ")");
            return List.of();
        }
    }

    /** Whether one of the first rows is a question of a built-in benchmark. */
    private static boolean isBuiltIn(Path file) throws IOException {
        List<JsonNode> first = new ArrayList<>();
        try {
            RowFile.of(file, QuestionRows.LAYOUT)
                    .forFirst(
                            FIRST_ROWS,
                            line -> first.add(
                                    JsonRow.of(line, ReadingRules.CORRECTED).object()));
        } catch (DamagedInput e) {
            if (first.isEmpty() && NameRule.ofRows().accepts(file.getFileName().toString()) && Files.size(file) > 0) {
                throw e;
            }
        }
        QuestionRows rows = new QuestionRows("");
        for (JsonNode row : first) {
            if (row != null) {
                if (QuestionRows.hasUnknownHeader(row)) {
                    return false;
                }
                if (rows.read(new BenchmarkRows.Row(file.toString(), row)).isPresent()) {
                    return true;
                }
            }
        }
        return false;
    }

    private static List<Question> ofBuiltIn(Path file, String benchmark, SkippedFiles notes) throws IOException {
        QuestionRows reader = new QuestionRows(benchmark);
        List<Question> questions = new ArrayList<>();
        for (BenchmarkRows.Row row : BenchmarkRows.read(List.of(file), QuestionRows.LAYOUT, notes)) {
            Optional<Question> question = reader.read(row);
            question.ifPresentOrElse(
                    questions::add, () -> notes.addPartialSkip(file, "a row without a question is skipped"));
        }
        return questions;
    }
}
