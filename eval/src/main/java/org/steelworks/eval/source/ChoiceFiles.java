package org.steelworks.eval.source;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.TreeMap;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.steelworks.data.read.input.DatasetFolder;
import org.steelworks.data.read.input.SkippedFiles;
import org.steelworks.eval.task.EvalTask;

/**
 * The files of one split of a multiple-choice benchmark. The first of these layouts that has files is used:
 *
 * <ol>
 *   <li>a file per subject: {@code val/law_val.csv}, {@code test/arts.csv}, or such files in one folder;
 *   <li>a folder per subject, as on the Hugging Face Hub: {@code anatomy/test-00000-of-00001.parquet};
 *   <li>all subjects in one table with a subject column: {@code all/test-00000-of-00001.parquet}.
 * </ol>
 *
 * @param hasSubjectColumn whether the single-table layout is used. If so, {@code subjects} has one key, which is the default
 *     subject for rows without one.
 */
record ChoiceFiles(Map<String, List<Path>> subjects, boolean hasSubjectColumn) {
    static final String FEW_SHOT_SPLIT = "dev";

    private static final List<String> SPLITS = List.of(FEW_SHOT_SPLIT, "val", "test");
    /** Folders that hold several subjects. */
    private static final List<String> COMBINED_FOLDERS = List.of("all", "data", "default");
    /** Preferred in this order if a subject has several files. */
    private static final List<String> EXTENSIONS = List.of(".csv", ".csv.gz", ".jsonl", ".jsonl.gz", ".tsv", ".tsv.gz");

    private static final Pattern SHARD = Pattern.compile("(train|test|dev|val|validation|data)-[0-9]{5}-of-[0-9]{5}.*");

    static ChoiceFiles find(Path folder, String split, SkippedFiles notes) throws IOException {
        Map<String, List<Path>> subjects = findFilePerSubject(folder, split, notes);
        if (subjects.isEmpty()) {
            subjects = findFolderPerSubject(folder, split, notes);
        }
        if (!subjects.isEmpty()) {
            return new ChoiceFiles(subjects, false);
        }
        List<Path> combined = BenchmarkRows.findSplitFiles(folder, COMBINED_FOLDERS.get(0), split, notes);
        Path name = folder.toAbsolutePath().normalize().getFileName();
        return new ChoiceFiles(combined.isEmpty() ? Map.of() : Map.of(String.valueOf(name), combined), true);
    }

    private static Map<String, List<Path>> findFilePerSubject(Path folder, String split, SkippedFiles notes)
            throws IOException {
        boolean hasSplitFolder = Files.isDirectory(folder.resolve(split));
        Path searchFolder = hasSplitFolder ? folder.resolve(split) : folder;
        List<Path> found =
                new ArrayList<>(DatasetFolder.dataFiles(searchFolder, 1, hasSplitFolder ? notes : new SkippedFiles()));
        found.sort(Comparator.comparingInt(ChoiceFiles::extensionPriority));
        boolean hasPreferredFiles = !found.isEmpty() && extensionPriority(found.get(0)) < EXTENSIONS.size();
        Map<String, List<Path>> subjects = new TreeMap<>();
        for (Path file : found) {
            String name = file.getFileName().toString();
            String stem = name.substring(
                    0, name.length() - BenchmarkRows.extension(file).length());
            // Skip JSON files that may hold settings or results rather than questions.
            boolean excluded = name.equals("prompts.json")
                    || (!hasSplitFolder && name.endsWith(".json") && !stem.endsWith("_" + split));
            if (excluded || SHARD.matcher(name).matches()) {
                continue;
            }
            boolean hasSplitSuffix = stem.endsWith("_" + split);
            if (hasPreferredFiles && !hasSplitSuffix && (name.endsWith(".json") || name.endsWith(".xlsx"))) {
                notes.add(
                        file,
                        "the subjects beside it are CSV or JSONL files; end its name in _" + split + " to use it");
                continue;
            }
            // In a flat folder, files without a split suffix hold questions, never few-shot examples.
            boolean usableWithoutSuffix = SPLITS.stream().noneMatch(other -> stem.endsWith("_" + other))
                    && (hasSplitFolder || !(split.equals(FEW_SHOT_SPLIT) || isOtherSplit(stem, split)));
            if (hasSplitSuffix || usableWithoutSuffix) {
                List<Path> first = subjects.putIfAbsent(
                        hasSplitSuffix ? stem.substring(0, stem.lastIndexOf('_')) : stem, List.of(file));
                if (first != null) {
                    notes.add(file, "its subject is read from another file");
                }
            }
        }
        return subjects;
    }

    private static boolean isOtherSplit(String stem, String split) {
        return !stem.startsWith(split) && stem.matches("train|test|dev|val|validation");
    }

    private static int extensionPriority(Path file) {
        int extensionPriority = EXTENSIONS.indexOf(BenchmarkRows.extension(file).toLowerCase(Locale.ROOT));
        return extensionPriority < 0 ? EXTENSIONS.size() : extensionPriority;
    }

    private static Map<String, List<Path>> findFolderPerSubject(Path folder, String split, SkippedFiles notes)
            throws IOException {
        Map<String, List<Path>> subjects = new TreeMap<>();
        try (Stream<Path> entries = Files.list(folder)) {
            for (Path subject : entries.filter(Files::isDirectory).toList()) {
                String name = subject.getFileName().toString();
                boolean excluded = name.startsWith(".")
                        || name.matches("train|test|dev|val|validation")
                        || COMBINED_FOLDERS.contains(name)
                        || Arrays.stream(EvalTask.values())
                                .anyMatch(task -> task.key().equals(name));
                List<Path> files = excluded ? List.of() : BenchmarkRows.findSplitFiles(subject, split, notes);
                if (!files.isEmpty()) {
                    subjects.put(name, files);
                }
            }
        }
        return subjects;
    }
}
