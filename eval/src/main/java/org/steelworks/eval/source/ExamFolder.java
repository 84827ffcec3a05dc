package org.steelworks.eval.source;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.steelworks.eval.task.ChoiceExam;
import org.steelworks.eval.task.answer.ChoiceItem;

/**
 * The questions of an exam, read from a folder with one file for each subject, as they are published: {@code val/law_val.csv},
 * {@code test/anatomy_test.csv}, {@code test/arts.csv}, or the files of one part alone. Worked examples lie in {@code dev}.
 *
 * @param part of the data that is asked
 * @param subjects sorted by key
 */
public record ExamFolder(ChoiceExam exam, String part, Map<String, Subject> subjects) {
    private static final List<String> PARTS = List.of("dev", "val", "test");
    private static final String EXAMPLES = "dev";

    /** What is known of a subject, in the files' order. */
    public record Subject(List<ChoiceItem> questions, List<ChoiceItem> examples) {}

    /**
     * What is wanted of an exam.
     *
     * @param part of the data to ask
     * @param examples worked ones of each subject
     * @param partial whether subjects may be missing
     */
    public record Wanted(String part, int examples, boolean partial) {}

    /**
     * Reads all of it.
     *
     * @throws IOException naming file and row, where one cannot be used, where there is no file, or where a subject of the exam is
     *     missing and not all may be
     */
    public static ExamFolder read(Path folder, ChoiceExam exam, Wanted wanted) throws IOException {
        Map<String, Path> files = files(folder, wanted.part());
        if (files.isEmpty()) {
            String part = wanted.part();
            throw new NoSuchFileException(folder + ": holds no subject file; " + exam.key() + " has " + part
                    + "/SUBJECT.csv or " + part + "/SUBJECT_" + part + ".csv; specify the parent folder of " + part);
        }
        List<String> missing = exam.subjects().stream()
                .filter(subject -> !files.containsKey(subject))
                .toList();
        boolean known = missing.size() < exam.subjects().size();
        if (known && !missing.isEmpty() && !wanted.partial()) {
            throw new NoSuchFileException(folder + ": " + missing.size() + " of "
                    + exam.subjects().size() + " subjects of " + exam.key() + " are missing, such as " + missing.get(0)
                    + "; add them, or use --partial to score the available subjects");
        }
        Map<String, Path> examples = wanted.examples() == 0 ? Map.of() : files(folder, EXAMPLES);
        Map<String, Subject> subjects = new TreeMap<>();
        for (Map.Entry<String, Path> file : files.entrySet()) {
            subjects.put(
                    file.getKey(),
                    new Subject(
                            ExamFile.read(file.getValue(), exam.keepsAnswers(wanted.part())),
                            examples(folder, file.getKey(), examples.get(file.getKey()), wanted.examples())));
        }
        return new ExamFolder(exam, wanted.part(), subjects);
    }

    /** The files of a part, by subject. */
    private static Map<String, Path> files(Path folder, String part) throws IOException {
        Path own = folder.resolve(part);
        boolean apart = Files.isDirectory(own);
        Map<String, Path> files = new TreeMap<>();
        try (Stream<Path> found = Files.list(apart ? own : folder)) {
            for (Path file : found.sorted().toList()) {
                String name = file.getFileName().toString();
                ExamFile.ENDINGS.stream().filter(name::endsWith).findFirst().ifPresent(ending -> {
                    String subject = name.substring(0, name.length() - ending.length());
                    boolean named = subject.endsWith("_" + part);
                    // in one folder, files without a part's name hold questions, never examples
                    boolean unnamed = PARTS.stream().noneMatch(other -> subject.endsWith("_" + other))
                            && (apart || !part.equals(EXAMPLES));
                    if (named || unnamed) {
                        files.putIfAbsent(named ? subject.substring(0, subject.lastIndexOf('_')) : subject, file);
                    }
                });
            }
        }
        return files;
    }

    private static List<ChoiceItem> examples(Path folder, String subject, Path file, int count) throws IOException {
        if (count == 0) {
            return List.of();
        }
        if (file == null) {
            throw new NoSuchFileException(folder.resolve(EXAMPLES).resolve(subject + ".csv")
                    + ": there is no such file; " + count
                    + " few-shot examples were requested and are read from that file; use --few-shot 0,"
                    + " or add the file");
        }
        List<ChoiceItem> items = ExamFile.read(file, false);
        if (items.size() < count) {
            throw new InvalidTaskData(file + ": holds " + items.size() + " examples, " + count
                    + " were asked for; use --few-shot " + items.size() + " or fewer");
        }
        return items.subList(0, count);
    }
}
