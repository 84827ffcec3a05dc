package org.steelworks.ops.jobs.prepare;

import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import org.steelworks.data.clean.flow.InputSet;
import org.steelworks.data.read.format.RawFormat;
import org.steelworks.data.read.record.TextField;
import org.steelworks.data.read.unit.TextFileOptions;

/** Builds input sets from the user's paths. Each set's name becomes the name of its output file. */
public final class InputNames {
    private static final int MAX_NAME_LENGTH = 80;
    private static final Set<String> RESERVED_NAMES = Set.of("quarantine", "trace", "report", "events");

    private InputNames() {}

    /** Returns a unique name for each path: its file name without extensions, plus a numeric suffix if needed. */
    public static List<String> of(List<Path> paths) {
        Set<String> used = new HashSet<>();
        List<String> names = new ArrayList<>();
        for (Path path : paths) {
            String base = base(path);
            String name = base;
            for (int number = 2; !used.add(name); number++) {
                name = base + "-" + number;
            }
            names.add(name);
        }
        return names;
    }

    /** One set per path, all with one recipe. */
    public static List<InputSet> sets(
            List<Path> paths, RawFormat format, TextField textField, TextFileOptions textFiles, CleaningRecipe recipe) {
        List<String> names = of(paths);
        List<InputSet> sets = new ArrayList<>();
        for (int i = 0; i < paths.size(); i++) {
            sets.add(new InputSet(
                    names.get(i),
                    List.of(paths.get(i)),
                    format,
                    textField,
                    textFiles,
                    recipe.operators(),
                    recipe.digest(),
                    recipe.earlierDigests()));
        }
        return sets;
    }

    private static String base(Path path) {
        Path last = path.toAbsolutePath().normalize().getFileName();
        String sanitized = (last == null ? "" : last.toString())
                .replaceFirst(
                        "(?i)(\\.(jsonl|json|txt|text|parquet|md|markdown|rst|html?|csv|tsv|xls[xm]|arrow|feather|docx?|odt|rtf|epub|pdf|warc\\.wet|warc|wet))?(\\.tar)?(\\.(gz|zst|tgz|bz2|xz|zip))?$",
                        "")
                .replaceAll("[^A-Za-z0-9._-]+", "-")
                .replaceFirst("^[^A-Za-z0-9]+", "");
        String name = sanitized.substring(0, Math.min(MAX_NAME_LENGTH, sanitized.length()));
        return name.isEmpty() || RESERVED_NAMES.contains(name)
                ? "documents" + (name.isEmpty() ? "" : "-" + name)
                : name;
    }
}
