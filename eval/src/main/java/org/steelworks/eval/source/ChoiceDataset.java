package org.steelworks.eval.source;

import java.io.IOException;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import org.steelworks.data.read.input.SkippedFiles;
import org.steelworks.eval.task.ChoiceBenchmark;
import org.steelworks.eval.task.answer.ChoiceItem;

/**
 * The questions of a multiple-choice benchmark, in one of the layouts of {@link ChoiceFiles}. Few-shot examples are in
 * {@code dev}.
 *
 * @param split the evaluated split
 * @param subjects the subjects, sorted by key
 */
public record ChoiceDataset(ChoiceBenchmark benchmark, String split, Map<String, Subject> subjects) {
    /** A subject's questions and few-shot examples, in file order. */
    public record Subject(List<ChoiceItem> questions, List<ChoiceItem> examples) {}

    /**
     * The data required for an evaluation.
     *
     * @param split the split to evaluate
     * @param examples the number of few-shot examples per subject
     * @param allowMissingSubjects whether subjects may be missing
     */
    public record Requirements(String split, int examples, boolean allowMissingSubjects) {}

    /**
     * Reads and validates all subjects.
     *
     * @param notes receives notes about unused files, rows and columns
     * @throws IOException if there are no files, a required subject is missing, or a row is invalid. The message names
     *     the file and row.
     */
    public static ChoiceDataset read(
            Path folder, ChoiceBenchmark benchmark, Requirements requirements, SkippedFiles notes) throws IOException {
        String split = requirements.split();
        ChoiceFiles files = ChoiceFiles.find(folder, split, notes);
        if (files.subjects().isEmpty()) {
            throw new NoSuchFileException(folder + ": holds no subject file; " + benchmark.key() + " has " + split
                    + "/SUBJECT.csv, " + split + "/SUBJECT_" + split + ".csv or SUBJECT/" + split
                    + "-*.parquet; specify the folder that contains these"
                    + notes.summarize().stream().map(note -> ". " + note).collect(Collectors.joining()));
        }
        if (!requirements.allowMissingSubjects() && !files.hasSubjectColumn()) {
            checkComplete(folder, benchmark, files.subjects().keySet());
        }
        Map<String, List<ChoiceItem>> questions =
                items(files, all -> true, new ChoiceFileReader(benchmark.hasHiddenAnswers(split), notes));
        if (!requirements.allowMissingSubjects() && files.hasSubjectColumn()) {
            checkComplete(folder, benchmark, questions.keySet());
        }
        ChoiceFiles exampleFiles = requirements.examples() == 0
                ? new ChoiceFiles(Map.of(), false)
                : ChoiceFiles.find(folder, ChoiceFiles.FEW_SHOT_SPLIT, notes);
        Map<String, List<ChoiceItem>> examples =
                items(exampleFiles, questions::containsKey, new ChoiceFileReader(false, notes));
        Map<String, Subject> subjects = new TreeMap<>();
        for (String subject : questions.keySet()) {
            subjects.put(
                    subject,
                    new Subject(
                            questions.get(subject),
                            examples(folder, subject, exampleFiles, examples.get(subject), requirements.examples())));
        }
        return new ChoiceDataset(benchmark, split, subjects);
    }

    private static Map<String, List<ChoiceItem>> items(
            ChoiceFiles files, Predicate<String> subjectFilter, ChoiceFileReader reader) throws IOException {
        Map<String, List<ChoiceItem>> items = new TreeMap<>();
        for (Map.Entry<String, List<Path>> subject : files.subjects().entrySet()) {
            if (files.hasSubjectColumn() || subjectFilter.test(subject.getKey())) {
                items.putAll(reader.read(subject.getValue(), subject.getKey(), files.hasSubjectColumn()));
            }
        }
        return items;
    }

    private static void checkComplete(Path folder, ChoiceBenchmark benchmark, Set<String> found)
            throws NoSuchFileException {
        List<String> missing = benchmark.subjects().stream()
                .filter(subject -> !found.contains(subject))
                .toList();
        if (!missing.isEmpty() && missing.size() < benchmark.subjects().size()) {
            throw new NoSuchFileException(folder + ": " + missing.size() + " of "
                    + benchmark.subjects().size() + " subjects of " + benchmark.key() + " are missing, such as "
                    + missing.get(0)
                    + "; add them, or use --partial to score the available subjects");
        }
    }

    private static List<ChoiceItem> examples(
            Path folder, String subject, ChoiceFiles files, List<ChoiceItem> items, int count) throws IOException {
        if (count == 0) {
            return List.of();
        }
        if (items == null) {
            throw new NoSuchFileException(
                    folder.resolve(ChoiceFiles.FEW_SHOT_SPLIT).resolve(subject + ".csv")
                            + ": there is no such file; " + count
                            + " few-shot examples were requested and are read from that file, or from " + subject
                            + "/dev-*.parquet; use --few-shot 0, or add the file");
        }
        if (items.size() < count) {
            Path file = files.subjects()
                    .getOrDefault(subject, List.of(folder.resolve(subject)))
                    .get(0);
            throw new InvalidTaskData(file + ": holds " + items.size() + " examples, " + count
                    + " were asked for; use --few-shot " + items.size() + " or fewer");
        }
        return items.subList(0, count);
    }
}
