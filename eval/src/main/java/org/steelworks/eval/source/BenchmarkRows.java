package org.steelworks.eval.source;

import com.fasterxml.jackson.databind.JsonNode;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import org.steelworks.data.read.RawFile;
import org.steelworks.data.read.input.DatasetFolder;
import org.steelworks.data.read.input.RowFile;
import org.steelworks.data.read.input.SkippedFiles;
import org.steelworks.data.read.record.DamagedInput;
import org.steelworks.data.read.record.JsonRow;
import org.steelworks.data.read.record.ReadingRules;
import org.steelworks.data.read.record.Split;
import org.steelworks.data.read.sheet.TableLayout;
import org.steelworks.text.chat.NormalizedKeys;

/** Finds and reads benchmark files with the general data readers. A bad row is an error and is never skipped. */
final class BenchmarkRows {
    /**
     * A benchmark row.
     *
     * @param location its file and row number, for error messages
     */
    record Row(String location, JsonNode fields) {
        /** Returns a field by its normalized name, or empty if it is missing. */
        String text(String name) {
            JsonNode value = NormalizedKeys.of(fields).first(List.of(name));
            return value == null ? "" : value.asText();
        }
    }

    private BenchmarkRows() {}

    /** Returns a table layout that recognizes the header by these normalized column names. */
    static TableLayout layout(List<String> columns) {
        return new TableLayout(
                names -> (int) columns.stream().filter(names::contains).count(), List.of(), true);
    }

    static List<Row> read(List<Path> files, TableLayout layout, SkippedFiles notes) throws IOException {
        List<Row> rows = new ArrayList<>();
        for (Path path : files) {
            try {
                RowFile file = RowFile.of(path, layout);
                file.forEach(line -> {
                    JsonRow row = JsonRow.of(line, ReadingRules.CORRECTED);
                    if (row.object() == null) {
                        throw new InvalidTaskData(file.location(line.number()) + ": " + row.problem());
                    }
                    rows.add(new Row(file.location(line.number()), row.object()));
                });
                file.notes().forEach(note -> notes.addPartialSkip(path, note));
            } catch (DamagedInput e) {
                throw new InvalidTaskData(e.getMessage(), e);
            }
        }
        return rows;
    }

    /**
     * Finds the benchmark authors' original file, optionally gzipped, or else the split in the Hugging Face Hub layout.
     * Returns an empty list if neither exists.
     */
    static List<Path> find(Path originalFile, String config, String split, SkippedFiles notes) throws IOException {
        List<Path> files = plainOrGzipped(originalFile);
        return files.isEmpty() ? findSplitFiles(originalFile.resolveSibling(""), config, split, notes) : files;
    }

    /** Like {@link #find}, but does not search the hub's subfolders. */
    static List<Path> findInFolder(Path originalFile, String split, SkippedFiles notes) throws IOException {
        List<Path> files = plainOrGzipped(originalFile);
        return files.isEmpty() ? findSplitFiles(originalFile.resolveSibling(""), split, notes) : files;
    }

    private static List<Path> plainOrGzipped(Path file) {
        return Stream.of(file, file.resolveSibling(file.getFileName() + ".gz"))
                .filter(Files::isRegularFile)
                .limit(1)
                .toList();
    }

    /**
     * Returns a split's files, found directly in the folder or in a subfolder named after the split. Only the first
     * match by name and its sibling shards are used, so that a copy or variant does not duplicate the questions.
     */
    static List<Path> findSplitFiles(Path folder, String split, SkippedFiles notes) throws IOException {
        if (!Files.isDirectory(folder)) {
            return List.of();
        }
        List<String> names = split.matches("val|validation") ? List.of("val", "valid", "validation") : List.of(split);
        List<Path> found = DatasetFolder.dataFiles(folder, 2, new SkippedFiles()).stream()
                .filter(file -> {
                    Path relative = folder.relativize(file);
                    String first = relative.getName(0).toString();
                    return relative.getNameCount() == 1
                            ? Split.words(first).stream().anyMatch(names::contains)
                            : relative.getNameCount() == 2 && names.contains(first);
                })
                .toList();
        List<Path> selected = new ArrayList<>();
        for (Path file : found) {
            if (shardPattern(file).equals(shardPattern(found.get(0)))) {
                selected.add(file);
            } else {
                notes.add(file, "its split is read from another file");
            }
        }
        return selected;
    }

    /** Returns the path without hashes and numbers, which is equal for all shards of one table. */
    private static String shardPattern(Path file) {
        return file.toString().replaceAll("-[0-9a-f]{16}\\b", "").replaceAll("[0-9]+", "");
    }

    /**
     * Returns a split's files from the first location that has any: the Hugging Face {@code config} subfolder,
     * {@code data}, or the folder itself.
     */
    static List<Path> findSplitFiles(Path folder, String config, String split, SkippedFiles notes) throws IOException {
        for (Path candidate : List.of(folder.resolve(config), folder.resolve("data"), folder)) {
            List<Path> files = findSplitFiles(candidate, split, notes);
            if (!files.isEmpty()) {
                return files;
            }
        }
        return List.of();
    }

    /**
     * Whether a value has content worth a warning if its field is unused. Purely numeric values, such as row numbers,
     * do not.
     */
    static boolean hasText(JsonNode value) {
        return value.isContainerNode()
                ? !value.isEmpty()
                : value.isTextual() && value.textValue().codePoints().anyMatch(Character::isLetter);
    }

    /** Returns the full extension, such as {@code .csv.gz}. */
    static String extension(Path file) {
        String name = file.getFileName().toString();
        return name.substring(name.replaceFirst("(?i)\\.[a-z]+(\\.tar)?" + RawFile.OPTIONAL_COMPRESSION + "\\z", "")
                .length());
    }
}
