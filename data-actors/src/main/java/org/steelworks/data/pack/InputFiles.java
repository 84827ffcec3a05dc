package org.steelworks.data.pack;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.function.Predicate;
import org.steelworks.data.read.format.RawFormat;
import org.steelworks.data.read.input.DatasetFolder;
import org.steelworks.data.read.input.FolderFiles;
import org.steelworks.data.read.input.NameRule;
import org.steelworks.data.read.input.SkippedFiles;
import org.steelworks.data.read.record.ReadingRules;

/**
 * The files to pack, in an order that does not depend on the folders' location. A folder contributes its JSONL files
 * or, if it has none, all its text files.
 *
 * @param files the files, sorted by name
 * @param notes which files were skipped, and why
 */
record InputFiles(List<Input> files, List<String> notes) {
    private static final List<String> JSONL_SUFFIXES = List.of(".jsonl", ".jsonl.gz", ".jsonl.zst");
    /** The files that a preprocessing job writes next to its documents. */
    private static final Set<String> METADATA_FILES =
            Set.of("quarantine.jsonl", "trace.jsonl", "events.jsonl", "report.json", "report.html");

    /**
     * One file.
     *
     * @param name relative to the folder it was found in, with forward slashes
     */
    record Input(String name, Path path, long bytes) {}

    /** @param jsonlOnly whether to ignore other text formats */
    static InputFiles find(List<Path> roots, boolean jsonlOnly) throws IOException {
        List<Input> inputs = new ArrayList<>();
        List<String> notes = new ArrayList<>();
        Set<Path> seen = new HashSet<>();
        for (Path root : roots) {
            if (!Files.exists(root)) {
                throw new NoSuchFileException(
                        root + ": there is no such file or folder; check the path given with --in");
            }
            List<Path> files = candidates(root, name -> JSONL_SUFFIXES.stream().anyMatch(name::endsWith), notes);
            if (files.isEmpty() && !jsonlOnly) {
                files = candidates(root, NameRule.of(RawFormat.AUTO, ReadingRules.CORRECTED)::accepts, notes);
            }
            for (Path file : files) {
                if (seen.add(file.toRealPath())) {
                    Path relative = Files.isDirectory(root) ? root.relativize(file) : root.getFileName();
                    inputs.add(new Input(relative.toString().replace('\\', '/'), file, Files.size(file)));
                }
            }
        }
        if (inputs.isEmpty()) {
            throw new NoSuchFileException("no *.jsonl, *.jsonl.gz or *.jsonl.zst file"
                    + (jsonlOnly ? "" : ", and no other text,") + " in " + roots
                    + ": give --in a file or folder with one JSON object a line");
        }
        inputs.sort(Comparator.comparing(Input::name, InputFiles::byCodePoint)
                .thenComparing(input -> input.path().toString(), InputFiles::byCodePoint));
        return new InputFiles(List.copyOf(inputs), List.copyOf(notes));
    }

    private static List<Path> candidates(Path root, Predicate<String> nameFilter, List<String> notes)
            throws IOException {
        if (Files.isRegularFile(root)) {
            return List.of(root);
        }
        List<Path> files = new ArrayList<>();
        SkippedFiles skipped = new SkippedFiles();
        for (Path file : FolderFiles.of(root, NameRule.ANY, skipped)) {
            String name = file.getFileName().toString();
            if (METADATA_FILES.contains(name)) {
                String note = file + " was skipped: steel prepare writes it next to its documents";
                if (!notes.contains(note)) {
                    notes.add(note);
                }
            } else if (nameFilter.test(name)) {
                files.add(file);
            }
        }
        // Do not filter held-out splits from "steel prepare" output, whose files are named after inputs that the user
        // chose.
        boolean prepared = Files.exists(root.resolve("report.json"));
        List<Path> kept = prepared ? files : DatasetFolder.withoutHeldOut(root, files, skipped);
        skipped.summarize().stream().filter(note -> !notes.contains(note)).forEach(notes::add);
        return kept;
    }

    long bytes() {
        return files.stream().mapToLong(Input::bytes).sum();
    }

    /** Compares strings by code point, as Python does. */
    private static int byCodePoint(String a, String b) {
        return Arrays.compare(a.codePoints().toArray(), b.codePoints().toArray());
    }
}
